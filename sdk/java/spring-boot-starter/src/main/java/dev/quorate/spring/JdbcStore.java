package dev.quorate.spring;

import dev.quorate.client.HandlerStore;
import dev.quorate.client.PositionStore;
import java.sql.Connection;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import javax.sql.DataSource;
import org.springframework.core.io.ClassPathResource;
import org.springframework.dao.DataAccessException;
import org.springframework.dao.DuplicateKeyException;
import org.springframework.jdbc.core.ConnectionCallback;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.init.ResourceDatabasePopulator;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.support.TransactionTemplate;

/**
 * Keeps answers and positions of the feed in the application's database, in the same transaction as its bookings.
 *
 * <p>The starter makes one from the primary data source. Define a bean of this class to choose another.
 */
public final class JdbcStore implements Store {
    /** Whoever loses the race for a new key needs a second attempt; deadlocks of MySQL and waits of H2 need more. */
    private static final int LOCK_ATTEMPTS_MAX = 8;

    private static final int SCOPE_CHARS_MAX = 50;

    private final JdbcTemplate jdbc;
    private final TransactionTemplate transactions;
    private final QuorateProperties.Store settings;

    /** A store whose transaction manager must be the one that the application uses for this data source. */
    public JdbcStore(DataSource source, PlatformTransactionManager manager, QuorateProperties.Store settings) {
        if (settings.scope().length() > SCOPE_CHARS_MAX) {
            throw new SetupException("quorate.store.scope is too long.", "Use " + SCOPE_CHARS_MAX + " characters.");
        }
        if (settings.keep() != null && (settings.keep().isNegative() || settings.keep().isZero())) {
            throw new SetupException("quorate.store.keep would keep no answer.", "Leave it out to keep them for ever.");
        }
        this.jdbc = new JdbcTemplate(source);
        this.transactions = new TransactionTemplate(manager);
        this.transactions.setPropagationBehavior(TransactionDefinition.PROPAGATION_REQUIRES_NEW);
        this.settings = settings;
    }

    @Override
    public void prepare() {
        if (transaction(() -> jdbc.execute((ConnectionCallback<Boolean>) Connection::getAutoCommit))) {
            throw new SetupException(
                    "The transaction manager does not manage the data source, so a booking could be made twice.",
                    "Define a JdbcStore bean with a data source and its transaction manager.");
        }
        DataAccessException failure = probe();
        if (failure == null) {
            return;
        }
        String product = jdbc.execute((ConnectionCallback<String>) it -> it.getMetaData().getDatabaseProductName());
        String file = "dev/quorate/spring/tables" + (product.matches("MySQL|MariaDB") ? "-mysql.sql" : ".sql");
        if (settings.createTables()) {
            try {
                var script = new ClassPathResource(file, JdbcStore.class.getClassLoader());
                new ResourceDatabasePopulator(script).execute(jdbc.getDataSource());
                return;
            } catch (DataAccessException error) {
                // Another copy of the application may have created them at the same time.
                failure = probe() == null ? null : error;
            }
        }
        if (failure != null) {
            throw new SetupException(
                    "The tables quorate_answer and quorate_position are missing: " + failure.getMostSpecificCause(),
                    "Create them with " + file + " from the starter's jar.",
                    failure);
        }
    }

    private DataAccessException probe() {
        try {
            jdbc.execute("select answer_key from quorate_answer where 1 = 0");
            jdbc.execute("select reader from quorate_position where 1 = 0");
            return null;
        } catch (DataAccessException error) {
            return error;
        }
    }

    /** As {@link HandlerStore#update}. The row's lock makes a second call with the key wait for the first. */
    @Override
    public String update(String key, UnaryOperator<String> work) {
        var isLocked = new AtomicBoolean();
        for (int attempt = 1; ; attempt++) {
            // Outside the transaction, or MySQL would show the work a snapshot from before the wait for the lock.
            boolean exists = !select(key, "").isEmpty();
            try {
                return transaction(() -> {
                    List<String> rows = exists ? select(key, " for update") : List.of();
                    if (rows.isEmpty()) {
                        insert(key);
                    }
                    String stored = rows.isEmpty() ? null : rows.get(0);
                    isLocked.set(true);
                    return write(key, stored, work.apply(stored));
                });
            } catch (DataAccessException error) {
                if (isLocked.get() || attempt == LOCK_ATTEMPTS_MAX) {
                    throw error;
                }
            }
        }
    }

    private List<String> select(String key, String lock) {
        String sql = "select answer from quorate_answer where store_scope = ? and answer_key = ?";
        return jdbc.queryForList(sql + lock, String.class, settings.scope(), key);
    }

    private void insert(String key) {
        String sql = "insert into quorate_answer (store_scope, answer_key, answer, changed_at_ms) values (?, ?, '', 0)";
        jdbc.update(sql, settings.scope(), key);
    }

    private String write(String key, String stored, String answer) {
        if (!answer.equals(stored)) {
            String sql = "update quorate_answer set answer = ?, changed_at_ms = ?"
                    + " where store_scope = ? and answer_key = ?";
            jdbc.update(sql, answer, System.currentTimeMillis(), settings.scope(), key);
        }
        return answer;
    }

    @Override
    public int removeOlderThan(Duration age) {
        String sql = "delete from quorate_answer where store_scope = ? and changed_at_ms <= ?";
        return transaction(() -> jdbc.update(sql, settings.scope(), System.currentTimeMillis() - age.toMillis()));
    }

    @Override
    public PositionStore positions(String reader) {
        return new Positions(reader);
    }

    private <T> T transaction(Supplier<T> work) {
        return transactions.execute(status -> work.get());
    }

    private final class Positions implements PositionStore {
        private static final String ROW = " where store_scope = ? and reader = ? and feed_partition = ?";
        private static final String MOVE = "update quorate_position set read_until = ?" + ROW;

        private final String reader;

        Positions(String reader) {
            this.reader = reader;
        }

        @Override
        public long load(int partition) {
            Object[] row = {settings.scope(), reader, partition};
            String select = "select read_until from quorate_position" + ROW;
            List<Long> found = jdbc.queryForList(select, Long.class, row);
            if (!found.isEmpty()) {
                return found.get(0);
            }
            try {
                String sql = "insert into quorate_position (store_scope, reader, feed_partition, read_until)";
                transaction(() -> jdbc.update(sql + " values (?, ?, ?, 0)", row));
                return 0;
            } catch (DuplicateKeyException raced) {
                return jdbc.queryForObject(select, Long.class, row);
            }
        }

        @Override
        public void save(int partition, long position) {
            load(partition);
            transaction(() -> jdbc.update(MOVE, position, settings.scope(), reader, partition));
        }

        @Override
        public void advance(int partition, long from, long to, Runnable work) {
            transactions.executeWithoutResult(status -> {
                // If no row fits, another copy of the application has had this page.
                if (jdbc.update(MOVE + " and read_until = ?", to, settings.scope(), reader, partition, from) == 1) {
                    work.run();
                }
            });
        }
    }
}
