package dev.quorate.junit;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;

/** Stands before a server under the path /engine, and spoils the replies that a test names. */
final class Proxy implements AutoCloseable {
    /** For each of the next requests, which the server carries out: a status to answer instead, or 0 to hang up. */
    final Queue<Integer> faults = new ConcurrentLinkedQueue<>();
    final List<String> bodies = new CopyOnWriteArrayList<>();
    volatile boolean losesAll;

    private final HttpServer server = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
    private final HttpClient http = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

    Proxy(String target) throws IOException {
        server.createContext("/engine/", call -> {
            try (call) {
                forward(call, target);
            } catch (InterruptedException interrupted) {
                throw new InterruptedIOException();
            }
        });
        server.start();
    }

    String address() {
        return "http://127.0.0.1:" + server.getAddress().getPort() + "/engine/";
    }

    private void forward(HttpExchange call, String target) throws IOException, InterruptedException {
        String body = new String(call.getRequestBody().readAllBytes(), StandardCharsets.UTF_8);
        bodies.add(body);
        URI uri = URI.create(target + call.getRequestURI().toString().substring("/engine".length()));
        HttpResponse<byte[]> reply = http.send(HttpRequest.newBuilder(uri).header("Content-Type", "application/json")
                .method(call.getRequestMethod(), HttpRequest.BodyPublishers.ofString(body)).build(),
                HttpResponse.BodyHandlers.ofByteArray());
        Integer fault = losesAll ? Integer.valueOf(0) : faults.poll();
        if (fault == null) {
            call.sendResponseHeaders(reply.statusCode(), reply.body().length);
            call.getResponseBody().write(reply.body());
        } else if (fault != 0) {
            call.sendResponseHeaders(fault, -1);
        }
    }

    @Override
    public void close() {
        server.stop(0);
    }
}
