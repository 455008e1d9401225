package dev.quorate.mover;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;

/** Loads the rows of many families with a few queries for each table, within a budget of memory. */
final class Batch {
    static final List<String> JOB_TABLES = List.of("ACT_RU_JOB", "ACT_RU_TIMER_JOB", "ACT_RU_SUSPENDED_JOB",
            "ACT_RU_DEADLETTER_JOB", "ACT_RU_EXTERNAL_JOB");
    static final long BATCH_BYTES_MAX = Math.min(128 << 20, Runtime.getRuntime().maxMemory() / 4);
    private static final int OBJECT_BYTES = 48;
    private static final List<String> VARIABLE_TABLES = List.of("ACT_RU_VARIABLE", "ACT_HI_VARINST", "ACT_HI_DETAIL");

    /** The rows are over the budget. The caller tries fewer families. */
    static final class Overflow extends RuntimeException {
        private static final long serialVersionUID = 1;
    }

    private final Database database;
    private final Map<String, Records> instances = new HashMap<>();
    private final Map<String, byte[]> bytes = new HashMap<>();
    private long weight;

    private Batch(Database database) {
        this.database = database;
    }

    static List<Records> load(Database database, Engine engine, List<String> roots) throws SQLException {
        Batch batch = new Batch(database);
        batch.families(roots);
        batch.contents(engine);
        batch.byteArrays();
        return roots.stream().map(batch.instances::get).toList();
    }

    private void families(List<String> roots) throws SQLException {
        roots.forEach(id -> instances.put(id, new Records(id, bytes)));
        for (Map<String, Records> level = new HashMap<>(instances); !level.isEmpty();) {
            fill("ACT_HI_PROCINST", "ID_", level);
            fill("ACT_RU_EXECUTION", "PROC_INST_ID_", level);
            Map<String, Records> next = new HashMap<>();
            adopt("ACT_HI_PROCINST", "SUPER_PROCESS_INSTANCE_ID_", level, next);
            adopt("ACT_RU_EXECUTION", "SUPER_EXEC_", byRows(level, "ACT_RU_EXECUTION"), next);
            level = next;
        }
    }

    private void adopt(String table, String column, Map<String, Records> callers, Map<String, Records> next)
            throws SQLException {
        find(table, column, callers.keySet(), row -> {
            Records called = new Records(row.id(), bytes);
            if (instances.putIfAbsent(called.id, called) == null) {
                callers.get(row.text(column)).called.add(called);
                next.put(called.id, called);
            }
        });
    }

    private void contents(Engine engine) throws SQLException {
        Map<String, Records> running = new HashMap<>(instances);
        running.values().removeIf(it -> !it.isRunning());
        for (String table : List.of("ACT_RU_TASK", "ACT_RU_VARIABLE", "ACT_RU_EVENT_SUBSCR", "ACT_RU_ACTINST",
                "ACT_RU_EXT_TASK", "ACT_RU_INCIDENT")) {
            fill(table, "PROC_INST_ID_", running);
        }
        for (String table : JOB_TABLES) {
            fill(table, "PROCESS_INSTANCE_ID_", running);
        }
        for (String table : List.of("ACT_HI_ACTINST", "ACT_HI_TASKINST", "ACT_HI_VARINST", "ACT_HI_DETAIL",
                "ACT_HI_COMMENT", "ACT_HI_ATTACHMENT")) {
            fill(table, "PROC_INST_ID_", instances);
        }
        if (engine == Engine.CAMUNDA) {
            fill("ACT_HI_OP_LOG", "PROC_INST_ID_", instances);
        }
        Map<String, Records> tasks = byRows(running, "ACT_RU_TASK");
        fill("ACT_RU_IDENTITYLINK", "TASK_ID_", tasks);
        tasks.putAll(byRows(instances, "ACT_HI_TASKINST"));
        // An application may give a comment only its task.
        for (String table : List.of("ACT_HI_IDENTITYLINK", "ACT_HI_COMMENT", "ACT_HI_ATTACHMENT")) {
            fill(table, "TASK_ID_", tasks);
        }
    }

    private void byteArrays() throws SQLException {
        Set<String> wanted = new HashSet<>();
        for (Records records : instances.values()) {
            List<Row> rows = new ArrayList<>();
            VARIABLE_TABLES.forEach(table -> rows.addAll(records.rows(table)));
            rows.stream().filter(row -> row.text("BYTEARRAY_ID_") != null && !Values.type(row).equals("file"))
                    .forEach(row -> wanted.add(row.text("BYTEARRAY_ID_")));
        }
        find("ACT_GE_BYTEARRAY", "ID_", wanted,
                row -> bytes.put(row.id(), row.bytes("BYTES_") == null ? new byte[0] : row.bytes("BYTES_")));
    }

    private void fill(String table, String column, Map<String, Records> owners) throws SQLException {
        find(table, column, owners.keySet(), row -> owners.get(row.text(column)).add(table, row));
    }

    private void find(String table, String column, Set<String> keys, Consumer<Row> reader) throws SQLException {
        database.find(table, column, keys, row -> {
            for (Object cell : row.cells()) {
                weight += cell == null ? Integer.BYTES : OBJECT_BYTES + (cell instanceof byte[] all ? all.length
                        : cell instanceof String text ? 2L * text.length() : 0);
            }
            if (weight > BATCH_BYTES_MAX) {
                throw new Overflow();
            }
            // MySQL also finds keys in another letter case.
            if (keys.contains(row.text(column))) {
                reader.accept(row);
            }
        });
    }

    private static Map<String, Records> byRows(Map<String, Records> instances, String table) {
        Map<String, Records> owners = new HashMap<>();
        instances.values().forEach(records -> records.rows(table).forEach(row -> owners.put(row.id(), records)));
        return owners;
    }
}
