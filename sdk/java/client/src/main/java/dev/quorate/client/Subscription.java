package dev.quorate.client;

import java.io.BufferedReader;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;

/**
 * A request whose reply is a stream of server-sent events.
 *
 * @param <S> the class of the request itself
 * @param <E> an event
 */
public abstract class Subscription<S extends Subscription<S, E>, E> extends Request<S> {
    /** The server sends something every 15 seconds. */
    private static final Duration SILENCE_MAX = Duration.ofSeconds(45);
    private static final long PAUSE_MS = 500;

    private final Class<E> event;

    Subscription(Caller caller, Route route, Class<E> event) {
        super(caller, route);
        this.event = event;
    }

    /**
     * The events as they come. If a node is lost, another one goes on after the last event. Closing the stream, from
     * any thread, or an interrupt ends it.
     */
    public Stream<E> stream() {
        Events events = new Events();
        events.connect();
        return Stream.generate(events::next).takeWhile(Objects::nonNull).onClose(events::close);
    }

    private final class Events {
        private volatile Body body;
        private volatile boolean isClosed;
        private BufferedReader lines;
        private String cursor;

        void connect() {
            body = caller.transport().exchange(
                    message(null, cursor), caller.callTimeout(), (it, deadline) -> it.patient(SILENCE_MAX));
            lines = new BufferedReader(new InputStreamReader(body, StandardCharsets.UTF_8));
        }

        /** Null at the end. */
        E next() {
            while (!isClosed) {
                try {
                    return read();
                } catch (IOException lost) {
                    body.close();
                    if (!isClosed && Threads.pause(PAUSE_MS)) {
                        connect();
                    } else {
                        break;
                    }
                }
            }
            close();
            return null;
        }

        private E read() throws IOException {
            Map<String, String> fields = new HashMap<>();
            for (String line = lines.readLine(); line != null; line = lines.readLine()) {
                String[] parts = line.split(": ?", 2);
                if (parts.length == 2) {
                    fields.put(parts[0], parts[1]);
                } else if (line.isEmpty()) {
                    if (fields.containsKey("data") && !fields.containsKey("event")) {
                        cursor = fields.getOrDefault("id", cursor);
                        return Binder.read(fields.get("data"), event);
                    }
                    fields.clear();
                }
            }
            throw new EOFException();
        }

        void close() {
            isClosed = true;
            body.close();
        }
    }
}
