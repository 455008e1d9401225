package moving;

import java.io.Closeable;
import java.io.File;
import java.io.IOException;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Types;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;

/** An empty database for an old engine. Another program reaches it by {@code outsideUrl}. */
record Database(String driver, String url, Connection connection, Closeable server, String outsideUrl)
        implements Closeable {
    static final String USER = "sa";

    /** Activiti 6 needs the mode {@code LEGACY}. */
    static Database h2(String mode) throws SQLException {
        System.setProperty("h2.bindAddress", "127.0.0.1");
        String name = "mem:" + UUID.randomUUID() + ";MODE=" + mode;
        Connection connection = DriverManager.getConnection("jdbc:h2:" + name, USER, "");
        org.h2.tools.Server server = org.h2.tools.Server.createTcpServer("-tcpPort", "0", "-tcpDaemon").start();
        return new Database("org.h2.Driver", "jdbc:h2:" + name, connection, server::stop,
                "jdbc:h2:tcp://127.0.0.1:" + server.getPort() + "/" + name);
    }

    static Database h2File(String path) throws SQLException {
        String url = "jdbc:h2:" + path;
        return new Database("org.h2.Driver", url, DriverManager.getConnection(url, USER, ""), () -> { }, url);
    }

    static Database postgres() throws Exception {
        File[] versions = new File("/usr/lib/postgresql").listFiles(it -> new File(it, "bin/initdb").exists());
        Tests.need(versions != null && versions.length > 0, "PostgreSQL");
        Server server = new Server("""
                %1$s/bin/initdb --no-sync -A trust -U sa -E UTF8 --locale=C data >/dev/null || exit 1
                %1$s/bin/postgres -D data -h 127.0.0.1 -p $port -k '' -F""".formatted(versions[0]), "QUIT", true);
        return of(server, "org.postgresql.Driver", "jdbc:postgresql://127.0.0.1:" + server.port() + "/postgres");
    }

    static Database mariadb() throws Exception {
        Tests.need(new File("/usr/sbin/mariadbd").exists(), "MariaDB");
        Server server = new Server("""
                mkdir test
                /usr/sbin/mariadbd --no-defaults --datadir="$folder" --socket="$folder/socket" --skip-grant-tables \
                --innodb-log-file-size=8M --innodb-flush-method=nosync --character-set-server=utf8mb4 \
                --bind-address=127.0.0.1 --port=$port""", "KILL", true);
        return of(server, "org.mariadb.jdbc.Driver",
                "jdbc:mariadb://127.0.0.1:" + server.port() + "/test?sslMode=disable");
    }

    private static Database of(Server server, String driver, String url) throws Exception {
        return new Database(driver, url, server.await(() -> DriverManager.getConnection(url, USER, "")),
                server::close, url);
    }

    /** The rows of a query as texts. Bytes are given as their hash. */
    List<List<String>> rows(String query, String... parameters) {
        try (PreparedStatement statement = connection.prepareStatement(query)) {
            for (int at = 0; at < parameters.length; at++) {
                statement.setString(at + 1, parameters[at]);
            }
            ResultSet found = statement.executeQuery();
            List<List<String>> rows = new ArrayList<>();
            while (found.next()) {
                List<String> row = new ArrayList<>();
                for (int column = 1; column <= found.getMetaData().getColumnCount(); column++) {
                    boolean isBytes = List.of(Types.BLOB, Types.BINARY, Types.VARBINARY, Types.LONGVARBINARY)
                            .contains(found.getMetaData().getColumnType(column));
                    row.add(isBytes ? "#" + Arrays.hashCode(found.getBytes(column)) : found.getString(column));
                }
                rows.add(row);
            }
            return rows;
        } catch (SQLException error) {
            throw new IllegalStateException(query, error);
        }
    }

    /** A hash of the rows of each table. */
    Map<String, Integer> contents() throws SQLException {
        Map<String, Integer> tables = new TreeMap<>();
        try (ResultSet found = connection.getMetaData().getTables(connection.getCatalog(), connection.getSchema(), "%",
                new String[] {"TABLE"})) {
            while (found.next()) {
                String table = found.getString("TABLE_NAME");
                tables.put(table, rows("select * from " + table).stream().mapToInt(List::hashCode).sum());
            }
        }
        return tables;
    }

    @Override
    public void close() throws IOException {
        try (server) {
            connection.close();
        } catch (SQLException error) {
            throw new IOException(error);
        }
    }
}
