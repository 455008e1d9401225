package moving;

import com.fasterxml.jackson.databind.JsonNode;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import moving.Command.Verb;

/** Holds the trace of an imported instance against what people really did in the old engine. */
final class Past {
    private Past() {}

    /** The decisions in a trace that are marked as imported, or those that are not. */
    static List<JsonNode> decisions(List<JsonNode> trace, boolean imported) {
        // Where a task has work items, the vote that ends it is followed by the completion.
        Set<List<JsonNode>> told = new HashSet<>();
        return trace.stream().filter(it -> it.path("kind").asText().matches("task\\.(completed|decided)"))
                .filter(it -> told.add(List.of(it.path("node"), it.path("visit"), it.path("at"), it.path("operator"))))
                .filter(it -> it.path("imported").asBoolean() == imported).toList();
    }

    /** What is wrong in the trace, right after the import. */
    static List<String> faults(Request request, List<JsonNode> trace) {
        List<String> faults = new ArrayList<>();
        decisions(trace, false).forEach(it -> faults.add("not marked as imported: " + it));
        List<JsonNode> shown = new ArrayList<>(decisions(trace, true));
        for (int at = 0; at < request.done.size(); at++) {
            Command command = request.done.get(at);
            if (command.verb() == Verb.COMPLETE) {
                Instant time = request.doneAt.get(at);
                JsonNode entry = shown.stream().filter(it -> it.path("node").asText().equals(command.item().node())
                        && Instant.parse(it.path("at").asText()).equals(time)).findFirst().orElse(null);
                if (entry == null || !tells(entry, command, request.model)) {
                    faults.add(command + " at " + time + " with '" + command.opinion() + "' is shown as " + entry);
                }
                shown.remove(entry);
            }
        }
        shown.forEach(it -> faults.add("nobody did this: " + it));
        return faults;
    }

    /** A database may not know the verdict, or who did a task without claiming it. Nothing may be made up. */
    private static boolean tells(JsonNode entry, Command command, Model model) {
        String person = entry.path("operator").asText("");
        String decision = entry.path("decision").asText("");
        boolean refused = command.variables().equals(model.verdict(false));
        boolean approved = command.variables().equals(model.verdict(true));
        return Objects.equals(entry.path("opinion").textValue(), command.opinion())
                && (person.equals(command.person()) || person.isEmpty() && command.item().fact("assignee") == null)
                && (decision.isEmpty() || decision.equals("reject") && refused
                        || decision.equals("approve") && approved);
    }
}
