package dev.quorate.junit;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.sun.net.httpserver.HttpServer;
import dev.quorate.client.Api;
import dev.quorate.client.Feed;
import dev.quorate.client.FeedGapException;
import dev.quorate.client.OutcomeUnknownException;
import dev.quorate.client.PositionStore;
import dev.quorate.client.Quorate;
import dev.quorate.client.RefusedException;
import dev.quorate.client.Worker;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.UnaryOperator;
import java.util.logging.Logger;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Replies that a healthy node can't be made to give at once. */
class BrokenReplyTest {
    private static final String HEAD = "event: head\ndata: {\"size\": 6}\n\n";
    private static final String PIECE = "event: content\ndata: YWJj\n\n";

    private final HttpServer server = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
    private final Quorate quorate;

    BrokenReplyTest() throws IOException {
        server.start();
        quorate = Quorate.builder().addresses("127.0.0.1:" + server.getAddress().getPort())
                .callTimeout(Waiting.PATIENCE).build();
    }

    @AfterEach
    void stop() {
        server.stop(0);
    }

    /** Answers by the query, and announces so many bytes more than it sends. */
    private void answer(String path, int missing, UnaryOperator<String> reply) {
        server.createContext(path, call -> {
            byte[] body = reply.apply(String.valueOf(call.getRequestURI().getQuery())).getBytes(StandardCharsets.UTF_8);
            call.getRequestBody().readAllBytes();
            call.sendResponseHeaders(200, body.length + missing);
            call.getResponseBody().write(body);
            call.getResponseBody().flush();
            call.getResponseBody().close();
        });
    }

    @Test
    void aPageThatIsNotOursLeavesTheOutcomeUnknown() {
        answer("/", 0, query -> "<html>Please sign in</html>");
        assertNotNull(assertThrows(OutcomeUnknownException.class, quorate.startInstance("a")::send).requestId());
    }

    @Test
    void aChangeWithoutAnIdMayHaveTakenTheRightForItsRepeat() {
        Iterator<Integer> statuses = List.of(503, 403).iterator();
        server.createContext("/", call -> {
            int status = statuses.next();
            byte[] body = "{\"type\": \"urn:quorate:refusal\", \"code\": \"NOT_AUTHORIZED\", \"status\": %d}"
                    .formatted(status).getBytes(StandardCharsets.UTF_8);
            call.getRequestBody().readAllBytes();
            call.sendResponseHeaders(status, body.length);
            call.getResponseBody().write(body);
            call.close();
        });
        assertThrows(OutcomeUnknownException.class, quorate.setPassword("mia", "a new password")::send);
    }

    @Test
    void afterAFailureNoRequestWaitsForWork() {
        List<String> asked = new CopyOnWriteArrayList<>();
        answer("/v1/cluster/status", 0, query -> "{\"partitions\": [{\"partition\": 0}]}");
        server.createContext("/", call -> {
            asked.add(call.getRequestURI() + new String(call.getRequestBody().readAllBytes(), StandardCharsets.UTF_8));
            call.sendResponseHeaders(403, -1);
        });
        try (Worker worker = quorate.worker("pay").start(job -> null); Feed feed = quorate.feed().start(fact -> { })) {
            Waiting.until(() -> worker.failure().isPresent() && feed.failure().isPresent());
            Waiting.until(() -> Stream.of("wait_ms=0", "\"wait_ms\":0").allMatch(asked.toString()::contains));
        }
    }

    @Test
    void halfAFileReplacesNothing(@TempDir Path folder) throws IOException {
        answer("/", 100, query -> "half");
        Path target = Files.writeString(folder.resolve("file"), "old");
        Quorate hurried = quorate.withCallTimeout(Duration.ofSeconds(2));
        assertThrows(RuntimeException.class, () -> hurried.getFile("digest").saveTo(target));
        assertEquals("old", Files.readString(target));
        assertArrayEquals(new String[] {"file"}, folder.toFile().list());
    }

    private static String late(int status, String code) {
        return HEAD + PIECE + "event: problem\ndata: {\"status\": %d, \"code\": \"%s\"}\n\n".formatted(status, code);
    }

    @Test
    @Timeout(120)
    void anExportLeavesANodeThatHangs() throws IOException {
        answer("/", 0, query -> HEAD + PIECE + PIECE);
        try (ServerSocket frozen = new ServerSocket(0, 50, InetAddress.getByName("127.0.0.1"))) {
            Quorate both = Quorate.builder().attemptTimeout(Duration.ofMillis(500)).callTimeout(Waiting.PATIENCE)
                    .addresses("127.0.0.1:" + frozen.getLocalPort(), "127.0.0.1:" + server.getAddress().getPort())
                    .build();
            assertEquals("abcabc", new String(both.exportInstances("p").bytes(), StandardCharsets.UTF_8));
        }
    }

