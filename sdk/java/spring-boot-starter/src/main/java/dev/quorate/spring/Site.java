package dev.quorate.spring;

import dev.quorate.client.Api;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * The place in a model for which a job of Java code runs.
 *
 * @param event the event of a listener, as the Java engines name it; null for other code
 * @param code what the file says about the code; null for a call inside an expression
 * @param report the data of the post-event, if the instance does not wait for the job; else empty
 * @param variables the variables, without those that the engine adds for workers
 */
record Site(Outline.Node node, String event, Outline.Code code, Map<?, ?> report, Map<String, Object> variables) {
    private static final Map<String, String> REPORTED = Map.of(
            "line.taken", "take",
            "process.ended", "end",
            "task.before_submit", "completing",
            "task.holder_changed", "assignment",
            "task.updated", "update",
            "task.cancelled", "delete",
            "task.deadline_passed", "timeout");

    static Site of(Api.Job job, Outline outline) {
        Map<String, Object> variables = new HashMap<>(job.variables());
        variables.keySet().removeIf(it -> it.startsWith("listener:") || it.startsWith("expression:"));
        Map<?, ?> report = Map.of();
        if (variables.get("event") instanceof Map<?, ?> data && job.idempotencyKey().equals(data.get("event_key"))) {
            report = data;
            variables.remove("event");
        }
        Outline.Node node = outline.node(job.node());
        Outline.Node owner = report.get("line") instanceof String line ? outline.node(line) : node;
        List<Outline.Code> listeners = Stream.of(owner, outline.node(job.definitionKey()))
                .flatMap(it -> it.listeners().stream())
                .filter(it -> it.jobType().equals(job.jobType()))
                .toList();
        String event = report.isEmpty() ? job.listensTo() : reported(String.valueOf(report.get("event")));
        if (event != null) {
            var ofEvent = listeners.stream().filter(it -> it.event().equals(event));
            var code = Stream.concat(ofEvent, listeners.stream()).findFirst().orElse(null);
            return new Site(node, event, code, report, variables);
        }
        boolean isWork = node.work() != null && node.work().jobType().equals(job.jobType());
        if (!isWork && !job.jobType().startsWith("expression:") && !listeners.isEmpty()) {
            throw new Unfit("The server does not say for which event this listener runs. Upgrade Quorate.");
        }
        return new Site(node, null, isWork ? node.work() : null, report, variables);
    }

    private static String reported(String event) {
        return REPORTED.getOrDefault(event, event);
    }

    boolean isReport() {
        return !report.isEmpty();
    }

    boolean isOfTask() {
        return event != null && !List.of("start", "end", "take").contains(event);
    }

    boolean isBeforeTask() {
        return !isReport() && ("create".equals(event) || "assignment".equals(event));
    }

    /** Without a place that takes it, the value of an expression would overwrite a variable named result. */
    boolean takesResult() {
        return event == null && (code == null || node.hasResultVariable());
    }
}
