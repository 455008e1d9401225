package dev.quorate.mover;

import java.time.Instant;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import tools.jackson.databind.node.ObjectNode;

/** One visit of one node, while it is put together from several tables. */
final class Step {
    enum End { COMPLETED, CANCELLED, MOVED }

    final String id;
    final Model.Node node;
    String execution;
    Instant began;
    Instant ended;
    End end = End.COMPLETED;
    boolean isOpen;
    /** It stands for a repeated activity as a whole. */
    boolean isBody;
    /** One of several runs was completed, and no row says which. So none of them names its people. */
    boolean isAnonymous;
    Step in;
    Integer run;
    Long runs;
    String line;

    /** Its row of activities, if it has one. */
    Row row;
    String taskId;
    Row pastTask;
    Row openTask;
    /** The rows of what it is known to have written, in any scope. */
    final Map<String, Row> wrote = new HashMap<>();

    final ObjectNode variables = Json.object();
    final ObjectNode set = Json.object();
    ObjectNode task;
    ObjectNode job;
    ObjectNode incident;

    Step(String id, Model.Node node, String execution, Instant began) {
        this.id = id;
        this.node = node;
        this.execution = execution;
        this.began = began;
    }

    boolean isRun() {
        return node.isRepeated && !isBody;
    }

    boolean isTask() {
        return node.is("userTask") && !isBody;
    }

    boolean isCompleted() {
        return ended != null && end == End.COMPLETED;
    }

    boolean isWithin(Step other) {
        return this == other || in != null && in.isWithin(other);
    }

    /** The step of the sub-process around it. */
    Step scope() {
        return in != null && in.isBody ? in.in : in;
    }

    ObjectNode json() {
        ObjectNode step = Json.object("id", id, "node", node.id, "in", in == null ? null : in.id, "run", run,
                "runs", runs, "line", line, "began_at", began, "ended_at", isOpen ? null : ended,
                "end", isOpen || end == End.COMPLETED ? null : end.name().toLowerCase(Locale.ROOT),
                "variables", isAnonymous ? null : variables, "set", set);
        // These say something even if they are empty.
        if (task != null) {
            step.set("task", task);
        }
        if (job != null) {
            step.set("job", job);
        }
        Json.put(step, "incident", incident);
        return step;
    }
}
