import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.quorate.junit.DevServer;
import java.io.IOException;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Runs the example as a program of its own, with only the jars that it needs to run. */
class ExpensesTest {
    @Test
    void aSecondRunStartsAndApprovesNothing() throws Exception {
        // Nobody else is given the port while this socket is open. It does not listen, so a server can bind it too.
        Socket reserved = new Socket();
        reserved.setReuseAddress(true);
        reserved.bind(null);
        int port = reserved.getLocalPort();
        String url = "http://127.0.0.1:" + port;
        try (reserved; DevServer server = DevServer.builder().endpoint("budget", url, "a secret").start()) {
            String first = run(server, port);
            assertTrue(first.contains("mia accepts: This is more than usual."), first);
            assertTrue(first.contains("it is now at [pay]"), first);
            String second = run(server, port);
            assertFalse(second.contains("mia accepts"), second);
            assertEquals(1, second.lines().filter("process.started"::equals).count(), second);
            assertEquals(1, second.lines().filter("task.completed"::equals).count(), second);
        }
    }

    @Test
    void itHasAtMost30OrdinaryLines() throws IOException {
        List<String> lines = Files.readAllLines(Path.of("src/main/java/Expenses.java")).stream()
                .filter(it -> !it.isBlank() && !it.startsWith("import ")).toList();
        assertTrue(lines.size() <= 30, lines.size() + " lines");
        assertEquals(List.of(), lines.stream().filter(it -> it.length() > 100).toList());
    }

    private static String run(DevServer server, int port) throws Exception {
        ProcessBuilder java = new ProcessBuilder(System.getProperty("java.home") + "/bin/java",
                "-XX:TieredStopAtLevel=1", "-cp", "target/classes:target/dependency/*", "Expenses", server.address(),
                Integer.toString(port));
        java.environment().put("BUDGET_SECRET", "a secret");
        Process process = java.redirectErrorStream(true).start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertEquals(0, process.waitFor(), output);
        return output;
    }
}