    @Test
    void anExportIsWholeOrRefused(@TempDir Path folder) throws IOException {
        Iterator<String> replies = List.of(HEAD + PIECE, late(503, "NODE_NOT_READY"), HEAD + PIECE + PIECE,
                late(403, "NOT_AUTHORIZED")).iterator();
        answer("/", 0, query -> replies.next());
        Path target = folder.resolve("file");
        quorate.exportInstances("p").saveTo(target);
        assertThrows(RefusedException.class, () -> quorate.exportInstances("p").saveTo(target));
        assertEquals("abcabc", Files.readString(target));
        assertArrayEquals(new String[] {"file"}, folder.toFile().list());
    }

    @Test
    void changesOutlastAnOutage() {
        AtomicInteger calls = new AtomicInteger();
        server.createContext("/", call -> {
            boolean isAway = calls.incrementAndGet() == 2;
            call.getResponseHeaders().add("Retry-After", "9000");
            call.sendResponseHeaders(isAway ? 503 : 200, 0);
            call.getResponseBody().write("data: {}\n\n".getBytes(StandardCharsets.UTF_8));
            call.close();
        });
        try (Stream<Api.Changes> changes = quorate.watchChanges().stream()) {
            assertEquals(2, changes.limit(2).toList().size());
        }
    }

    @Test
    void aReaderOfAnEmptyPartitionHearsOfWhatCameAndWent() {
        Iterator<Integer> ends = List.of(0, 50, 50, 50).iterator();
        answer("/v1/cluster/status", 0, query -> "{\"partitions\": [{\"partition\": 0}]}");
        answer("/v1/feed", 0, query -> "{\"next_after\": %1$d, \"removed_until\": %1$d}".formatted(ends.next()));
        Feed.Builder feed = quorate.feed();
        feed.drain(fact -> { });
        assertThrows(FeedGapException.class, () -> feed.drain(fact -> { }));
        List<Throwable> logged = new CopyOnWriteArrayList<>();
        Logger log = Logger.getLogger("dev.quorate");
        log.setFilter(it -> !(it.getThrown() instanceof FeedGapException gap && logged.add(gap)));
        try {
            feed.skipGaps().drain(fact -> { });
            feed.drain(fact -> { });
        } finally {
            log.setFilter(null);
        }
        assertEquals(1, logged.size());
    }

    @Test
    void aReaderThatFollowsReadsAnAddedPartitionFromItsBeginning() {
        AtomicInteger looks = new AtomicInteger();
        answer("/v1/cluster/status", 0, query -> "{\"partitions\": [{\"partition\": 0}%s]}"
                .formatted(looks.getAndIncrement() == 0 ? "" : ", {\"partition\": 1}"));
        answer("/v1/feed", 0, query -> query.contains("partition=1") && query.contains("after=0")
                ? "{\"next_after\": 5, \"entries\": [{}]}" : "{}");
        AtomicInteger facts = new AtomicInteger();
        try (Feed feed = quorate.feed().start(fact -> facts.incrementAndGet())) {
            Waiting.until(() -> facts.get() == 1 && feed.failure().isEmpty());
        }
    }

    @Test
    void changesGoOnAfterTheLastCursor() {
        answer("/", 0, query -> {
            String cursor = query.equals("cursor=a") ? "b" : "a";
            return ": alive\n\nid: %1$s\ndata: {\"cursor\": \"%1$s\"}\n\ndata: {\"cur".formatted(cursor);
        });
        try (Stream<Api.Changes> changes = quorate.watchChanges().stream()) {
            assertEquals(List.of("a", "b"), changes.limit(2).map(Api.Changes::cursor).toList());
        }
    }

    @Test
    void aReaderStopsWhereFactsWereRemoved() {
        answer("/v1/cluster/status", 0, query -> "{\"partitions\": [{\"partition\": 0}]}");
        answer("/v1/feed", 0, query -> "{\"next_after\": 9007199254740993, \"removed_until\": 50, \"entries\": [{}]}");
        assertEquals(1, quorate.feed().drain(fact -> { }), "a new reader has missed nothing");
        PositionStore positions = PositionStore.inMemory();
        positions.save(0, 10);
        Feed.Builder feed = quorate.feed().positions(positions);
        assertThrows(FeedGapException.class, () -> feed.drain(fact -> { }));
        assertEquals(10, positions.load(0));
        feed.skipGaps().drain(fact -> { });
        assertEquals(9007199254740993L, positions.load(0));
    }
}
