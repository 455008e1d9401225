package dev.quorate.mover;

import dev.quorate.mover.Model.Line;
import dev.quorate.mover.Model.Node;
import dev.quorate.mover.Step.End;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Predicate;

/** Turns the rows of activities into steps in their true order, and evens out how the engines record them. */
final class Past {
    static final String BODY = "#multiInstanceBody";
    private static final int CANCELED_IN_CAMUNDA = 2;

    /** A flow that Flowable has taken, and that has not led to a step yet. */
    private record Taken(Line line, String execution) {
    }

    final List<Step> steps = new ArrayList<>();
    private final List<Taken> taken = new ArrayList<>();
    private final List<Step> arrivals = new ArrayList<>();
    private final Engine engine;
    private final Records records;
    private final Model model;
    private Instant latest = Instant.MIN;

    Past(Engine engine, Records records, Model model) {
        this.engine = engine;
        this.records = records;
        this.model = model;
        // Flowable keeps the past of a running instance even if it keeps no history.
        List<Row> kept = records.rows("ACT_RU_ACTINST");
        List<Row> history = records.rows("ACT_HI_ACTINST");
        List<Row> rows = Times.sorted(kept.size() > history.size() ? kept : history, "START_TIME_");
        boolean hasFlows = rows.stream().anyMatch(Past::isFlow);
        for (Row row : rows) {
            latest = Times.notBefore(row.time("START_TIME_"), latest);
            if (isFlow(row)) {
                flow(row);
            } else if (!hasFlows || !model.node(row.text("ACT_ID_")).is("boundaryEvent")) {
                visit(row);
            }
        }
        if (hasFlows) {
            deadEnds(rows);
        }
        tasks();
        Nesting.find(engine, records, steps);
    }

    /** The newest step that fits, or null. */
    Step last(Predicate<Step> fits) {
        for (int at = steps.size() - 1; at >= 0; at--) {
            if (fits.test(steps.get(at))) {
                return steps.get(at);
            }
        }
        return null;
    }

    /** Adds a step that history has no row for. */
    Step add(String id, Node node, String execution, Instant began) {
        latest = began.isBefore(latest) ? latest : began;
        Step step = new Step(id, node, execution, latest);
        List<Taken> ways = taken.stream().filter(it -> it.line.target() == node).toList();
        ways.stream().filter(it -> it.execution.equals(execution)).findFirst().or(() -> ways.stream().findFirst())
                .ifPresent(way -> {
                    taken.remove(way);
                    step.line = way.line.id();
                });
        steps.add(step);
        return step;
    }

    /** A token that still waits is no part of the past. */
    void waitsAtJoin(Step arrival) {
        if (steps.remove(arrival)) {
            arrivals.add(arrival);
        }
    }

    /** To be called when the open steps are known. */
    void finish() {
        steps.stream().filter(step -> step.ended == null && !step.isOpen).toList().forEach(this::close);
        if (engine == Engine.ACTIVITI) {
            Unrecorded.cancel(records, steps, arrivals);
        }
        if (engine == Engine.CAMUNDA) {
            steps.stream().filter(step -> step.end == End.CANCELLED && !isExplained(step))
                    .forEach(step -> step.end = End.MOVED);
        } else {
            steps.stream().filter(step -> step.node.followsEventGateway()).toList().forEach(this::waitAtGateway);
        }
    }

    private void visit(Row row) {
        String name = row.text("ACT_ID_");
        Node node = model.node(name.replace(BODY, ""));
        if (engine != Engine.CAMUNDA) {
            enter(node, row);
        }
        Step step = add(row.id(), node, row.text("EXECUTION_ID_"), latest);
        step.row = row;
        step.isBody = name.endsWith(BODY);
        step.taskId = row.text("TASK_ID_");
        if (row.time("END_TIME_") != null) {
            step.ended = Times.notBefore(row.time("END_TIME_"), step.began);
        }
        if (!step.node.is("endEvent") && !step.node.is("boundaryEvent")) {
            step.end = row.is("ACT_INST_STATE_", CANCELED_IN_CAMUNDA) ? End.CANCELLED : end(row);
        }
    }

