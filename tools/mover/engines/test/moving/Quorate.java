package moving;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.HttpURLConnection;
import java.net.Proxy;
import java.net.URI;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import moving.Standing.Item;

/** A {@code quorate dev} of the test's own, used through its REST API. */
final class Quorate implements AutoCloseable {
    /** Quorate has refused a request. */
    static final class Refused extends RuntimeException {
        private static final long serialVersionUID = 1;

        Refused(String message) {
            super(message);
        }
    }

    private static final Map<String, Object> ADMINISTRATOR = Map.of("user", "ann", "groups", List.of("admin"));
    private static final Duration PATIENCE = Duration.ofMinutes(5);

    private final Server server;
    /** How far its clock is ahead of the machine's. */
    private Duration ahead = Duration.ZERO;

    Quorate() throws Exception {
        server = new Server("\"$QUORATE_BIN\" dev --empty --port $port --data data", "KILL", false);
        server.await(() -> get("instances"));
    }

    String address() {
        return "http://127.0.0.1:" + server.port();
    }

    Instant now() {
        return Instant.ofEpochMilli(System.currentTimeMillis()).plus(ahead);
    }

    /** Moves the clock on, and waits until all that is due has happened. */
    void advance(Duration by) {
        JsonNode clock = post("clock/advance", by.isZero() ? Map.of() : Map.of("by", by.toString()));
        ahead = ahead.plus(by);
        long end = System.nanoTime() + PATIENCE.toNanos();
        while (!clock.path("settled").asBoolean()) {
            Tests.check(System.nanoTime() - end < 0, "Quorate does not come to rest: " + clock);
            clock = post("clock/advance", Map.of());
        }
    }

    String start(String definition, String businessKey, String person, Map<String, Object> variables) {
        Map<String, Object> start = new HashMap<>(Map.of("definition_key", definition, "business_key", businessKey));
        start.putAll(Map.of("initiator", person, "variables", variables));
        return post("instances", start).path("standing").path("instance_key").asText();
    }

    /** The command's item is here the twin of the old engine's. */
    void perform(String instance, Command command, Item item) {
        Map<String, Object> body = new HashMap<>();
        if (command.person() != null) {
            body.put("operator", Map.of("user", command.person()));
        }
        if (!command.variables().isEmpty()) {
            body.put("variables", command.variables());
        }
        String task = item == null ? null : "tasks/" + item.id() + "/";
        switch (command.verb()) {
            case COMPLETE -> post(task + "complete", with(body, "opinion", command.opinion()));
            case CLAIM -> post(task + "claim", body);
            case UNCLAIM -> post(task + "unclaim", body);
            case TRANSFER -> post(task + "transfer", with(body, "to", command.to()));
            case DELEGATE -> post(task + "delegate", with(body, "to", command.to()));
            case RESOLVE -> post(task + "resolve", body);
            case RETURN -> post(task + "return", with(body, "node", command.to()));
            case WORK -> work(item);
            case FAIL -> {
                post("jobs/" + item.id() + "/fail", Map.of("message", Work.FAILURE, "backoff_ms", 1));
                advance(Duration.ofMillis(1));
            }
            case REPAIR -> post("incidents/" + item.id() + "/resolve", body);
            case SEND -> post("messages/correlate",
                    with(with(body, "name", item.fact("name")), "instance_key", item.instance()));
            case SUSPEND -> post("instances/" + instance + "/suspend", with(body, "operator", ADMINISTRATOR));
            case RESUME -> post("instances/" + instance + "/resume", with(body, "operator", ADMINISTRATOR));
            case DELETE -> post("instances/" + instance + "/terminate",
                    with(with(body, "operator", ADMINISTRATOR), "reason", "not needed any more"));
        }
    }

    private static Map<String, Object> with(Map<String, Object> body, String name, Object value) {
        body.put(name, value);
        return body;
    }

    private void work(Item job) {
        post("jobs/" + job.id() + "/complete", Map.of("variables", Work.result(job.node())));
    }

    /** First does the jobs for the code that the old engine has run at once. */
    Standing look(String instance) {
        List<Item> items = new ArrayList<>();
        List<JsonNode> variables = new ArrayList<>();
        JsonNode standing = collect(instance, items, variables);
        for (Item item : items) {
            if (item.kind().equals("job") && item.node().matches("(code|task)\\d+")) {
                work(item);
                return look(instance);
            }
        }
        JsonNode outcome = standing.path("outcome");
        String end = !outcome.isObject() ? null : outcome.path("class").asText().equals("terminated") ? "deleted"
                : outcome.path("end_node").asText(outcome.toString());
        return new Standing(items, variables, end, standing.hasNonNull("suspension"));
    }

