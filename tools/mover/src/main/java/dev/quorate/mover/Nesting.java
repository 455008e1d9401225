package dev.quorate.mover;

import dev.quorate.mover.Model.Node;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Finds for each step the sub-process or run that it lies in, and numbers the runs. */
final class Nesting {
    /** A token has gone from a step to a node. */
    private record Way(Step from, Node to) {
    }

    private record Place(Step in, Node node) {
    }

    private final Records records;
    private final Map<Node, List<Step>> visits = new HashMap<>();
    private final Map<String, Step> newestOfExecution = new HashMap<>();
    private final Set<Step> entered = new HashSet<>();
    private final Set<Way> gone = new HashSet<>();
    private final Map<Place, Step> newestRun = new HashMap<>();

    private Nesting(Records records) {
        this.records = records;
    }

    static void find(Engine engine, Records records, List<Step> steps) {
        Nesting nesting = new Nesting(records);
        Map<String, Step> byId = new HashMap<>();
        steps.forEach(step -> byId.put(step.id, step));
        for (Step step : steps) {
            boolean hasCome = false;
            if (engine == Engine.CAMUNDA) {
                step.in = byId.get(step.row.text("PARENT_ACT_INST_ID_"));
            } else {
                step.in = nesting.around(step);
                hasCome = nesting.note(step);
            }
            if (step.isRun()) {
                Step before = nesting.newestRun.put(new Place(step.in, step.node), step);
                step.run = before == null || hasCome ? 0 : before.run + 1;
            }
        }
    }

    /** Only Camunda records this. With several runs of a sub-process side by side, it follows from the tokens. */
    private Step around(Step step) {
        List<Step> all = visits.getOrDefault(step.node.parent, List.of());
        List<Step> possible = all.stream().filter(it -> it.ended == null || !it.ended.isBefore(step.began)).toList();
        if (possible.size() <= 1) {
            return !possible.isEmpty() ? possible.get(0) : all.isEmpty() ? null : all.getLast();
        }
        for (Row execution : records.outwards(step.execution)) {
            for (int at = possible.size() - 1; at >= 0; at--) {
                if (execution.id().equals(possible.get(at).execution)) {
                    return possible.get(at);
                }
            }
        }
        if (step.node.is("startEvent")) {
            return possible.stream().filter(it -> !entered.contains(it)).findFirst().orElse(possible.get(0));
        }
        Step before = newestOfExecution.get(step.execution);
        if (before != null && possible.contains(before.in)) {
            return before.in;
        }
        // The engines move their tokens in turns, so the oldest one that has not gone on is this one.
        List<Step> from = sources(step).stream().filter(it -> possible.contains(it.in)).toList();
        List<Step> runs = step.isRun() ? visits.getOrDefault(step.node, List.of()) : List.of();
        return from.stream().filter(it -> Times.isNear(it.ended, step.began)).findFirst()
                .or(() -> from.stream().findFirst()).or(() -> runs.stream().reduce((older, newer) -> newer))
                .map(it -> it.in).orElse(possible.getLast());
    }

    /** Remembers a step. Returns true if a token has come to it from another node. */
    private boolean note(Step step) {
        List<Step> from = step.in == null && !step.isRun() ? List.of()
                : sources(step).stream().filter(it -> it.in == step.in).toList();
        for (Step it : from) {
            gone.add(new Way(it, it.node.is("exclusiveGateway") ? null : step.node));
        }
        Step before = newestRun.get(new Place(step.in, step.node));
        visits.computeIfAbsent(step.node, node -> new ArrayList<>()).add(step);
        newestOfExecution.put(step.execution, step);
        entered.add(step.in);
        return step.line != null || !from.isEmpty() || before != null && before.end != Step.End.COMPLETED
                && before.ended != null && !before.ended.isAfter(step.began) && before.began.isBefore(step.began);
    }

    /** The earlier steps whose token may have come to this one. */
    private List<Step> sources(Step step) {
        List<Step> found = new ArrayList<>();
        for (Node source : step.node.host != null ? Set.of(step.node.host) : step.node.sources) {
            visits.getOrDefault(source, List.of()).stream()
                    .filter(it -> !gone.contains(new Way(it, step.node)) && !gone.contains(new Way(it, null)))
                    .filter(it -> step.node.host != null || it.ended != null && !it.ended.isAfter(step.began))
                    .forEach(found::add);
        }
        return found;
    }
}
