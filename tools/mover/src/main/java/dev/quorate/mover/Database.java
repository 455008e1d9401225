package dev.quorate.mover;

import java.io.IOException;
import java.io.InputStream;
import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.ResultSetMetaData;
import java.sql.SQLException;
import java.sql.Timestamp;
import java.sql.Types;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.h2.mvstore.MVMap;

/** Finds the engine's tables and reads their rows. It sends nothing but SELECT. */
final class Database {
    /** Of a longer value, one byte more than this is read. */
    static final int BLOB_BYTES_MAX = 8 << 20;
    /** Oracle allows no longer list in a query. */
    private static final int KEYS_MAX = 1000;
    /** H2 compares each row that it finds with the whole list again. */
    private static final int KEYS_IN_H2_MAX = 50;
    private static final int FETCH_ROWS = 1000;
    private static final int FETCH_BLOBS = 16;
    private static final String MARK = "ACT_RU_EXECUTION";
    private static final Pattern TABLE = Pattern.compile("\\{(\\w+)}");

    private record Table(String catalog, String schema, String name) {
        String home() {
            return Objects.toString(schema != null ? schema : catalog, "");
        }
    }

    private final Connection connection;
    private final Scratch scratch;
    private final DatabaseMetaData about;
    private final Map<String, Table> tables = new HashMap<>();
    private final Map<String, Set<String>> columns = new HashMap<>();
    private final Map<String, Set<String>> indexed = new HashMap<>();

    Database(Connection connection, Scratch scratch, Options options) throws SQLException {
        this.connection = connection;
        this.scratch = scratch;
        about = connection.getMetaData();
        // The engines' own setting for a prefix may hold the schema, as in `flow.`.
        int dot = options.tablePrefix.lastIndexOf('.');
        String prefix = upper(options.tablePrefix.substring(dot + 1));
        String home = dot >= 0 ? options.tablePrefix.substring(0, dot) : options.schema;
        if (home == null) {
            home = connection.getSchema() != null ? connection.getSchema() : connection.getCatalog();
        }
        Set<String> elsewhere = new TreeSet<>();
        try (ResultSet all = about.getTables(null, null, "%", null)) {
            while (all.next()) {
                Table table = new Table(all.getString(1), all.getString(2), all.getString(3));
                String name = upper(table.name);
                if (table.home().equalsIgnoreCase(home) && name.startsWith(prefix)
                        && (table.home().equals(home) || !has(name.substring(prefix.length())))) {
                    tables.put(name.substring(prefix.length()), table);
                }
                if (name.endsWith(MARK)) {
                    String before = table.name.substring(0, name.length() - MARK.length());
                    elsewhere.add("--schema " + table.home() + (before.isEmpty() ? "" : " --table-prefix " + before));
                }
            }
        }
        if (!has(MARK)) {
            throw new Mistake("there is no table " + prefix + MARK + " in " + home + "; " + (elsewhere.isEmpty()
                    ? "check --url, and that the user may read the tables" : "try " + String.join(" or ", elsewhere)));
        }
    }

    boolean has(String table) {
        return tables.containsKey(table);
    }

    boolean has(String table, String column) throws SQLException {
        if (has(table) && !columns.containsKey(table)) {
            try (PreparedStatement query = prepare("select * from {" + table + "} where 1 = 0");
                    ResultSet none = query.executeQuery()) {
                columns.put(table, names(none.getMetaData()).keySet());
            }
        }
        return has(table) && columns.get(table).contains(column);
    }

    /** Streams the rows of a query, in which tables stand in braces. The reader must not send another query. */
    void each(String sql, List<String> arguments, Consumer<Row> reader) throws SQLException {
        try (PreparedStatement query = prepare(sql)) {
            // MySQL's own driver streams only if it is given this number.
            query.setFetchSize(about.getDriverName().startsWith("MySQL") ? Integer.MIN_VALUE
                    : sql.contains("BYTEARRAY}") ? FETCH_BLOBS : FETCH_ROWS);
            for (int at = 0; at < arguments.size(); at++) {
                query.setString(at + 1, arguments.get(at));
            }
            try (ResultSet rows = query.executeQuery()) {
                ResultSetMetaData shape = rows.getMetaData();
                Map<String, Integer> names = names(shape);
                int[] types = new int[shape.getColumnCount()];
                for (int at = 0; at < types.length; at++) {
                    types[at] = shape.getColumnType(at + 1);
                }
                while (rows.next()) {
                    Object[] cells = new Object[types.length];
                    for (int at = 0; at < cells.length; at++) {
                        cells[at] = cell(rows, at + 1, types[at]);
                    }
                    reader.accept(new Row(names, cells));
                }
            }
        }
    }