    private JsonNode collect(String instance, List<Item> items, List<JsonNode> variables) {
        JsonNode reply = get("instances/" + instance);
        JsonNode standing = reply.path("standing");
        // These are Quorate's own.
        variables.add(((ObjectNode) reply.path("variables")).without(List.of("decision", "decisions", "initiator")));
        Map<String, String> incidents = new HashMap<>();
        for (JsonNode incident : standing.path("incidents")) {
            incidents.put(incident.path("activity_key").asText(), incident.path("key").asText());
            boolean isOfJob = incident.path("node").asText().matches("(job|external)\\d+");
            items.add(new Item("incident", incident.path("node").asText(), isOfJob ? Map.of("attempts", 0)
                    : Map.of("message", incident.path("message")), null, incident.path("key").asText(), instance));
        }
        for (JsonNode open : standing.path("current_nodes")) {
            JsonNode wait = open.path("waits_for");
            boolean isInternal = wait.path("job_type").asText().startsWith("quorate:");
            String kind = isInternal ? "async" : wait.path("kind").asText();
            if (kind.equals("child") && wait.hasNonNull("instance_key")) {
                collect(wait.path("instance_key").asText(), items, variables);
            } else if (kind.matches("task|timer|message|signal|async")
                    || kind.equals("job") && !incidents.containsKey(open.path("key").asText())) {
                Instant due = wait.hasNonNull("due_at") ? Instant.parse(wait.path("due_at").asText()) : null;
                items.add(new Item(kind, open.path("node").asText(), facts(kind, open, wait), due,
                        open.path("key").asText(), instance));
            }
        }
        return standing;
    }

    private static Map<String, Object> facts(String kind, JsonNode open, JsonNode wait) {
        return switch (kind) {
            case "task" -> {
                Map<String, Object> facts = new HashMap<>();
                facts.put("name", open.path("name").textValue());
                facts.put("priority", wait.path("priority").asText());
                facts.put("assignee", wait.path("assignee").textValue());
                facts.put("owner", wait.path("delegated_by").textValue());
                for (String who : List.of("users", "groups")) {
                    facts.put(who, wait.hasNonNull("assignee") ? "" : wait.path("candidate_" + who).valueStream()
                            .map(JsonNode::asText).collect(Collectors.joining(",")));
                }
                yield facts;
            }
            case "job" -> Map.of("attempts", wait.path("attempts_left").asInt());
            case "timer", "async" -> Map.of();
            default -> Map.of("name", wait.path("name").asText());
        };
    }

    /** The history of an instance and of all that it has called. */
    List<JsonNode> trace(String instance) {
        List<JsonNode> entries = new ArrayList<>();
        JsonNode page;
        do {
            page = get("instances/" + instance + "/trace?page_size=1000&after_sequence=" + entries.size());
            page.path("entries").forEach(entries::add);
        } while (page.path("truncated").asBoolean());
        entries.stream().filter(it -> it.path("node").asText().startsWith("call") && it.hasNonNull("related_key"))
                .map(it -> it.path("related_key").asText()).distinct().toList()
                .forEach(it -> entries.addAll(trace(it)));
        return entries;
    }

    JsonNode get(String path) {
        return send(path, null);
    }

    JsonNode post(String path, Map<String, Object> body) {
        return send(path, body);
    }

    private JsonNode send(String path, Map<String, Object> body) {
        try {
            var connection =
                    (HttpURLConnection) URI.create(address() + "/v1/" + path).toURL().openConnection(Proxy.NO_PROXY);
            connection.setReadTimeout((int) PATIENCE.toMillis());
            if (body != null) {
                connection.setDoOutput(true);
                connection.setRequestProperty("Content-Type", "application/json");
                connection.getOutputStream().write(Values.JSON.writeValueAsBytes(body));
            }
            boolean isRefused = connection.getResponseCode() >= 400;
            try (InputStream stream = isRefused ? connection.getErrorStream() : connection.getInputStream()) {
                JsonNode reply = Values.JSON.readTree(stream.readAllBytes());
                if (isRefused) {
                    throw new Refused(path + " is refused: " + reply.findPath("code") + reply.findPath("message"));
                }
                return reply;
            }
        } catch (IOException error) {
            throw new UncheckedIOException(path, error);
        }
    }

    @Override
    public void close() throws IOException {
        server.close();
    }
}
