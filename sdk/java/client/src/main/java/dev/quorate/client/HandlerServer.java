package dev.quorate.client;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;

/** Serves a {@link HandlerKit} at every path with the web server of the JDK, for a program that has no other. */
public final class HandlerServer implements AutoCloseable {
    private static final int THREADS_MAX = 32;
    private static final int GRACE_SECONDS = 30;

    private final HttpServer server;
    private final ExecutorService threads = Executors.newFixedThreadPool(THREADS_MAX, Threads.named("quorate-handler"));

    private HandlerServer(HttpServer server) {
        this.server = server;
    }

    /** Starts to listen. */
    public static HandlerServer start(HandlerKit kit, InetSocketAddress address) {
        try {
            HandlerServer started = new HandlerServer(HttpServer.create(address, 0));
            started.server.setExecutor(started.threads);
            started.server.createContext("/", call -> answer(kit, call));
            started.server.start();
            return started;
        } catch (IOException error) {
            throw new UncheckedIOException("can't listen on " + address, error);
        }
    }

    /** The port on which it listens. */
    public int port() {
        return server.getAddress().getPort();
    }

    /** Answers the calls that it has begun, and stops. */
    @Override
    public void close() {
        threads.shutdown();
        try {
            threads.awaitTermination(GRACE_SECONDS, TimeUnit.SECONDS);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
        server.stop(0);
        threads.shutdownNow();
    }

    private static void answer(HandlerKit kit, HttpExchange call) throws IOException {
        try (call) {
            if (!call.getRequestMethod().equals("POST")) {
                call.getResponseHeaders().set("Allow", "POST");
                call.sendResponseHeaders(405, -1);
                return;
            }
            HandlerKit.Response response = kit.handle(call.getRequestHeaders()::getFirst, call.getRequestBody());
            byte[] body = response.body().getBytes(StandardCharsets.UTF_8);
            call.getResponseHeaders().set("Content-Type", "application/json");
            call.sendResponseHeaders(response.status(), body.length);
            call.getResponseBody().write(body);
        }
    }
}
