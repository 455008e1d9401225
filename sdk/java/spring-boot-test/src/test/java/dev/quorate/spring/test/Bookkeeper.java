package dev.quorate.spring.test;

import dev.quorate.spring.EventHandler;
import dev.quorate.spring.JobWorker;
import java.io.IOException;
import java.io.OutputStream;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** The application that {@link KillTest} kills. It has Spring Security's defaults, and hangs where it is told to. */
@EnableAutoConfiguration
class Bookkeeper {
    private final JdbcTemplate jdbc;
    private final String hangs;

    Bookkeeper(JdbcTemplate jdbc, @Value("${hangs}") String hangs) {
        this.jdbc = jdbc;
        this.hangs = hangs;
    }

    public static void main(String[] arguments) throws IOException {
        SpringApplication.run(Bookkeeper.class, arguments);
        // The input closes when the test's process ends.
        System.in.transferTo(OutputStream.nullOutputStream());
        Runtime.getRuntime().halt(1);
    }

    @EventHandler(value = "service.call", result = "receipt")
    String call() {
        return book("handler");
    }

    @JobWorker(value = "book", result = "receipt", once = true)
    String job() {
        return book("worker");
    }

    private String book(String who) {
        String receipt = UUID.randomUUID().toString();
        jdbc.update("insert into books values (?, ?)", who, receipt);
        TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
            @Override
            public void beforeCommit(boolean readOnly) {
                hang(who, "before-commit");
            }

            @Override
            public void afterCommit() {
                hang(who, "after-commit");
            }
        });
        return receipt;
    }

    private void hang(String who, String place) {
        if (place.equals(hangs)) {
            System.out.println(who + " hangs " + place);
            new CompletableFuture<Void>().join();
        }
    }
}
