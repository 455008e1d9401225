package dev.quorate.mover;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class MappingTest {
    private static final String RULES = """
            [[verdict]]
            process = "leave"
            nodes = ["sign"]
            variable = "result"
            approve = ["同意", 1]
            reject = [false]
            words = { rework = ["back"] }

            [[verdict]]
            variable = "approved"
            approve = [true]
            """;

    @Test
    void theMostPreciseTableCountsAndOnlyListedValuesMeanSomething() throws Exception {
        Mapping mapping = MappingFile.parse("m.toml", RULES);
        assertEquals("approved", Mapping.find(mapping.verdicts, "trip", "sign").name());
        assertEquals("approved", Mapping.find(mapping.verdicts, "leave", "lead").name());
        Mapping.Rule rule = Mapping.find(mapping.verdicts, "leave", "sign");
        assertEquals("approve", rule.word(Json.MAPPER.readTree("1.0")));
        assertEquals("reject", rule.word(Json.MAPPER.readTree("false")));
        assertEquals("rework", rule.word(Json.MAPPER.readTree("\"back\"")));
        for (String other : List.of("true", "\"1\"", "\"approve\"", "null", "[1]")) {
            assertNull(rule.word(Json.MAPPER.readTree(other)), other);
        }
    }

    @Test
    void aFileIsReadAsEditorsSaveIt(@TempDir Path folder) throws Exception {
        Path file = folder.resolve("m.toml");
        for (var charset : List.of(StandardCharsets.UTF_8, StandardCharsets.UTF_16LE, StandardCharsets.UTF_16BE)) {
            Files.writeString(file, "\uFEFF" + RULES.strip().replace("\n", "\r\n"), charset);
            assertEquals("approve", MappingFile.read(file).verdicts.get(0).word(Values.NODES.stringNode("同意")));
        }
        Files.write(file, RULES.getBytes("GBK"));
        assertTrue(assertThrows(Mistake.class, () -> MappingFile.read(file)).getMessage().contains("UTF-8"));
    }

    @Test
    void aMistakeHasItsPlaceAndAHint() {
        refused("[[verdict]]\nvariabel = 'a'", "m.toml:2:1: `variabel` is not known here; use process, nodes");
        refused("[[verdict]]\napprove = [true]", "m.toml:1:1: `variable` is missing");
        refused("[[verdict]]\nvariable = 'a'", "m.toml:1:1: `approve` is missing");
        refused("[[verdict]]\nvariable = 'a'\napprove = true", "m.toml:3:1: `approve` must be a list");
        refused("[[verdict]]\nvariable = 'a'\napprove = [1]\nreject = [1.0]", "m.toml:4:1: `reject` lists 1.0");
        refused("[[verdict]]\nfrom = 'comment_type'\napprove = [1]", "m.toml:3:1: `approve` must list texts");
        refused("[[verdict]]\nfrom = 'completion'\nreject = [1]", "m.toml:3:1: `reject` is not known");
        refused("[[verdict]]\nfrom = 'completion'\nnodes = []", "m.toml:3:1: `nodes` is empty");
        refused("[[verdict]]\nfrom = 'completion'\n".repeat(2), "m.toml:3:1: the table at m.toml:1:1");
        refused("[verdict]\nvariable = 'a'", "m.toml:1:1: `verdict` must be written as [[verdict]]");
        refused("[[opinion]]", "m.toml:1:1: give either");
        refused("[people]\nann.lee = 'ann'", "m.toml:2:1: `ann` begins an id with a dot");
        refused("[people]\na = 'ann'\nb = 'ann'", "m.toml:3:1: `b` becomes ann");
        refused("\nleave_out = [secret]", "m.toml:2:14: ");
    }

    @Test
    void peopleAreRenamedInValuesAndFiles() throws Exception {
        Mapping mapping = MappingFile.parse("m.toml", "[people]\n1 = 'ann'\nann = 'b&b'\n[groups]\n1 = 'hr'");
        assertEquals("[\"ann\",\"ann,b&b\",12]",
                mapping.renamed(Json.MAPPER.readTree("[1, \"1,ann\", 12]")).toString());
        assertEquals("<t x:assignee='b&amp;b' x:candidateGroups=\"hr,12\" x:candidateUsers='${f(a,1,b)}' name='1'/>",
                Definitions.renamed("<t x:assignee='ann' x:candidateGroups=\"1,12\" x:candidateUsers='${f(a,1,b)}' "
                        + "name='1'/>", mapping));
    }

    private static void refused(String text, String beginning) {
        String said = assertThrows(Mistake.class, () -> MappingFile.parse("m.toml", text)).getMessage();
        assertTrue(said.startsWith(beginning), said);
    }
}
