package dev.quorate.junit;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.quorate.client.Api;
import dev.quorate.client.Quorate;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;

@QuorateTest(deploy = "models.bpmn")
class KitTest {
    @Test
    void theClockStopsForWorkersBetweenTimers(DevServer server, Quorate quorate) {
        server.worker("remind", job -> Map.of("reminded", true));
        InstanceAssert review = server.assertThat(quorate.startInstance("review").send()).within(Duration.ZERO);
        Instant begun = server.now();
        server.advance(Duration.ofHours(47));
        review.isWaitingAt("first");
        server.advanceTo(begun.plus(Duration.ofHours(73)));
        review.isFinished().hasOutcome("expired").hasVariable("reminded", true).hasNoIncidents()
                .hasPassed("late", "remind", "grace").hasNotPassed("first", "second");
        assertThrows(IllegalArgumentException.class, () -> server.advanceTo(begun));
    }

    @Nested
    class Assertions {
        @Test
        void aFailureShowsWhereTheInstanceStands(DevServer server, Quorate quorate) {
            Api.CommandReply started = quorate.startInstance("review").variables(Map.of("amount", 5)).send();
            InstanceAssert review = server.assertThat(started).within(Duration.ZERO);
            for (Runnable wrong : List.<Runnable>of(review::isFinished, () -> review.hasOutcome("agreed"),
                    () -> review.isWaitingAt("second"), () -> review.hasVariable("amount", "5"),
                    () -> review.hasPassed("first"), () -> review.hasNotPassed("asked"),
                    () -> review.hasIncident("JOB_EXHAUSTED"), () -> review.hasTaskFor("max"))) {
                String said = assertThrows(AssertionError.class, wrong::run).getMessage();
                assertTrue(said.contains("it waits at first") && said.contains("{\"amount\":5}"), said);
            }
        }
    }

    @Test
    void aServerThatCannotStartSaysWhy() {
        String missing = assertThrows(IllegalStateException.class, () -> Program.find(Map.of())).getMessage();
        assertTrue(missing.contains("set QUORATE_BIN"), missing);
        var wrong = DevServer.builder().config("no_such_key = 1");
        String said = assertThrows(IllegalStateException.class, wrong::start).getMessage();
        assertTrue(said.contains("no_such_key"), said);
    }

    @Test
    void aKilledTestLeavesNoServer() throws Exception {
        Process test = new ProcessBuilder(System.getProperty("java.home") + "/bin/java", "-XX:TieredStopAtLevel=1",
                "-cp", System.getProperty("java.class.path"), Doomed.class.getName()).start();
        try {
            Path folder = Path.of(test.inputReader().readLine());
            List<ProcessHandle> left = test.descendants().toList();
            assertFalse(left.isEmpty());
            test.destroyForcibly();
            // The shell removes the folder only after it has seen the program end.
            Waiting.until(() -> !Files.exists(folder) && left.stream().allMatch(it -> it.info().command().isEmpty()));
        } finally {
            test.destroyForcibly();
        }
    }

    static final class Doomed {
        public static void main(String[] arguments) throws IOException {
            Program program = new Program(Map.of(), "dev", "--empty", "--port", "0");
            program.await(Pattern.compile("(REST)"));
            System.out.println(program.folder());
            System.in.read();
        }
    }
}
