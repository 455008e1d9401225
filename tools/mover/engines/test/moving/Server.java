package moving;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;

/** A server in a temporary folder, on a port of its own. Neither outlives the test, even if that is killed. */
final class Server implements AutoCloseable {
    /** The shell waits for the end of its input, which also comes when the JVM dies. */
    private static final String KEEPER = """
            folder=$(mktemp -d) && cd "$folder" || exit 1
            trap 'cd / && rm -rf "$folder"' EXIT
            %s >log 2>&1 &
            read -r _
            kill -%s $! || cat log >&2
            wait
            """;
    private static final Duration START_MAX = Duration.ofMinutes(5);

    /** It does not listen, so the server can bind the port, but nobody else is given it. */
    private final Socket reserved = new Socket();
    private final Process keeper;

    /** Runs these lines of shell, of which the last is the server. They find the port in {@code $port}. */
    Server(String lines, String signal, boolean refusesRoot) throws IOException {
        reserved.setReuseAddress(true);
        reserved.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
        List<String> command = new ArrayList<>();
        if (refusesRoot && System.getProperty("user.name").equals("root")) {
            command.addAll(List.of("setpriv", "--reuid=nobody", "--regid=nogroup", "--clear-groups", "--reset-env"));
        }
        command.addAll(List.of("sh", "-c", "port=" + port() + "\n" + KEEPER.formatted(lines, signal)));
        keeper = new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.INHERIT).start();
    }

    int port() {
        return reserved.getLocalPort();
    }

    /** Tries this until it succeeds. */
    <T> T await(Callable<T> attempt) throws Exception {
        long end = System.nanoTime() + START_MAX.toNanos();
        while (true) {
            try {
                return attempt.call();
            } catch (Exception error) {
                if (!keeper.isAlive() || System.nanoTime() - end > 0) {
                    throw error;
                }
                Thread.sleep(100);
            }
        }
    }

    @Override
    public void close() throws IOException {
        keeper.getOutputStream().close();
        keeper.onExit().join();
        reserved.close();
    }
}
