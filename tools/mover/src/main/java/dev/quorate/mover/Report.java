package dev.quorate.mover;

import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import tools.jackson.databind.node.ObjectNode;

/** What was not carried over, and why. The file gets every entry, and people get counts with examples. */
final class Report implements AutoCloseable {
    private static final int EXAMPLES_MAX = 3;
    private static final Pattern UNPRINTABLE = Pattern.compile("[\\p{Cc}\\p{Cf}\\p{Zl}\\p{Zp}]");

    /** One entry. All but the code and the message may be null. */
    record Note(String code, String instance, String node, String name, String message) {
        Note of(String id) {
            return new Note(code, instance != null ? instance : id, node, name, message);
        }
    }

    private static final class Kind {
        long count;
        final List<Note> examples = new ArrayList<>();
    }

    long running;
    long finished;
    long leftOut;
    long files;
    long people;

    private final OutputStream file;
    private final Map<String, Kind> lost = new TreeMap<>();
    private final Map<String, Kind> noted = new TreeMap<>();

    Report(Path path) throws IOException {
        file = path == null ? OutputStream.nullOutputStream() : new BufferedOutputStream(Files.newOutputStream(path));
    }

    void add(String code, String name, String message) {
        add(new Note(code, null, null, name, message));
    }

    void add(Note note) {
        write(noted, note, null);
    }

    /** The family of this root is not in the file. */
    void leaveOut(String root, Note why) {
        leftOut++;
        write(lost, why.of(root), root);
    }

    void finish(PrintWriter out, Engine engine, Options options) {
        ObjectNode summary = Json.object("code", "summary", "engine", engine.title, "time_zone",
                options.timeZone.getId(), "running", running, "finished", finished, "left_out", leftOut,
                "files", files, "people", people);
        Json.line(file, summary);
        out.println("Read the database of " + engine.title + ", with its times in " + options.timeZone + ".");
        out.println("Wrote " + running + " running and " + finished + " finished instances, " + files + " files and "
                + people + " people to " + printable(options.out.toString()) + ".");
        print(out, "Instances that are left out: " + leftOut, lost);
        print(out, "Not carried over, or changed:", noted);
        out.println();
        out.println("Never carried over: passwords, rights, names of groups and instances, the engine's own logs.");
    }

    /** A text of the database must not steer the terminal. */
    static String printable(String text) {
        return UNPRINTABLE.matcher(Objects.toString(text))
                .replaceAll(it -> Matcher.quoteReplacement("\\u%04x".formatted(it.group().codePointAt(0))));
    }

    private void write(Map<String, Kind> kinds, Note note, String root) {
        Json.line(file, Json.object("code", note.code, "left_out", root, "instance", note.instance, "node", note.node,
                "name", note.name, "message", note.message));
        Kind kind = kinds.computeIfAbsent(note.code, code -> new Kind());
        kind.count++;
        if (kind.examples.size() < EXAMPLES_MAX) {
            kind.examples.add(note);
        }
    }

    private static void print(PrintWriter out, String title, Map<String, Kind> kinds) {
        if (kinds.isEmpty()) {
            return;
        }
        out.println();
        out.println(title);
        kinds.forEach((code, kind) -> {
            out.println("  " + code + " (" + kind.count + ")");
            for (Note note : kind.examples) {
                out.println("    " + printable((note.instance == null ? "" : "instance " + note.instance + ": ")
                        + (note.node == null ? "" : "node " + note.node + ": ")
                        + (note.name == null ? "" : note.name + ": ") + note.message));
            }
            if (kind.count > EXAMPLES_MAX) {
                out.println("    and " + (kind.count - EXAMPLES_MAX) + " more, which --report lists");
            }
        });
    }

    @Override
    public void close() throws IOException {
        file.close();
    }
}
