package moving;

import com.fasterxml.jackson.databind.JsonNode;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import moving.Command.Verb;
import moving.Model.Dialect;
import moving.Sheet.Line;
import moving.Standing.Item;

/** Follows the manual's page, block by block, from a Flowable database to a finished approval. */
final class Page {
    private static final Pattern BLOCK = Pattern.compile("(?ms)^```sh\n(# test: .*?)^```$");
    /** As in the tests of the other pages: {@code grep -q} must not fail what still writes to it. */
    private static final String HEAD = "set -euo pipefail\ngrep() { command grep \"$@\" && cat >/dev/null; }\n";
    /** After the page: read as UTC, the database's times are hours ahead, and only then does the report say so. */
    private static final String WRONG_ZONE = """
            test "$(grep -c time-ahead "$work/report.jsonl" </dev/null)" = 0
            java -jar tools/mover/target/quorate-mover.jar --url "$OLD_DB" --user sa --source wrong --time-zone UTC \\
                --out "$work/wrong.jsonl" | grep 'time-ahead (3)'
            """;
    private static final List<String> SIGNERS = List.of("carol", "dave", "erin");

    private Page() {}

    /** The root is that of a copy of the checkout, in which the jar is built. */
    static void follow(Path root, Path folder) throws Exception {
        String url = fill(Files.createDirectories(folder).resolve("flowable"));
        Path file = folder.resolve("flowable.mv.db");
        byte[] before = Files.readAllBytes(file);
        String page = Files.readString(root.resolve("docs/operate/move-in.md"));
        List<String> blocks = BLOCK.matcher(page).results().map(it -> it.group(1)).toList();
        Tests.check(blocks.size() >= 3 && blocks.size() == page.split("# test: ").length - 1,
                "the page has too few marked blocks, or a mark that begins none");
        Files.createSymbolicLink(folder.resolve("quorate"), Path.of(System.getenv("QUORATE_BIN")));
        try (Quorate quorate = new Quorate()) {
            Path said = folder.resolve("said.txt");
            ProcessBuilder shell = new ProcessBuilder("bash", "-xc", HEAD + String.join("\n", blocks) + WRONG_ZONE)
                    .directory(root.toFile()).redirectErrorStream(true).redirectOutput(said.toFile());
            shell.environment().putAll(Map.of("PATH", folder + ":" + System.getenv("PATH"), "OLD_DB", url,
                    "QUORATE_ENDPOINT", quorate.address(), "TMPDIR", folder.toString(), "no_proxy", "*",
                    "TZ", Tests.ZONE, "JDK_JAVA_OPTIONS", "-XX:TieredStopAtLevel=1 -XX:+UseSerialGC"));
            int status = Tests.await(shell.start());
            Tests.check(status == 0, "the page fails:\n" + Files.readString(said));
            check(quorate);
        }
        Tests.check(Arrays.equals(before, Files.readAllBytes(file)), "the database's file has changed");
    }

    private static void check(Quorate quorate) {
        Tests.check(quorate.get("instances").path("instances").size() == 3, "three instances should have come");
        JsonNode first = quorate.get("instances?business_key=leave-1").path("instances").path(0);
        Tests.check(first.path("outcome").path("end_node").asText().equals("granted"), "not granted: " + first);
        List<JsonNode> trace = quorate.trace(first.path("key").asText());
        List<String> old = Past.decisions(trace, true).stream()
                .map(it -> it.path("operator").asText() + ": " + it.path("opinion").asText()).toList();
        Tests.check(old.equals(List.of("bob: fine by bob", "carol: fine by carol")), "the past is " + old);
        Tests.check(Past.decisions(trace, false).size() == 2, "dave and erin should have signed here: " + trace);
    }

    /** Three requests for leave: one that carol alone has signed, one that is new, and one that is granted. */
    private static String fill(Path path) throws Exception {
        try (Database database = Database.h2File(path.toString()); OldEngine engine = new Flowable(database, "audit")) {
            Instant now = Instant.now().minusSeconds(3600);
            engine.setClock(now);
            Model model = new Model("leave", Map.of("leave.bpmn", leave()), Map.of(), false);
            String definition = engine.deploy(model);
            List<List<String>> deciders = List.of(List.of("bob", "carol"), List.of(), List.of("bob", "carol", "dave",
                    "erin"));
            for (int at = 0; at < deciders.size(); at++) {
                String id = engine.start(definition, "leave-" + (at + 1), "ann",
                        Map.of("days", 3, "signers", new ArrayList<>(SIGNERS)));
                for (String person : deciders.get(at)) {
                    now = now.plusSeconds(60);
                    Item task = engine.catchUp(id, now, now).of("task").stream()
                            .filter(it -> person.equals(it.fact("assignee"))).findFirst().orElseThrow();
                    engine.perform(id,
                            new Command(Verb.COMPLETE, task, person, null, model.verdict(true), "fine by " + person));
                }
                engine.catchUp(id, now, now);
            }
            return database.url();
        }
    }

    private static String leave() {
        Sheet sheet = new Sheet();
        Line line = sheet.node("startEvent", "start", "x:initiator='starter'", "");
        line = sheet.node("userTask", "lead", "name='Team lead' x:assignee='bob'", "", line);
        sheet.node("exclusiveGateway", "led", "", "", line);
        line = sheet.node("userTask", "sign", "name='Countersign' x:assignee='${signer}'",
                Drawing.loop(false, "!approved"), sheet.line("led", "approved"));
        sheet.node("exclusiveGateway", "signed", "", "", line);
        sheet.end("granted", "", sheet.line("signed", "approved"));
        sheet.node("endEvent", "denied", "", "", sheet.line("led", "!approved"), sheet.line("signed", "!approved"));
        return Dialect.FLOWABLE.file(sheet.process("leave"));
    }
}
