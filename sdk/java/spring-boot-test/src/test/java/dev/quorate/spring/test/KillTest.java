package dev.quorate.spring.test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.quorate.junit.DevServer;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/** An application on PostgreSQL gets kill -9 before its commit, and again between its booking and its answer. */
class KillTest {
    private static final Duration PATIENCE = Duration.ofMinutes(3);
    private static final String SECRET = "the secret of the test";

    @TempDir
    Path folder;

    private final List<Process> applications = new ArrayList<>();
    private final List<String> settings = new ArrayList<>();

    @Test
    void theBusinessActsOnce() throws Exception {
        int port = Database.freePort();
        String url = "http://127.0.0.1:" + port + "/quorate/events";
        // The engine must not repeat the call that hangs, or the same application would answer the repeat.
        String endpoint = "[endpoints.erp]\nurl = '%s'\nsecret = { file = '%s' }\ntimeout_ms = 60000"
                .formatted(url, Files.writeString(folder.resolve("secret"), SECRET));
        try (var database = Database.postgres();
                var server = DevServer.builder().config(endpoint).start()) {
            var jdbc = new JdbcTemplate(new DriverManagerDataSource(database.url()));
            jdbc.execute("create table books (who text, receipt text)");
            settings.addAll(List.of(
                    "--server.address=127.0.0.1",
                    "--server.port=" + port,
                    "--spring.main.lazy-initialization=true",
                    "--spring.datasource.url=" + database.url(),
                    "--quorate.addresses=" + server.address(),
                    "--quorate.models=",
                    "--quorate.workers.lease=3s",
                    "--quorate.handlers.secret=" + SECRET));
            server.deployResources("other/killed.bpmn");
            var instances = Map.of(
                    "handler", server.client().startInstance("by-handler").send(),
                    "worker", server.client().startInstance("by-worker").send());

            killWhenBothHang("before-commit");
            assertThat(jdbc.queryForList("select * from books")).isEmpty();
            assertThat(jdbc.queryForList("select * from quorate_answer")).isEmpty();

            killWhenBothHang("after-commit");
            var books = jdbc.queryForList("select * from books order by who");
            assertThat(books).hasSize(2);
            server.assertThat(instances.get("handler")).isWaitingAt("call");
            server.assertThat(instances.get("worker")).isWaitingAt("job");

            start("never");
            for (var row : books) {
                var instance = server.assertThat(instances.get(row.get("who"))).within(PATIENCE);
                instance.isFinished().hasVariable("receipt", row.get("receipt"));
            }
            assertThat(jdbc.queryForList("select * from books order by who")).isEqualTo(books);
            assertThat(post(url)).as("a call without a signature").contains("401", "signature");
        } finally {
            applications.forEach(it -> it.destroyForcibly().onExit().join());
        }
    }

    private Process start(String hangs) throws IOException {
        List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-XX:+UseSerialGC",
                "-XX:+UnlockDiagnosticVMOptions",
                "-XX:-BytecodeVerificationRemote",
                "-classpath",
                System.getProperty("java.class.path"),
                Bookkeeper.class.getName(),
                "--hangs=" + hangs));
        command.addAll(settings);
        var builder = new ProcessBuilder(command).redirectErrorStream(true);
        Process application = builder.redirectOutput(folder.resolve(hangs).toFile()).start();
        applications.add(application);
        return application;
    }

    private void killWhenBothHang(String place) throws Exception {
        Process application = start(place);
        await().atMost(PATIENCE).untilAsserted(() -> assertThat(folder.resolve(place))
                .content()
                .contains("handler hangs " + place, "worker hangs " + place));
        assertThat(application.destroyForcibly().waitFor()).as("the status after SIGKILL").isEqualTo(128 + 9);
    }

    private static String post(String url) throws Exception {
        var request = HttpRequest.newBuilder(URI.create(url)).POST(HttpRequest.BodyPublishers.ofString("{}")).build();
        var response = HttpClient.newHttpClient().send(request, HttpResponse.BodyHandlers.ofString());
        return response.statusCode() + " " + response.body();
    }
}
