package dev.quorate.mover;

import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.Driver;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Properties;
import java.util.ServiceLoader;

/** Opens the one connection: it can't write, and all its queries see the same moment. */
final class Connections {
    private static final int SNAPSHOT_OF_H2 = 6;
    private static final int SNAPSHOT_OF_SQL_SERVER = 4096;

    private Connections() {
    }

    static Connection open(Options options) throws SQLException, IOException {
        Properties login = new Properties();
        String password = options.password();
        if (options.user != null) {
            login.setProperty("user", options.user);
        }
        if (password != null) {
            login.setProperty("password", password);
        }
        Connection connection = driver(options).connect(guarded(options.url), login);
        try {
            connection.setReadOnly(true);
            connection.setTransactionIsolation(switch (connection.getMetaData().getDatabaseProductName()) {
                case "H2" -> connection.getMetaData().supportsTransactionIsolationLevel(SNAPSHOT_OF_H2)
                        ? SNAPSHOT_OF_H2 : Connection.TRANSACTION_SERIALIZABLE;
                case "Microsoft SQL Server" -> SNAPSHOT_OF_SQL_SERVER;
                case "Oracle" -> Connection.TRANSACTION_SERIALIZABLE;
                default -> Connection.TRANSACTION_REPEATABLE_READ;
            });
            connection.setAutoCommit(false);
            return connection;
        } catch (SQLException failure) {
            connection.close();
            throw failure;
        }
    }

    /** H2 would create a database that is missing, and write to the file of one that exists. */
    private static String guarded(String url) {
        String upper = url.toUpperCase(Locale.ROOT);
        if (!upper.startsWith("JDBC:H2:")) {
            return url;
        }
        boolean isShared = upper.matches("JDBC:H2:(MEM|TCP|SSL):.*|.*;AUTO_SERVER=TRUE.*");
        return url.replaceAll(";+$", "") + (upper.contains(";IFEXISTS=") ? "" : ";IFEXISTS=TRUE")
                + (isShared || upper.contains(";ACCESS_MODE_DATA=") ? "" : ";ACCESS_MODE_DATA=r");
    }

    /** A driver of the flag wins over one that is built in, since H2's files need the version that wrote them. */
    private static Driver driver(Options options) throws SQLException, IOException {
        List<URL> jars = new ArrayList<>();
        for (Path jar : options.drivers) {
            jars.add(jar.toUri().toURL());
        }
        ClassLoader given = new URLClassLoader(jars.toArray(URL[]::new), ClassLoader.getPlatformClassLoader());
        for (ClassLoader loader : List.of(given, Connections.class.getClassLoader())) {
            for (Driver driver : ServiceLoader.load(Driver.class, loader)) {
                if (driver.acceptsURL(options.url)) {
                    return driver;
                }
            }
        }
        throw new Mistake("no driver takes this --url; it must begin like jdbc:postgresql: or jdbc:h2:, "
                + "or --driver must name the jar of its driver");
    }
}
