package dev.quorate.mover;

import dev.quorate.mover.Model.Node;
import dev.quorate.mover.Report.Note;
import java.time.Instant;
import java.util.ArrayList;
import java.util.GregorianCalendar;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.xml.datatype.DatatypeFactory;
import javax.xml.datatype.Duration;
import tools.jackson.databind.node.ObjectNode;

/** Reads the jobs of an instance: timers, work that waits or has failed, and tokens between two transactions. */
final class Jobs {
    private static final Pattern NODE_IN_JSON = Pattern.compile("\"activityId\"\\s*:\\s*\"([^\"]+)\"");
    private static final Pattern COUNTED = Pattern.compile("R(\\d{1,6})/(?:([^P/][^/]*)/)?(P[^/]+)?.*");

    private enum Kind { BEFORE, AFTER, WORKER }

    private record Job(Row row, Kind kind, boolean isDead) {
    }

    private final Map<String, Job> byExecution = new HashMap<>();
    private final List<Row> timers = new ArrayList<>();
    private final Engine engine;
    private final Records records;

    /** A job's handler says what it is. Its table does not, since a job that has failed waits among the timers. */
    Jobs(Engine engine, Records records, Consumer<Note> notes) {
        this.engine = engine;
        this.records = records;
        for (String table : Batch.JOB_TABLES) {
            records.rows(table).forEach(row -> sort(table, row, notes));
        }
        for (Row row : records.rows("ACT_RU_EXT_TASK")) {
            add(new Job(row, Kind.WORKER, row.is("RETRIES_", 0)), notes);
        }
        for (Row row : records.rows("ACT_RU_INCIDENT")) {
            if (!List.of("failedJob", "failedExternalTask").contains(row.text("INCIDENT_TYPE_"))) {
                notes.accept(new Note("incident-of-application", null, row.text("ACTIVITY_ID_"),
                        row.text("INCIDENT_TYPE_"), "it stops nothing, and is dropped: " + row.text("INCIDENT_MSG_")));
            }
        }
    }

    /** True if the token of this execution is before or behind its node. */
    boolean continues(String execution) {
        return byExecution.containsKey(execution) && byExecution.get(execution).kind != Kind.WORKER;
    }

    boolean isLeaving(String execution) {
        return byExecution.containsKey(execution) && byExecution.get(execution).kind == Kind.AFTER;
    }

    Instant created(String execution) {
        return byExecution.containsKey(execution) ? byExecution.get(execution).row.time("CREATE_TIME_") : null;
    }

    void describe(String execution, Step step) {
        Job job = byExecution.get(execution);
        if (job != null) {
            Long retries = job.row.number("RETRIES_");
            step.job = Json.object("retries", job.isDead ? Long.valueOf(0) : retries,
                    "async", job.kind == Kind.WORKER ? null : job.kind == Kind.BEFORE ? "before" : "after");
            step.incident = !job.isDead ? null : Json.object("message",
                    Objects.toString(job.row.text("EXCEPTION_MSG_", "ERROR_MSG_"), "no retries are left"));
        }
    }

    List<ObjectNode> timers(Model model, Tokens tokens, Past past) {
        List<ObjectNode> all = new ArrayList<>();
        for (Row row : Times.sorted(timers, "DUEDATE_")) {
            String settings = Objects.toString(row.text("HANDLER_CFG_"), "");
            Matcher named = NODE_IN_JSON.matcher(settings);
            Node node = model.node(named.find() ? named.group(1) : settings.replaceFirst("\\$.*", ""));
            // Flowable takes the date off a timer that is due.
            Instant due = Objects.requireNonNullElse(row.time("DUEDATE_"), Instance.started(records));
            all.add(Json.object("node", node.id, "step", watched(node, row, tokens, past), "due", due,
                    "repeats_left", repeatsLeft(engine, row.text("REPEAT_"), due.minusMillis(
                            Objects.requireNonNullElse(row.number("REPEAT_OFFSET_"), 0L)))));
        }
        return all;
    }

    /** Compensation and conditions have rows too, but these follow from the past and the process. */
    List<ObjectNode> subscriptions(Model model, Tokens tokens, Past past) {
        List<ObjectNode> all = new ArrayList<>();
        for (Row row : Times.sorted(records.rows("ACT_RU_EVENT_SUBSCR"), "CREATED_")) {
            if (List.of("message", "signal").contains(row.text("EVENT_TYPE_")) && row.text("ACTIVITY_ID_") != null) {
                Node node = model.node(row.text("ACTIVITY_ID_"));
                all.add(Json.object("node", node.id, "step", watched(node, row, tokens, past),
                        "kind", row.text("EVENT_TYPE_"), "name", row.text("EVENT_NAME_")));
            }
        }
        return all;
    }

