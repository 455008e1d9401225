package dev.quorate.mover;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** The flags. */
@Command(name = "quorate-mover", sortOptions = false, abbreviateSynopsis = true, usageHelpWidth = 100,
        description = "Reads the database of Flowable, Activiti 6 or Camunda 7, and writes a file for "
                + "`quorate import`. It changes nothing in the database.",
        exitCodeListHeading = "Exit codes:%n",
        exitCodeList = {"0:All instances are written.",
            "1:The file is written, but instances are left out, or the old engine still works.",
            "2:A flag or the mapping is wrong.", "3:The database or a file failed."})
final class Options {
    private static final int SOURCE_BYTES_MAX = 256;
    private static final Pattern SECRET = Pattern.compile("(?i)(password|pwd)=[^;&]|//[^/:@;]+:[^/@;]+@|:thin:[^@]+/");

    enum Only { RUNNING, FINISHED }

    @Option(names = "--url", required = true, paramLabel = "JDBC_URL",
            description = "The old engine's database, with the parameters that the engine uses.")
    String url;

    @Option(names = "--source", required = true, paramLabel = "NAME",
            description = "Names this database in Quorate. Keep it, so that no instance is imported twice.")
    String source;

    @Option(names = "--out", required = true, paramLabel = "FILE", description = "The file to write; *.gz is packed.")
    Path out;

    @Option(names = "--user", paramLabel = "NAME", description = "The database's user. The right SELECT is enough.")
    String user;

    @Option(names = "--password-file", paramLabel = "FILE",
            description = "Its first line is the password. Default: the variable MOVER_PASSWORD.")
    Path passwordFile;

    @Option(names = "--driver", paramLabel = "JAR",
            description = "A JDBC driver; may be repeated. Those of PostgreSQL and H2 2.3 are built in.")
    List<Path> drivers = new ArrayList<>();

    @Option(names = "--mapping", paramLabel = "FILE", description = "Says where verdicts and opinions are, in TOML.")
    Path mapping;

    @Option(names = "--report", paramLabel = "FILE", description = "Gets every entry of the report, as JSON lines.")
    Path report;

    @Option(names = "--time-zone", paramLabel = "ZONE",
            description = "The zone of the old engine's JVM, such as Asia/Shanghai. Default: this machine's.")
    ZoneId timeZone = ZoneId.systemDefault();

    @Option(names = "--schema", paramLabel = "NAME", description = "The tables' schema. Default: the connection's.")
    String schema;

    @Option(names = "--table-prefix", paramLabel = "TEXT", description = "What stands before ACT_ in their names.")
    String tablePrefix = "";

    @Option(names = "--tenant", paramLabel = "ID",
            description = "The tenant to read, if there are several; '' is what has no tenant.")
    String tenant;

    @Option(names = "--process", paramLabel = "KEY",
            description = "Only instances of this process, with what they call; may be repeated.")
    List<String> processes = new ArrayList<>();

    @Option(names = "--only", paramLabel = "running|finished", description = "Only these instances.")
    Only only;

    @Option(names = {"-h", "--help"}, usageHelp = true, description = "Shows this help.")
    boolean help;

    /** Refuses what can be seen to be wrong without the database. */
    void check() {
        if (SECRET.matcher(url).find()) {
            throw new Mistake("--url has a password, which other users of this machine can see; "
                    + "put it into MOVER_PASSWORD or --password-file");
        }
        if (source.isEmpty() || source.getBytes(StandardCharsets.UTF_8).length > SOURCE_BYTES_MAX) {
            throw new Mistake("--source must have 1 to " + SOURCE_BYTES_MAX + " bytes");
        }
        Set<Path> seen = new HashSet<>();
        for (Path file : Stream.of(out, report, mapping, passwordFile).filter(Objects::nonNull).toList()) {
            if (!seen.add(file.toAbsolutePath().normalize())) {
                throw new Mistake(file + " is named by two flags; give each its own file");
            }
        }
        Stream.concat(Stream.of(mapping, passwordFile), drivers.stream()).filter(Objects::nonNull).forEach(file -> {
            if (!Files.isReadable(file) || Files.isDirectory(file)) {
                throw new Mistake(file + " is no file that can be read");
            }
        });
        // The finished file is moved into place, which would replace a device or a pipe.
        if (Files.exists(out) && !Files.isRegularFile(out) || !Files.isDirectory(out.toAbsolutePath().getParent())) {
            throw new Mistake("--out " + out + " must be a plain file in a folder that exists");
        }
    }

    String password() throws IOException {
        if (passwordFile == null) {
            return System.getenv("MOVER_PASSWORD");
        }
        return Texts.decode(Files.readAllBytes(passwordFile), StandardCharsets.UTF_8).lines().findFirst().orElse("");
    }
}
