package dev.quorate.spring.test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.quorate.client.PositionStore;
import dev.quorate.spring.JdbcStore;
import dev.quorate.spring.QuorateProperties;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/** The store's promises, on each database. */
class StoreTest {
    private JdbcTemplate jdbc;
    private JdbcStore store;

    @Test
    void onH2() throws Exception {
        check("jdbc:h2:mem:store;DB_CLOSE_DELAY=-1");
    }

    @Test
    void onPostgres() throws Exception {
        try (var database = Database.postgres()) {
            check(database.url());
        }
    }

    @Test
    void onMariaDb() throws Exception {
        try (var database = Database.mariadb()) {
            check(database.url());
        }
    }

    @Test
    void aTransactionOfAnotherDataSourceIsRefused() {
        var manager = new DataSourceTransactionManager(new DriverManagerDataSource("jdbc:h2:mem:one"));
        var other = new JdbcStore(new DriverManagerDataSource("jdbc:h2:mem:two"), manager, settings(true, ""));
        assertThatThrownBy(other::prepare).hasMessageContaining("does not manage the data source");
    }

    private static QuorateProperties.Store settings(boolean createsTables, String scope) {
        return new QuorateProperties.Store(createsTables, null, scope);
    }

    private void check(String url) throws Exception {
        var source = new DriverManagerDataSource(url);
        var manager = new DataSourceTransactionManager(source);
        assertThatThrownBy(new JdbcStore(source, manager, settings(false, ""))::prepare).hasMessageContaining(".sql");
        jdbc = new JdbcTemplate(source);
        jdbc.execute("create table books (entry varchar(50))");
        store = new JdbcStore(source, manager, settings(true, ""));
        store.prepare();
        store.prepare();
        aRollbackLeavesNoRecord();
        deliveriesAtOnceActOnce("first", 0);
        deliveriesAtOnceActOnce("after-a-rollback", 1);
        changesOfOneKeyFollowEachOther();
        aPageActsOnce();
        String large = "报销💰".repeat(20_000);
        store.update("large", none -> large);
        assertThat(store.update("large", known -> known)).isEqualTo(large);
        assertThat(new JdbcStore(source, manager, settings(true, "other")).update("large", String::valueOf))
                .isEqualTo("null");
        assertThat(store.removeOlderThan(Duration.ofDays(1))).isZero();
        assertThat(store.removeOlderThan(Duration.ZERO)).isEqualTo(4);
    }

    private void book(String entry) {
        jdbc.update("insert into books values (?)", entry);
    }

    private int booked(String entry) {
        return jdbc.queryForObject("select count(*) from books where entry = ?", Integer.class, entry);
    }

    private void aRollbackLeavesNoRecord() {
        var failure = new IllegalStateException();
        assertThatThrownBy(() -> store.update("failed", none -> {
                    book("failed");
                    throw failure;
                }))
                .isSameAs(failure);
        assertThat(booked("failed")).isZero();
        assertThat(jdbc.queryForList("select * from quorate_answer")).isEmpty();
    }

    private void deliveriesAtOnceActOnce(String key, int failures) throws Exception {
        var runs = new AtomicInteger();
        var answers = together(4, inside -> () -> {
            try {
                return store.update(key, known -> {
                    if (known != null) {
                        return known;
                    }
                    book(key);
                    inside.run();
                    if (runs.incrementAndGet() <= failures) {
                        throw new IllegalStateException();
                    }
                    return "run " + runs;
                });
            } catch (IllegalStateException failed) {
                return null;
            }
        });
        assertThat(answers).filteredOn(it -> it != null).hasSize(4 - failures).containsOnly("run " + (failures + 1));
        assertThat(booked(key)).isOne();
    }

    private void changesOfOneKeyFollowEachOther() throws Exception {
        store.update("phases", none -> "0");
        together(4, inside -> () -> store.update("phases", known -> {
            // Each must see what the one before it has booked, as a cancel must see its try.
            assertThat(booked("phase")).isEqualTo(Integer.parseInt(known));
            book("phase");
            inside.run();
            return String.valueOf(Integer.parseInt(known) + 1);
        }));
        assertThat(store.update("phases", known -> known)).isEqualTo("4");
    }

    private void aPageActsOnce() throws Exception {
        PositionStore positions = store.positions("copy");
        assertThat(together(3, inside -> () -> "" + positions.load(2))).containsOnly("0");
        assertThatThrownBy(() -> positions.advance(2, 0, 5, () -> {
                    book("page");
                    throw new IllegalStateException();
                }))
                .isInstanceOf(IllegalStateException.class);
        assertThat(positions.load(2)).isZero();
        together(3, inside -> () -> {
            positions.advance(2, 0, Long.MAX_VALUE, () -> book("page"));
            return "";
        });
        assertThat(booked("page")).isOne();
        assertThat(positions.load(2)).isEqualTo(Long.MAX_VALUE);
    }

    /** Runs calls side by side. Each gets something to run in its transaction, which waits until all have begun. */
    private static List<String> together(int count, Function<Runnable, Callable<String>> call)
            throws Exception {
        var begun = new AtomicInteger();
        Runnable inside = () -> await().atMost(Duration.ofMinutes(1)).until(() -> begun.get() == count);
        Callable<String> counted = () -> {
            begun.incrementAndGet();
            return call.apply(inside).call();
        };
        var threads = Executors.newFixedThreadPool(count);
        try {
            List<String> results = new ArrayList<>();
            for (Future<String> result : threads.invokeAll(Stream.generate(() -> counted).limit(count).toList())) {
                results.add(result.get());
            }
            return results;
        } finally {
            threads.shutdown();
        }
    }
}
