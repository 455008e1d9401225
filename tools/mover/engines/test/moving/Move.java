package moving;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;

/** Runs the two programs as an operator does: the jar that exports, and {@code quorate import}. */
final class Move {
    private static final Pattern DECIDING = Pattern.compile("id=\"((review|sign|signInTurn)\\d+)\"");
    private static final String VERDICT = """
            [[verdict]]
            process = "%s"
            nodes = ["%s"]
            %s
            """;

    private final Path folder;
    private final Quorate quorate;

    Move(Path folder, Quorate quorate) throws IOException {
        this.folder = Files.createDirectories(folder);
        this.quorate = quorate;
    }

    /** Gives what the report says of the instances that were left out, by their old ids. */
    Map<String, JsonNode> export(Database database, List<Model> models) throws Exception {
        Files.writeString(folder.resolve("mapping.toml"), mapping(models));
        List<String> command = new ArrayList<>(List.of("java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-jar",
                Tests.JAR.toString(), "--url", database.outsideUrl(), "--user", Database.USER, "--source", "old",
                "--mapping", "mapping.toml", "--out", "export.jsonl", "--report", "report.jsonl", "--time-zone",
                Tests.ZONE));
        if (database.driver().contains("mariadb")) {
            command.addAll(List.of("--driver", Path.of(
                    org.mariadb.jdbc.Driver.class.getProtectionDomain().getCodeSource().getLocation().toURI())
                    .toString()));
        }
        run(command, "export.txt");
        List<String> told = lines("report.jsonl").stream()
                .filter(it -> it.path("code").asText().equals("listens-longer"))
                .map(it -> it.path("instance").asText()).toList();
        for (JsonNode line : lines("export.jsonl")) {
            boolean listens = line.path("subscriptions").valueStream()
                    .anyMatch(it -> it.path("node").asText().startsWith("messageStart"));
            Tests.check(!listens || told.contains(line.path("id").asText()),
                    "the report does not say that " + line.path("id") + " may listen longer");
        }
        Map<String, JsonNode> entries = new HashMap<>();
        lines("report.jsonl").stream().filter(it -> it.hasNonNull("left_out"))
                .forEach(it -> entries.put(it.path("left_out").asText(), it));
        return entries;
    }

    private static String mapping(List<Model> models) {
        Map<String, Set<String>> nodes = new TreeMap<>();
        Set<String> withWords = new TreeSet<>();
        for (Model model : models) {
            model.files().forEach((name, text) -> {
                String process = name.replace(".bpmn", "");
                DECIDING.matcher(text).results()
                        .forEach(it -> nodes.computeIfAbsent(process, none -> new TreeSet<>()).add(it.group(1)));
                if (model.usesWords()) {
                    withWords.add(process);
                }
            });
        }
        StringBuilder mapping = new StringBuilder();
        nodes.forEach((process, ids) -> mapping.append(VERDICT.formatted(process, String.join("\", \"", ids),
                withWords.contains(process) ? "variable = 'result'\napprove = ['agree']\nreject = ['refuse']"
                        : "variable = 'approved'\napprove = [true]\nreject = [false]")));
        return mapping.toString();
    }

    /** Imports after a dry run, and once more afterwards. Gives the answer for each instance by its old id. */
    Map<String, JsonNode> takeIn() throws Exception {
        List<JsonNode> before = stored();
        Map<String, JsonNode> promised = answers("dry-run.jsonl", "--dry-run");
        Tests.check(stored().equals(before), "the dry run has left something");
        Map<String, JsonNode> answers = answers("import.jsonl");
        Tests.check(promised.keySet().equals(answers.keySet()), "the dry run has other instances");
        Map<String, JsonNode> again = answers("again.jsonl");
        answers.forEach((id, answer) -> {
            // On a busy machine the command sends lines again whose answer is late, and then finds them there.
            boolean isRepeat = answer.path("state").asText().equals("unchanged")
                    && promised.get(id).path("state").asText().equals("imported");
            Tests.check(isRepeat || lasting(answer).equals(lasting(promised.get(id))),
                    "the dry run said " + promised.get(id) + ", but the import " + answer);
            String state = answer.path("state").asText().replace("imported", "unchanged");
            Tests.check(again.get(id).path("state").asText().equals(state)
                    && again.get(id).path("instance_key").equals(answer.path("instance_key")),
                    "the import said " + answer + ", but its repeat " + again.get(id));
        });
        return answers;
    }

    private List<JsonNode> stored() {
        return List.of(quorate.get("instances").required("instances"),
                quorate.get("definitions").required("definitions"), quorate.get("directory").required("people"));
    }

    /** An answer without the keys, and without the times of what opens only at the import. */
    private static JsonNode lasting(JsonNode answer) {
        JsonNode copy = answer.deepCopy();
        copy.findParents("id").forEach(it -> ((ObjectNode) it).remove(List.of("instance_key", "due_at")));
        copy.path("called").forEach(it -> ((ObjectNode) it).remove("instance_key"));
        copy.path("waits").forEach(it -> ((ObjectNode) it).remove("due_at"));
        return copy;
    }

    private Map<String, JsonNode> answers(String output, String... flags) throws Exception {
        List<String> command =
                new ArrayList<>(List.of(System.getenv("QUORATE_BIN"), "import", "export.jsonl", "--output", "json"));
        command.addAll(List.of(flags));
        run(command, output);
        Map<String, JsonNode> answers = new HashMap<>();
        for (JsonNode line : lines(output)) {
            if (line.path("type").asText().equals("instance")) {
                Tests.check(answers.put(line.path("id").asText(), line) == null, "it comes twice: " + line);
            } else {
                Tests.check(!line.path("state").asText().equals("refused") && line.path("complete").asBoolean(true),
                        "the import says " + line);
            }
        }
        return answers;
    }

    /** Both programs end with 1 if they have left out an instance. */
    private void run(List<String> command, String output) throws Exception {
        Path errors = folder.resolve("errors.txt");
        ProcessBuilder builder = new ProcessBuilder(command).directory(folder.toFile())
                .redirectOutput(folder.resolve(output).toFile()).redirectError(errors.toFile());
        builder.environment().putAll(Map.of("QUORATE_ENDPOINT", quorate.address(), "no_proxy", "*"));
        int status = Tests.await(builder.start());
        Tests.check(status == 0 || status == 1 && Files.size(folder.resolve(output)) > 0,
                command + " ended with " + status + ": " + Files.readString(errors));
    }

    private List<JsonNode> lines(String file) throws IOException {
        return Values.JSON.readerFor(JsonNode.class).<JsonNode>readValues(Files.readString(folder.resolve(file)))
                .readAll();
    }
}
