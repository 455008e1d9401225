package dev.quorate.mover;

import dev.quorate.mover.Options.Only;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintWriter;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.zip.GZIPOutputStream;
import org.h2.mvstore.MVMap;

/** One run, from the snapshot to the finished file. The file appears whole or not at all. */
final class Move {
    private static final int BATCH_FAMILIES_MAX = 500;
    private static final int PROGRESS_FAMILIES = 20_000;
    /** The import takes no longer line. */
    private static final int LINE_BYTES_MAX = (12 << 20) - 1;

    private final Options options;
    private final Mapping mapping;
    private final Database database;
    private final Report report;
    private final Engine engine;
    private final Definitions definitions;
    private final Set<String> used = new HashSet<>();

    private Move(Options options, Mapping mapping, Database database, Report report) throws SQLException {
        this.options = options;
        this.mapping = mapping;
        this.database = database;
        this.report = report;
        engine = Engine.of(database);
        definitions = new Definitions(database, options, mapping);
    }

    /** Returns true if every instance is in the file as it is now. */
    static boolean run(Options options, PrintWriter out, PrintWriter progress) throws SQLException, IOException {
        Mapping mapping = options.mapping == null ? new Mapping() : MappingFile.read(options.mapping);
        Path folder = options.out.toAbsolutePath().getParent();
        try (Connection connection = Connections.open(options); Scratch scratch = new Scratch(folder);
                Report report = new Report(options.report)) {
            Move move = new Move(options, mapping, new Database(connection, scratch, options), report);
            String before = move.fingerprint();
            move.write(folder, scratch, progress);
            move.leftovers();
            move.database.lookAgain();
            boolean isQuiet = before.equals(move.fingerprint());
            if (!isQuiet) {
                report.add("engine-still-works", null, "the database has changed since the file's moment, and "
                        + "that work would be done twice; stop the old engine, and read it again");
            }
            move.database.lookAgain();
            report.finish(out, move.engine, options);
            return isQuiet && report.leftOut == 0;
        }
    }

    /** The files stand before the instances, but only the instances show which files are needed. */
    private void write(Path folder, Scratch scratch, PrintWriter progress) throws SQLException, IOException {
        Path whole = Scratch.temporary(folder);
        Path instances = Scratch.temporary(folder);
        try {
            try (OutputStream file = Files.newOutputStream(whole); OutputStream out = new BufferedOutputStream(
                    options.out.toString().endsWith(".gz") ? new GZIPOutputStream(file) : file)) {
                Json.line(out, Json.object("type", "header", "form", 1, "source", options.source,
                        "exported_at", Instant.now().truncatedTo(ChronoUnit.MILLIS)));
                People.write(out, database, scratch, definitions.tenant, mapping, report);
                try (OutputStream lines = new BufferedOutputStream(Files.newOutputStream(instances))) {
                    instances(lines, roots(scratch), progress);
                }
                definitions.write(out, used, options.processes, report);
                Files.copy(instances, out);
                Json.line(out, Json.object("type", "end", "instances", report.running + report.finished));
            }
            Files.move(whole, options.out, StandardCopyOption.ATOMIC_MOVE);
        } finally {
            Files.deleteIfExists(whole);
            Files.deleteIfExists(instances);
        }
    }

    /** The instances that no other has called, oldest first. One whose caller was cleaned away counts too. */
    private MVMap<String, String> roots(Scratch scratch) throws SQLException {
        List<String> queries = new ArrayList<>();
        boolean hasHistory = database.has("ACT_HI_PROCINST");
        if (options.only != Only.FINISHED) {
            queries.add("select E.ID_, E.PROC_DEF_ID_, E.TENANT_ID_" + (hasHistory
                    ? ", H.START_TIME_ from {ACT_RU_EXECUTION} E left join {ACT_HI_PROCINST} H on H.ID_ = E.ID_"
                    : " from {ACT_RU_EXECUTION} E") + " where E.PARENT_ID_ is null and E.SUPER_EXEC_ is null");
        }
        if (options.only != Only.RUNNING && hasHistory) {
            queries.add("select H.ID_, H.PROC_DEF_ID_, H.TENANT_ID_, H.START_TIME_ from {ACT_HI_PROCINST} H where "
                    + "not exists (select 1 from {ACT_RU_EXECUTION} E where E.ID_ = H.ID_) and "
                    + "not exists (select 1 from {ACT_HI_PROCINST} C where C.ID_ = H.SUPER_PROCESS_INSTANCE_ID_)");
        }
        MVMap<String, String> roots = scratch.list("roots");
        for (String query : queries) {
            database.each(query, List.of(), row -> {
                if (row.tenant().equals(definitions.tenant) && (options.processes.isEmpty()
                        || options.processes.contains(definitions.key(row.text("PROC_DEF_ID_"))))) {
                    long time = Objects.requireNonNullElse(row.time("START_TIME_"), Instant.EPOCH).toEpochMilli();
                    roots.put("%015d %03d %s".formatted(time, row.id().length(), row.id()), row.id());
                }
            });
        }
        return roots;
    }