    List<Row> all(String sql, String... arguments) throws SQLException {
        List<Row> rows = new ArrayList<>();
        each(sql, List.of(arguments), rows::add);
        return rows;
    }

    /** The number of rows of a table that meet a condition; 0 if the table is missing. */
    long count(String table, String condition) throws SQLException {
        return has(table) ? all("select count(*) as N_ from {" + table + "} where " + condition).get(0).number("N_")
                : 0;
    }

    /** Streams the rows that have one of these keys in a column; none if the table or the column is missing. */
    void find(String table, String column, Collection<String> keys, Consumer<Row> reader) throws SQLException {
        if (keys.isEmpty() || !has(table, column)) {
            return;
        }
        if (!column.equals("ID_") && !isIndexed(table, column)) {
            MVMap<String, String> index = ownIndex(table, column);
            find(table, "ID_", keys.stream().flatMap(key -> Scratch.find(index, key).stream()).toList(), reader);
            return;
        }
        List<String> all = List.copyOf(keys);
        int most = about.getDatabaseProductName().equals("H2") ? KEYS_IN_H2_MAX : KEYS_MAX;
        for (int from = 0; from < all.size(); from += most) {
            List<String> part = all.subList(from, Math.min(all.size(), from + most));
            String marks = String.join(",", Collections.nCopies(part.size(), "?"));
            each("select * from {" + table + "} where " + column + " in (" + marks + ")", part, reader);
        }
    }

    /** Ends the snapshot, so that the next query sees what has happened since. */
    void lookAgain() throws SQLException {
        connection.rollback();
    }

    /** Without an index, each batch would read the whole table. So it is read once, into an index of our own. */
    private MVMap<String, String> ownIndex(String table, String column) throws SQLException {
        boolean isMade = scratch.has(table + column);
        MVMap<String, String> index = scratch.list(table + column);
        if (!isMade) {
            each("select ID_, " + column + " from {" + table + "} where " + column + " is not null", List.of(),
                    row -> Scratch.add(index, row.text(column), row.id()));
        }
        return index;
    }

    private boolean isIndexed(String name, String column) throws SQLException {
        if (!indexed.containsKey(name)) {
            Table table = tables.get(name);
            Set<String> first = new HashSet<>();
            try (ResultSet parts = about.getIndexInfo(table.catalog, table.schema, table.name, false, true)) {
                while (parts.next()) {
                    if (parts.getInt("ORDINAL_POSITION") == 1 && parts.getString("COLUMN_NAME") != null) {
                        first.add(upper(parts.getString("COLUMN_NAME")));
                    }
                }
            }
            indexed.put(name, first);
        }
        return indexed.get(name).contains(column) || !has(name, "ID_");
    }

    private PreparedStatement prepare(String sql) throws SQLException {
        String quote = about.getIdentifierQuoteString().strip();
        return connection.prepareStatement(TABLE.matcher(sql).replaceAll(found -> {
            Table table = tables.get(found.group(1));
            String name = quote + table.name.replace(quote, quote + quote) + quote;
            return Matcher.quoteReplacement(quote + table.home().replace(quote, quote + quote) + quote + "." + name);
        }));
    }

    private static Map<String, Integer> names(ResultSetMetaData shape) throws SQLException {
        Map<String, Integer> names = new HashMap<>();
        for (int at = 0; at < shape.getColumnCount(); at++) {
            names.put(upper(shape.getColumnLabel(at + 1)), at);
        }
        return names;
    }

    private static Object cell(ResultSet rows, int at, int type) throws SQLException {
        switch (type) {
            case Types.TIMESTAMP, Types.TIMESTAMP_WITH_TIMEZONE, Types.DATE:
                Timestamp time = rows.getTimestamp(at);
                return time == null ? null : time.toInstant();
            case Types.BLOB, Types.BINARY, Types.VARBINARY, Types.LONGVARBINARY:
                try (InputStream bytes = rows.getBinaryStream(at)) {
                    return bytes == null ? null : bytes.readNBytes(BLOB_BYTES_MAX + 1);
                } catch (IOException failure) {
                    throw new SQLException(failure);
                }
            case Types.CLOB, Types.NCLOB:
                return rows.getString(at);
            default:
                return rows.getObject(at);
        }
    }

    private static String upper(String name) {
        return name.toUpperCase(Locale.ROOT);
    }
}