    /** Activiti has no row for an event sub-process, and mostly none for its start. */
    private void enter(Node node, Row row) {
        Node start = node.startsByEvent() ? node
                : node.sources.stream().filter(Node::startsByEvent).findFirst().orElse(null);
        Step newest = start == null ? null : last(it -> it.node == start.parent || it.node == start.parent.parent);
        if (start == null || newest != null && newest.node == start.parent) {
            return;
        }
        add(row.id() + ":" + start.parent.id, start.parent, null, latest);
        if (start != node) {
            add(row.id() + ":" + start.id, start, row.text("EXECUTION_ID_"), latest).ended = latest;
        }
    }

    private void flow(Row row) {
        Line line = model.lines.get(row.text("ACT_ID_"));
        if (line == null) {
            return;
        }
        Node source = line.source();
        String execution = row.text("EXECUTION_ID_");
        Step before = steps.isEmpty() ? null : steps.getLast();
        // Flowable records a boundary event when it begins to wait, so only its flow shows that it has fired.
        boolean hasFired = source.is("boundaryEvent") && (before == null || before.node != source
                || taken.stream().noneMatch(it -> it.line.source() == source)
                || taken.stream().anyMatch(it -> it.line == line));
        // A repeated activity without runs has no row, but a flow in and a flow out.
        boolean hadNoRuns = source.isRepeated && taken.stream().anyMatch(it -> it.line.target() == source);
        if (hasFired || hadNoRuns) {
            Step step = add(row.id(), source, execution, latest);
            step.ended = latest;
            step.isBody = source.isRepeated;
            step.runs = source.isRepeated ? Long.valueOf(0) : null;
        }
        taken.add(new Taken(line, execution));
    }

    /** A boundary event without flows is named only by what it has ended. */
    private void deadEnds(List<Row> rows) {
        for (Row row : rows) {
            Node node = isFlow(row) ? null : model.node(row.text("ACT_ID_"));
            Step host = node == null || node.host == null || !node.targets.isEmpty() ? null
                    : last(it -> it.node == node.host && it.row != null && Times.isNear(it.ended, row.time("END_TIME_"))
                            && Objects.toString(it.row.text("DELETE_REASON_")).contains("(" + node.id + ")"));
            if (host != null) {
                Step step = new Step(row.id(), node, row.text("EXECUTION_ID_"), host.ended);
                step.ended = host.ended;
                insert(step, steps.indexOf(host) + 1);
            }
        }
    }

    /** Gives each step of a user task its row of history, which knows best how it ended. */
    private void tasks() {
        List<Row> unnamed = new ArrayList<>(Times.sorted(records.rows("ACT_HI_TASKINST"), "START_TIME_"));
        Map<String, Step> named = new HashMap<>();
        steps.forEach(step -> named.put(step.taskId, step));
        unnamed.removeIf(task -> named.containsKey(task.id()) || task.text("PARENT_TASK_ID_") != null);
        for (Step step : steps.stream().filter(Step::isTask).toList()) {
            step.pastTask = step.taskId != null ? records.row("ACT_HI_TASKINST", step.taskId) : unnamed.stream()
                    .filter(task -> step.node.id.equals(task.text("TASK_DEF_KEY_")))
                    .filter(task -> step.id.equals(task.text("ACT_INST_ID_"))
                            || step.execution.equals(task.text("EXECUTION_ID_"))).findFirst().orElse(null);
            if (step.pastTask != null) {
                unnamed.remove(step.pastTask);
                step.taskId = step.pastTask.id();
                if (step.pastTask.time("END_TIME_") != null) {
                    End end = end(step.pastTask);
                    step.end = end == End.CANCELLED && step.end == End.MOVED ? End.MOVED : end;
                    step.ended = step.ended != null ? step.ended
                            : Times.notBefore(step.pastTask.time("END_TIME_"), step.began);
                }
            }
        }
    }

