package dev.quorate.client;

import java.io.EOFException;
import java.io.IOException;
import java.time.Duration;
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
     * The events as they come. If a node is lost, another one goes on after the last event, also after an outage.
     * Closing the stream, from any thread, or an interrupt ends it.
     */
    public Stream<E> stream() {
        Events events = new Events();
        events.connect();
        return Stream.generate(events::next).takeWhile(Objects::nonNull).onClose(events::close);
    }

    private final class Events {
        private volatile Body body;
        private volatile boolean isClosed;
        private ServerEvents events;
        private String cursor;

        void connect() {
            body = caller.transport().exchange(
                    message(null, cursor), caller.callTimeout(), (it, deadline) -> it.patient(SILENCE_MAX));
            events = new ServerEvents(body);
        }

        /** Null at the end. */
        E next() {
            while (!isClosed) {
                try {
                    return read();
                } catch (IOException lost) {
                    body.close();
                    if (!reconnect()) {
                        break;
                    }
                }
            }
            close();
            return null;
        }

        /** False if the stream was ended meanwhile. */
        private boolean reconnect() {
            for (int failures = 0; !isClosed && Threads.pause(PAUSE_MS); failures++) {
                try {
                    connect();
                    return true;
                } catch (OutcomeUnknownException away) {
                    if (failures == 0) {
                        Threads.LOG.log(System.Logger.Level.WARNING, "a stream got no answer, and keeps trying", away);
                    }
                }
            }
            return false;
        }

        private E read() throws IOException {
            for (Map<String, String> fields = events.next(); fields != null; fields = events.next()) {
                if (!fields.containsKey("event")) {
                    cursor = fields.getOrDefault("id", cursor);
                    return Binder.read(fields.get("data"), event);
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
