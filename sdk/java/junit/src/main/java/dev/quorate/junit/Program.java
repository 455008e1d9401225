package dev.quorate.junit;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** A run of the program in a temporary folder. Neither outlives this JVM, even if that is killed. */
final class Program implements AutoCloseable {
    /** The shell waits for the end of its input, which also comes when the JVM dies. */
    private static final String KEEPER = """
            folder=$PWD
            "$@" </dev/null >output 2>&1 &
            program=$!
            trap '' HUP INT TERM
            exec 3<&0
            { read -r _ <&3; [ -e ended ] || kill -9 "$program"; } &
            wait "$program"
            : >ended
            wait
            cd / && rm -rf "$folder"
            """;
    private static final Duration START_MAX = Duration.ofMinutes(2);

    private final Path folder;
    private final Process keeper;

    /** Writes these files into a new folder, and runs the program there. */
    Program(Map<String, String> files, String... arguments) {
        List<String> command = new ArrayList<>(List.of("/bin/sh", "-c", KEEPER, "quorate", find(System.getenv())));
        command.addAll(List.of(arguments));
        try {
            folder = Files.createTempDirectory("quorate-");
            for (Map.Entry<String, String> file : files.entrySet()) {
                Files.writeString(folder.resolve(file.getKey()), file.getValue());
            }
            Files.createFile(folder.resolve("output"));
            keeper = new ProcessBuilder(command).directory(folder.toFile()).redirectErrorStream(true)
                    .redirectOutput(ProcessBuilder.Redirect.DISCARD).start();
        } catch (IOException error) {
            throw new UncheckedIOException("can't start quorate", error);
        }
    }

    static String find(Map<String, String> environment) {
        String named = environment.getOrDefault("QUORATE_BIN", "");
        Stream<Path> places = named.contains("/") ? Stream.of(Path.of(named))
                : Stream.of(environment.getOrDefault("PATH", "").split(":"))
                        .map(it -> Path.of(it, named.isEmpty() ? "quorate" : named));
        return places.filter(it -> Files.isRegularFile(it) && Files.isExecutable(it)).findFirst()
                .orElseThrow(() -> new IllegalStateException(
                        (named.isEmpty() ? "quorate is not on the PATH" : "QUORATE_BIN names no program: " + named)
                                + ". Build it with `make build`, and set QUORATE_BIN to target/release/quorate."))
                .toAbsolutePath().toString();
    }

    Path folder() {
        return folder;
    }

    /** Waits until the program has printed this, and returns the first group. */
    String await(Pattern pattern) {
        long end = System.nanoTime() + START_MAX.toNanos();
        while (true) {
            boolean hasEnded = Files.exists(folder.resolve("ended"));
            Matcher found = pattern.matcher(output());
            if (found.find()) {
                return found.group(1);
            }
            if (hasEnded || System.nanoTime() - end > 0) {
                throw new IllegalStateException("quorate did not start. It said:\n" + output());
            }
            pause();
        }
    }

    private String output() {
        try {
            return new String(Files.readAllBytes(folder.resolve("output")), StandardCharsets.UTF_8);
        } catch (IOException error) {
            throw new UncheckedIOException("can't read what quorate said", error);
        }
    }

    /** The pause between two looks at a condition. */
    static void pause() {
        try {
            Thread.sleep(10);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("the test was interrupted", interrupted);
        }
    }

    @Override
    public void close() {
        try {
            keeper.getOutputStream().close();
        } catch (IOException error) {
            throw new UncheckedIOException("can't stop quorate", error);
        }
        keeper.onExit().join();
    }
}