    /** Activiti forgets to end some rows. What followed shows when they ended. */
    private void close(Step step) {
        Node node = step.node;
        Step inner = last(it -> it.in == step);
        if (inner != null && inner.isCompleted() && inner.node.targets.isEmpty() && !inner.node.breaksOff) {
            step.ended = inner.ended;
            return;
        }
        Step next = steps.subList(steps.indexOf(step) + 1, steps.size()).stream()
                .filter(it -> it.scope() == step.scope() && (node.targets.contains(it.node)
                        || it.node.host == node && !"false".equals(it.node.attributes.get("cancelActivity"))))
                .findFirst().orElse(null);
        Instant whole = records.history() == null ? null : records.history().time("END_TIME_");
        boolean isPassed = node.kind.endsWith("Gateway") && next != null || node.is("endEvent")
                || node.is("boundaryEvent") || node.is("startEvent");
        Instant ended = next != null ? next.began : isPassed ? step.began
                : step.in != null && step.in.ended != null ? step.in.ended : whole != null ? whole : latest;
        step.ended = Times.notBefore(ended, step.began);
        step.end = isPassed || next != null && next.node.host != node && !step.isRun() ? End.COMPLETED : End.CANCELLED;
    }

    /** Camunda says of a step only that it was cancelled. If nothing in the process did that, it was a jump. */
    private boolean isExplained(Step step) {
        if (step.in != null && step.in.ended != null && Times.isNear(step.in.ended, step.ended)
                || !records.isRunning() && steps.stream().noneMatch(it -> it.began.isAfter(step.ended))) {
            return true;
        }
        return steps.stream().anyMatch(it -> Times.isNear(it.began, step.ended) && (it.node.host == step.node
                || it.node.breaksOff || it.node.startsByEvent()));
    }

    /** In Flowable and Activiti a token waits at each event behind an event-based gateway, and here at the gateway. */
    private void waitAtGateway(Step event) {
        int at = steps.indexOf(event);
        Step gateway = null;
        for (Step it : steps.subList(0, at)) {
            gateway = event.node.sources.contains(it.node) && it.in == event.in ? it : gateway;
        }
        steps.remove(at);
        if (gateway == null) {
            gateway = new Step(event.id, event.node.sources.iterator().next(), event.execution, event.began);
            gateway.in = event.in;
            steps.add(at, gateway);
        }
        Step won = gateway;
        if (event.isOpen) {
            gateway.isOpen = true;
        } else if (event.isCompleted()) {
            gateway.ended = event.ended;
            gateway.end = End.COMPLETED;
            event.began = event.ended;
            insert(event, at);
        } else if (last(it -> it.in == won.in && won.node.targets.contains(it.node) && it.isCompleted()
                && Times.isNear(it.ended, event.ended)) == null) {
            gateway.ended = event.ended;
            gateway.end = event.end;
        }
    }

    /** Puts a step where its time belongs, and before what it has led to. */
    private void insert(Step step, int from) {
        int at = from;
        while (at < steps.size() && (steps.get(at).began.isBefore(step.began)
                || steps.get(at).began.equals(step.began) && !step.node.targets.contains(steps.get(at).node))) {
            at++;
        }
        steps.add(at, step);
    }

    private static boolean isFlow(Row row) {
        return "sequenceFlow".equals(row.text("ACT_TYPE_"));
    }

    private static End end(Row row) {
        String reason = row.text("DELETE_REASON_");
        if (reason == null || reason.equals("completed")) {
            return End.COMPLETED;
        }
        return reason.matches("(?s)Change (parent )?activity to .*|.*process instance modif.*") ? End.MOVED
                : End.CANCELLED;
    }
}
