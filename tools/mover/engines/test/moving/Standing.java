package moving;

import com.fasterxml.jackson.databind.JsonNode;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Where an instance and those that it has called stand, in words that fit every engine.
 *
 * @param variables those of each instance of the family; of the first alone once it has ended
 * @param end the end event that was reached, {@code deleted}, or null while it runs
 */
record Standing(List<Item> items, List<JsonNode> variables, String end, boolean suspended) {
    /** A timer that starts in both engines does so a moment apart, and that moment is long on a busy machine. */
    static final Duration SLACK = Duration.ofMinutes(10);

    /**
     * Something that waits: a task, job, incident, timer, message or signal.
     *
     * @param facts what must be the same in both engines, besides kind, node and due time
     * @param id the engine's own name for it
     * @param instance the engine's own name for its instance
     */
    record Item(String kind, String node, Map<String, Object> facts, Instant due, String id, String instance) {
        String text() {
            return kind + " " + node + " " + new TreeMap<>(facts);
        }

        String fact(String name) {
            return (String) facts.get(name);
        }
    }

    Standing {
        // While an event sub-process is all that is left of its scope, it can start again, except in Flowable.
        boolean isAside = items.stream().anyMatch(it -> it.node.startsWith("aside"));
        items = items.stream().filter(it -> !isAside || !it.node.startsWith("messageStart"))
                .sorted(Comparator.comparing(Item::text)
                        .thenComparing(Item::due, Comparator.nullsFirst(Comparator.naturalOrder()))).toList();
    }

    List<Item> of(String kind) {
        return items.stream().filter(it -> it.kind.equals(kind)).toList();
    }

    /** What Quorate has in another way than this old engine. Due times may differ by the slack. */
    List<String> differences(Standing quorate, Duration slack) {
        List<String> mine = lines();
        List<String> theirs = quorate.lines();
        mine.removeIf(theirs::remove);
        List<String> found = new ArrayList<>();
        mine.forEach(it -> found.add("only the old engine has: " + it));
        theirs.forEach(it -> found.add("only Quorate has: " + it));
        for (int at = 0; found.isEmpty() && at < items.size(); at++) {
            Instant old = items.get(at).due;
            Instant due = quorate.items.get(at).due;
            if (old == null || due == null ? old != due : Duration.between(old, due).abs().compareTo(slack) > 0) {
                found.add(items.get(at).text() + " is due at " + old + ", but in Quorate at " + due);
            }
        }
        return found;
    }

    /** The item that stands for this one of the other engine. */
    Item twin(Item item, Standing other) {
        return items.get(other.items.indexOf(item));
    }

    private List<String> lines() {
        List<String> lines = new ArrayList<>(items.stream().map(Item::text).toList());
        variables.forEach(scope -> scope.properties()
                .forEach(it -> lines.add("variable " + it.getKey() + " = " + Values.canonical(it.getValue()))));
        lines.add(end != null ? "end " + end : suspended ? "suspended" : "running");
        return lines;
    }
}
