package dev.quorate.junit;

import dev.quorate.client.Adoption;
import dev.quorate.client.Api;
import dev.quorate.client.Json;
import dev.quorate.client.Quorate;
import java.math.BigDecimal;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.StringJoiner;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Assertions about an instance. Each waits until it holds, since workers and handlers run in the background. A
 * failure is an {@code AssertionError} that shows where the instance stands.
 */
public final class InstanceAssert {
    private final Quorate quorate;
    private final String key;
    private final Duration patience;

    private InstanceAssert(Quorate quorate, String key, Duration patience) {
        this.quorate = quorate;
        this.key = key;
        this.patience = patience;
    }

    /** Begins assertions about the instance with this key. */
    public static InstanceAssert assertThat(Quorate quorate, String instanceKey) {
        return new InstanceAssert(quorate, instanceKey, Duration.ofSeconds(10));
    }

    /** Assertions that wait this long; 10 seconds by default. */
    public InstanceAssert within(Duration value) {
        return new InstanceAssert(quorate, key, value);
    }

    /** It waits at these nodes and no others. Timers and messages that only watch a node do not count. */
    public InstanceAssert isWaitingAt(String... nodes) {
        Set<String> wanted = named(nodes);
        return await("to wait at " + wanted, it -> Set.copyOf(Adoption.nodesOf(it.standing())).equals(wanted));
    }

    /** It has ended in any way. */
    public InstanceAssert isFinished() {
        return await("to be finished", it -> it.standing().outcome() != null);
    }

    /** It has ended with this code, which by default is the id of its end event. */
    public InstanceAssert hasOutcome(String code) {
        return await("to have the outcome " + code,
                it -> it.standing().outcome() != null && it.standing().outcome().code().equals(code));
    }

    /** A variable has this value. They are compared as JSON, in which 1.50 equals 1.5. */
    public InstanceAssert hasVariable(String name, Object value) {
        Object wanted = comparable(Json.convert(value, Object.class));
        return await("to have " + name + " = " + Json.write(value),
                it -> it.variables().containsKey(name) && Objects.equals(wanted, comparable(it.variables().get(name))));
    }

    /** It has been through each of these nodes, and waits at none of them. A cancelled visit does not count. */
    public InstanceAssert hasPassed(String... nodes) {
        Set<String> wanted = named(nodes);
        return await("to have passed " + wanted, it -> passed(it).containsAll(wanted));
    }

    /** It has passed none of these nodes so far. This does not wait. */
    public InstanceAssert hasNotPassed(String... nodes) {
        Set<String> unwanted = named(nodes);
        within(Duration.ZERO).await("not to have passed " + unwanted, it -> Collections.disjoint(passed(it), unwanted));
        return this;
    }

    /** It has an open incident with this code. */
    public InstanceAssert hasIncident(String code) {
        return await("to have the incident " + code,
                it -> it.standing().incidents().stream().anyMatch(incident -> incident.code().equals(code)));
    }

    /** It has no open incident. */
    public InstanceAssert hasNoIncidents() {
        return await("to have no incidents", it -> it.standing().incidentCount() == 0);
    }

    /** One of its tasks is in the inbox of this person. Without groups, those of the directory count. */
    public InstanceAssert hasTaskFor(String user, String... groups) {
        return await("to have a task for " + user, it -> quorate.listInbox().user(user).groups(groups)
                .definitionKey(it.standing().definitionKey()).stream()
                .anyMatch(task -> task.instanceKey().equals(key)));
    }

    private InstanceAssert await(String expectation, Predicate<Api.GetInstanceReply> holds) {
        long end = System.nanoTime() + patience.toNanos();
        while (true) {
            Api.GetInstanceReply instance = quorate.getInstance(key).send();
            if (holds.test(instance)) {
                return this;
            }
            if (System.nanoTime() - end >= 0) {
                throw new AssertionError("Expected instance " + key + " " + expectation + ", but" + describe(instance));
            }
            Program.pause();
        }
    }

    private Set<String> passed(Api.GetInstanceReply instance) {
        record Visit(String node, Number number) {}
        Set<Visit> visits = new LinkedHashSet<>();
        quorate.trace(key).filter(it -> it.sequence() <= instance.standing().version()).forEach(it -> {
            if (it.kind().equals("node.entered")) {
                visits.add(new Visit(it.node(), it.visit()));
            } else if (it.kind().equals("activity.cancelled")) {
                visits.remove(new Visit(it.node(), it.visit()));
            }
        });
        Set<String> nodes = visits.stream().map(Visit::node).collect(Collectors.toCollection(LinkedHashSet::new));
        Adoption.nodesOf(instance.standing()).forEach(nodes::remove);
        return nodes;
    }

    private String describe(Api.GetInstanceReply instance) {
        Api.Standing standing = instance.standing();
        StringJoiner lines = new StringJoiner("\n  ", "\n  ", "");
        lines.add("it is " + standing.definitionKey() + " " + Objects.requireNonNullElse(standing.businessKey(), key)
                + (standing.suspension() == null ? "" : ", suspended"));
        if (standing.outcome() != null) {
            lines.add("it has ended as " + standing.outcome().code() + " (" + standing.outcome().outcomeClass() + ")");
        }
        standing.currentNodes().forEach(it -> lines.add("it waits at " + it.node() + ": " + Json.write(it.waitsFor())));
        standing.incidents().forEach(
                it -> lines.add("it has the incident " + it.code() + " at " + it.node() + ": " + it.message()));
        lines.add("it has passed " + passed(instance));
        return lines.add("its variables are " + Json.write(instance.variables())).toString();
    }

    private static Set<String> named(String... nodes) {
        if (nodes.length == 0) {
            throw new IllegalArgumentException("name at least one node");
        }
        return new LinkedHashSet<>(List.of(nodes));
    }

    private static Object comparable(Object value) {
        if (value instanceof Map<?, ?> members) {
            Map<Object, Object> copy = new HashMap<>();
            members.forEach((name, it) -> copy.put(name, comparable(it)));
            return copy;
        }
        if (value instanceof List<?> items) {
            return items.stream().map(InstanceAssert::comparable).toList();
        }
        return value instanceof Number ? new BigDecimal(value.toString()).stripTrailingZeros() : value;
    }
}