    /** How often a timer fires after the next time; null if there is no such number. */
    static Integer repeatsLeft(Engine engine, String cycle, Instant due) {
        Matcher parts = COUNTED.matcher(Objects.toString(cycle));
        if (!parts.matches()) {
            return null;
        }
        int times = Integer.parseInt(parts.group(1));
        if (engine != Engine.CAMUNDA) {
            return Math.max(0, times - 1);
        }
        // Camunda does not count down. It keeps the start, and looks for the next period after now.
        try {
            DatatypeFactory iso = DatatypeFactory.newDefaultInstance();
            Duration period = iso.newDuration(Objects.toString(parts.group(3)));
            GregorianCalendar next = iso.newXMLGregorianCalendar(Objects.toString(parts.group(2))
                    .replaceFirst("([+-]\\d\\d)(\\d\\d)$", "$1:$2")).toGregorianCalendar();
            for (; times > 0; times--) {
                period.addTo(next);
                if (next.toInstant().isAfter(due)) {
                    break;
                }
            }
            return times;
        } catch (IllegalArgumentException unread) {
            throw new LeftOut("timer-unclear", null, cycle, "it is not known how often this timer has fired");
        }
    }

    private void sort(String table, Row row, Consumer<Note> notes) {
        String handler = Objects.toString(row.text("HANDLER_TYPE_"));
        boolean isDead = table.equals("ACT_RU_DEADLETTER_JOB") || engine == Engine.CAMUNDA && row.is("RETRIES_", 0);
        boolean isAfter = Objects.toString(row.text("HANDLER_CFG_"))
                .matches("(transition-notify-listener-take|activity-end).*");
        switch (handler) {
            case "async-continuation" -> add(new Job(row, isAfter ? Kind.AFTER : Kind.BEFORE, isDead), notes);
            case "async-after" -> add(new Job(row, Kind.AFTER, isDead), notes);
            case "trigger-timer", "timer-transition", "timer-intermediate-transition",
                    "timer-start-event-subprocess" -> {
                timers.add(row);
                if (isDead) {
                    notes.accept(new Note("timer-failed", null, null, row.id(),
                            "it has failed in the old engine, and fires anew: " + row.text("EXCEPTION_MSG_")));
                }
            }
            // A finished run leaves this job, which only looks whether all runs are done.
            case "parallel-multi-instance-complete", "parallel-multi-instance-no-waits-async-leave" -> { }
            case "timer-task-listener" -> notes.accept(new Note("timer-of-listener", null, null,
                    row.text("HANDLER_CFG_"), "the timeout listener of a task is not called here"));
            default -> {
                if (!"externalWorker".equals(row.text("TYPE_")) || table.equals("ACT_RU_JOB")) {
                    throw new LeftOut("job-unknown", row.text("ELEMENT_ID_"), handler,
                            "such a job can't be carried; let the old engine run it");
                }
                add(new Job(row, Kind.WORKER, isDead), notes);
            }
        }
    }

    private void add(Job job, Consumer<Note> notes) {
        String node = job.row.text("ELEMENT_ID_", "ACT_ID_");
        if (byExecution.put(job.row.text("EXECUTION_ID_"), job) != null) {
            throw new LeftOut("job-unknown", node, null, "one token has several jobs; let the old engine run them");
        }
        if (!job.isDead && job.row.text("LOCK_OWNER_", "WORKER_ID_") != null && job.row.get("LOCK_EXP_TIME_") != null) {
            notes.accept(new Note("job-taken", null, node, job.row.text("LOCK_OWNER_", "WORKER_ID_"),
                    "a worker has taken this job and may have done it; here it is offered anew"));
        }
        if (job.row.is("SUSPENSION_STATE_", Instance.SUSPENDED) && !Instance.isSuspended(records)) {
            throw new LeftOut("job-suspended", node, job.row.id(),
                    "this job is suspended and would run here; activate it, or suspend its instance");
        }
    }

    /** The id of the open step that an event is or watches; null for an event of the whole process. */
    private static String watched(Node event, Row row, Tokens tokens, Past past) {
        Node node = event.host != null ? event.host : event.startsByEvent() ? event.parent.parent : event;
        Step step = tokens.around(row.text("EXECUTION_ID_"), it -> it.node == node
                || event.followsEventGateway() && event.sources.contains(it.node));
        if (step != null && event.host != null && step.in != null && step.in.isBody) {
            return step.in.id;
        }
        if (step != null && step.node == event && event.followsEventGateway()) {
            return past.last(it -> it.isOpen && it.in == step.in && event.sources.contains(it.node)).id;
        }
        return step == null ? null : step.id;
    }
}
