package dev.quorate.client;

import java.util.Objects;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * A reply that comes in pages; {@link #send} reads one.
 *
 * @param <S> the class of the request itself
 * @param <R> a page
 */
public abstract class Pages<S extends Pages<S, R>, R> extends Call<S, R> {
    private final Function<R, String> nextCursor;

    Pages(Caller caller, Route route, Class<R> reply, Function<R, String> nextCursor) {
        super(caller, route, reply);
        this.nextCursor = nextCursor;
    }

    /** All pages, of which some may be empty. The first is read at once. */
    public Stream<R> pages() {
        return Stream.iterate(send(), Objects::nonNull, page -> {
            String cursor = nextCursor.apply(page);
            return cursor == null || cursor.isEmpty() ? null : fetch(message(null, cursor));
        });
    }
}