    private void instances(OutputStream out, MVMap<String, String> roots, PrintWriter progress)
            throws SQLException, IOException {
        List<String> batch = new ArrayList<>();
        long done = 0;
        for (String id : roots.values()) {
            batch.add(id);
            if (++done == roots.sizeAsLong() || batch.size() == BATCH_FAMILIES_MAX) {
                batch(out, batch);
                batch.clear();
            }
            if (done % PROGRESS_FAMILIES == 0) {
                progress.println(done + " of " + roots.sizeAsLong() + " instances");
            }
        }
    }

    private void batch(OutputStream out, List<String> roots) throws SQLException, IOException {
        List<Records> families;
        try {
            families = Batch.load(database, engine, roots);
        } catch (Batch.Overflow overflow) {
            if (roots.size() == 1) {
                report.leaveOut(roots.get(0), new Report.Note("too-large", null, null, null,
                        "its rows need more than " + (Batch.BATCH_BYTES_MAX >> 20) + " MiB"));
            } else {
                batch(out, roots.subList(0, roots.size() / 2));
                batch(out, roots.subList(roots.size() / 2, roots.size()));
            }
            return;
        }
        for (Records root : families) {
            try {
                family(out, root);
            } catch (LeftOut left) {
                report.leaveOut(root.id, left.note);
            } catch (UncheckedIOException failure) {
                throw failure.getCause();
            } catch (RuntimeException surprise) {
                // Applications write to these tables too, and one odd row must not hold up all other instances.
                report.leaveOut(root.id, new Report.Note("rows-not-understood", null, null, null,
                        surprise + " at " + Arrays.stream(surprise.getStackTrace()).findFirst().orElse(null)));
            }
        }
    }

    private void family(OutputStream out, Records root) throws SQLException, IOException {
        Instance instance = new Instance(engine, definitions, mapping);
        byte[] line = Json.bytes(instance.line(root));
        if (line.length > LINE_BYTES_MAX) {
            throw new LeftOut("too-large", null, null, "its line is longer than the import takes");
        }
        out.write(line);
        out.write('\n');
        used.addAll(instance.definitionIds);
        instance.notes.forEach(report::add);
        report.running += root.isRunning() ? 1 : 0;
        report.finished += root.isRunning() ? 0 : 1;
    }

    /** Reports what the database has beside processes. */
    private void leftovers() throws SQLException {
        for (String table : List.of("ACT_RU_TASK", "ACT_HI_TASKINST").stream().filter(database::has).toList()) {
            database.each("select * from {" + table + "} where PROC_INST_ID_ is null"
                    + (table.equals("ACT_RU_TASK") ? "" : " and END_TIME_ is not null"), List.of(), task -> {
                        if (task.tenant().isEmpty() || task.tenant().equals(definitions.tenant)) {
                            report.add(Tasks.strayTask(task));
                        }
                    });
        }
        for (String table : List.of("ACT_CMMN_CASEDEF", "ACT_RE_CASE_DEF", "ACT_FO_FORM_DEFINITION",
                "ACT_FO_FORM_INSTANCE", "ACT_CO_CONTENT_ITEM", "FLW_EVENT_DEFINITION", "ACT_RU_BATCH")) {
            long rows = database.count(table, "1 = 1");
            if (rows > 0) {
                report.add("table-not-read", table, "it has " + rows + " rows; cases, Flowable's forms, contents, "
                        + "registered events and batches are not carried");
            }
        }
    }

    /** Changes with any work of the engine. */
    private String fingerprint() throws SQLException {
        StringBuilder all = new StringBuilder().append(database.count("ACT_HI_PROCINST", "1 = 1"));
        for (String table : List.of("ACT_RU_EXECUTION", "ACT_RU_TASK", "ACT_RU_VARIABLE", "ACT_RU_JOB")) {
            all.append(Arrays.toString(database.all("select count(*) as N_, sum(REV_) as R_, max(ID_) as I_ from {"
                    + table + "}").get(0).cells()));
        }
        return all.toString();
    }
}
