package dev.quorate.client;

import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * A list that comes in pages. Iterating reads one page after the other, as needed; {@link #send} reads one.
 *
 * @param <S> the class of the request itself
 * @param <R> a page
 * @param <I> an item
 */
public abstract class Paged<S extends Paged<S, R, I>, R, I> extends Call<S, R> implements Iterable<I> {
    private final Function<R, List<I>> items;
    private final Function<R, String> nextCursor;

    Paged(Caller caller, Route route, Class<R> reply, Function<R, List<I>> items, Function<R, String> nextCursor) {
        super(caller, route, reply);
        this.items = items;
        this.nextCursor = nextCursor;
    }

    /** All pages, of which some may be empty. The first is read at once. */
    public Stream<R> pages() {
        return Stream.iterate(send(), Objects::nonNull, page -> {
            String cursor = nextCursor.apply(page);
            return cursor == null || cursor.isEmpty() ? null : fetch(message(null, cursor));
        });
    }

    /** The items of all pages. */
    public Stream<I> stream() {
        return pages().flatMap(page -> items.apply(page).stream());
    }

    @Override
    public Iterator<I> iterator() {
        return stream().iterator();
    }
}
