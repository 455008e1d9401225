package dev.quorate.mover;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import tools.jackson.databind.JsonNode;

/** What only the owners of the old application know: where verdicts are, and who is who. */
final class Mapping {
    /** Where a verdict or an opinion is found. */
    enum From { VARIABLE, COMMENT_TYPE, COMPLETION }

    /** A value of the old application, and the decision that it means. */
    record Meaning(JsonNode value, String word) {
        boolean fits(JsonNode other) {
            return value.isNumber() && other.isNumber() ? value.decimalValue().compareTo(other.decimalValue()) == 0
                    : value.equals(other);
        }
    }

    /** A table of the file. Without a process it holds for all processes, and without nodes for all user tasks. */
    record Rule(String place, String process, List<String> nodes, From from, String name, List<Meaning> meanings) {
        /** The decision that a value means, or null if it is not listed. */
        String word(JsonNode value) {
            return meanings.stream().filter(it -> it.fits(value)).map(Meaning::word).findFirst().orElse(null);
        }

        int precision() {
            return (nodes.isEmpty() ? 0 : 2) + (process == null ? 0 : 1);
        }
    }

    final List<Rule> verdicts = new ArrayList<>();
    final List<Rule> opinions = new ArrayList<>();
    final Set<String> leaveOut = new HashSet<>();
    final Set<String> peopleVariables = new HashSet<>();
    final Map<String, String> people = new HashMap<>();
    final Map<String, String> groups = new HashMap<>();

    /** The most precise of the rules for a node, or null. */
    static Rule find(List<Rule> rules, String process, String node) {
        return rules.stream().filter(it -> it.process == null || it.process.equals(process))
                .filter(it -> it.nodes.isEmpty() || it.nodes.contains(node))
                .max(Comparator.comparingInt(Rule::precision)).orElse(null);
    }

    String person(String id) {
        return people.getOrDefault(id, id);
    }

    String group(String id) {
        return groups.getOrDefault(id, id);
    }

    /** Renames the people in a value: an id, ids with commas between them, or a list or object of these. */
    JsonNode renamed(JsonNode value) {
        if (value.isArray()) {
            return Values.NODES.arrayNode().addAll(value.valueStream().map(this::renamed).toList());
        }
        if (value.isObject()) {
            var object = Values.NODES.objectNode();
            value.forEachEntry((name, member) -> object.set(name, renamed(member)));
            return object;
        }
        if (!value.isString() && !value.isNumber()) {
            return value;
        }
        String renamed = renamed(value.asString(), people);
        return renamed.equals(value.asString()) ? value : Values.NODES.stringNode(renamed);
    }

    static String renamed(String list, Map<String, String> names) {
        if (names.containsKey(list)) {
            return names.get(list);
        }
        String[] parts = list.split(",", -1);
        for (int at = 0; at < parts.length; at++) {
            parts[at] = names.getOrDefault(parts[at].strip(), parts[at]);
        }
        return String.join(",", parts);
    }
}
