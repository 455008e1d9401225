package dev.quorate.spring.test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.File;
import java.io.IOException;
import java.net.Socket;
import java.sql.DriverManager;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Assumptions;

/** A real database server of the test's own. It ends with the test's process, also if that is killed. */
final class Database implements AutoCloseable {
    /** Starts the server, and ends it and removes its files when its input closes. */
    private static final String WATCH = """
            folder=$(mktemp -d) && cd "$folder" || exit 1
            trap 'cd / && rm -rf "$folder"' EXIT
            %s >log 2>&1 &
            read -r _
            kill -%s $! || cat log >&2
            wait
            """;
    private static final List<Socket> RESERVED = new CopyOnWriteArrayList<>();

    private final Process process;
    private final String url;

    private Database(String start, String signal, String url) throws IOException {
        List<String> command = new ArrayList<>(List.of("sh", "-c", WATCH.formatted(start, signal)));
        if (System.getProperty("user.name").equals("root")) {
            // Neither server runs as root, and a temporary folder of root's may be closed to others.
            command.addAll(0, List.of("setpriv", "--reuid=nobody", "--regid=nogroup", "--clear-groups", "--reset-env"));
        }
        this.process = new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.INHERIT).start();
        this.url = url;
        await().atMost(Duration.ofMinutes(3)).ignoreExceptions().until(() -> {
            DriverManager.getConnection(url).close();
            return true;
        });
    }

    static Database postgres() throws IOException {
        File[] versions = new File("/usr/lib/postgresql").listFiles(it -> new File(it, "bin/initdb").exists());
        need(versions != null && versions.length > 0, "PostgreSQL");
        int port = freePort();
        String start = "%1$s/bin/initdb --no-sync -A trust -U test -E UTF8 --locale=C data >/dev/null || exit 1\n"
                + "%1$s/bin/postgres -D data -h 127.0.0.1 -p %2$d -k '' -F";
        String url = "jdbc:postgresql://127.0.0.1:" + port + "/postgres?user=test";
        return new Database(start.formatted(versions[0], port), "QUIT", url);
    }

    static Database mariadb() throws IOException {
        need(new File("/usr/sbin/mariadbd").exists(), "MariaDB");
        int port = freePort();
        String start = "mkdir test\n/usr/sbin/mariadbd --no-defaults --datadir=\"$folder\" --socket=\"$folder/socket\""
                + " --skip-grant-tables --innodb-log-file-size=8M --bind-address=127.0.0.1 --port=" + port;
        return new Database(start, "KILL", "jdbc:mariadb://127.0.0.1:" + port + "/test?user=test");
    }

    private static void need(boolean isThere, String name) {
        if (!isThere) {
            assertThat(System.getenv("QUORATE_SKIP_NOTHING")).as(name + " is missing").isNullOrEmpty();
            System.out.println("skipped: the starter's store needs " + name + "; run .ci/setup --all");
            Assumptions.abort();
        }
    }

    /** A port that nobody else is given until the tests end. Its socket does not listen, so a server can bind it. */
    static int freePort() throws IOException {
        var socket = new Socket();
        RESERVED.add(socket);
        socket.setReuseAddress(true);
        socket.bind(null);
        return socket.getLocalPort();
    }

    String url() {
        return url;
    }

    @Override
    public void close() throws IOException {
        process.getOutputStream().close();
        process.onExit().join();
    }
}
