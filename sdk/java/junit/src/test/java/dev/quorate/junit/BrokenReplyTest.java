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
import dev.quorate.client.Worker;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Replies that a healthy node can't be made to give at once. */
class BrokenReplyTest {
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
