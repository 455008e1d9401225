package dev.quorate.mover;

import dev.quorate.mover.Step.End;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/** Activiti records some work that it took away as completed. This finds it, so that nobody is credited with it. */
final class Unrecorded {
    private static final Duration TOGETHER = Duration.ofMillis(100);

    private final Records records;
    private final List<Step> steps;

    private Unrecorded(Records records, List<Step> steps) {
        this.records = records;
        this.steps = steps;
    }

    /** The arrivals are the tokens that wait at joins. */
    static void cancel(Records records, List<Step> steps, List<Step> arrivals) {
        Map<Model.Node, Instant> newest = new HashMap<>();
        for (List<Step> some : List.of(steps, arrivals)) {
            some.forEach(it -> newest.merge(it.node, it.began, (one, other) -> one.isAfter(other) ? one : other));
        }
        List<List<Step>> rounds = new ArrayList<>();
        Map<List<Object>, List<Step>> current = new HashMap<>();
        for (Step step : steps) {
            if (step.isRun()) {
                List<Object> place = List.of(step.node, step.in == null ? "" : step.in);
                if (!current.containsKey(place) || Objects.equals(step.run, 0)) {
                    current.put(place, new ArrayList<>());
                    rounds.add(current.get(place));
                }
                current.get(place).add(step);
            } else if (step.isCompleted() && !step.isOpen && step.node.mayWrite() && !step.node.targets.isEmpty()
                    && step.node.targets.stream().noneMatch(it -> it.isRepeated
                            || newest.containsKey(it) && !newest.get(it).isBefore(step.ended))) {
                // No token has left it.
                step.end = End.CANCELLED;
            }
        }
        rounds.stream().filter(it -> it.get(0).node.attributes.containsKey("completionCondition")
                && !it.get(0).node.isSequential && it.stream().allMatch(Step::isCompleted))
                .forEach(new Unrecorded(records, steps)::cutShort);
    }

    /** When the completion condition became true, the remaining runs ended just like the one that made it so. */
    private void cutShort(List<Step> runs) {
        runs.sort(Comparator.<Step, Instant>comparing(it -> it.ended).thenComparing(it -> !hasActed(it)));
        int completed = completed(runs);
        if (completed >= runs.size()) {
            return;
        }
        Step last = runs.get(completed - 1);
        List<Step> alike = runs.stream().filter(it -> it.ended.equals(last.ended) && hasActed(it) == hasActed(last))
                .toList();
        if (alike.contains(runs.get(completed))) {
            alike.forEach(it -> it.isAnonymous = true);
        }
        runs.subList(completed, runs.size()).forEach(it -> it.end = End.CANCELLED);
    }

    /** The engine's own count, unless a later round has overwritten it. Else one run was completed at the end. */
    private int completed(List<Step> runs) {
        Instant end = runs.getLast().ended;
        Instant from = end.minus(TOGETHER);
        List<Long> counts = records.rows("ACT_HI_VARINST").stream()
                .filter(it -> it.text("NAME_").equals("nrOfCompletedInstances") && it.number("LONG_") != null)
                .filter(it -> !it.time("CREATE_TIME_").isAfter(runs.get(0).began)
                        && !it.time("LAST_UPDATED_TIME_").isAfter(end) && it.time("LAST_UPDATED_TIME_").isAfter(from))
                .map(it -> it.number("LONG_")).toList();
        return counts.size() == 1 && counts.get(0) > 0 ? counts.get(0).intValue()
                : (int) runs.stream().filter(it -> !it.ended.isAfter(from)).count() + 1;
    }

    /** True if the run has left a trace of its own when it ended. */
    private boolean hasActed(Step run) {
        if (!run.isTask()) {
            return steps.stream().anyMatch(it -> it.in == run && it.node.is("endEvent")) || records.called.stream()
                    .anyMatch(it -> it.id.equals(run.row.text("CALL_PROC_INST_ID_")) && it.history() != null
                            && it.history().text("END_ACT_ID_") != null);
        }
        return List.of("ACT_HI_DETAIL", "ACT_HI_VARINST", "ACT_HI_COMMENT").stream()
                .flatMap(table -> records.rows(table).stream())
                .filter(it -> run.id.equals(it.text("ACT_INST_ID_"))
                        || run.taskId != null && run.taskId.equals(it.text("TASK_ID_")))
                .filter(it -> !"event".equals(it.text("TYPE_")))
                .map(it -> it.time(it.get("TIME_") != null ? "TIME_" : "LAST_UPDATED_TIME_"))
                .anyMatch(time -> Times.isNear(time, run.ended) && time.isAfter(run.began));
    }
}
