package dev.quorate.client;

import java.util.Iterator;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * A list that comes in pages. Iterating reads one page after the other, as needed; {@link #send} reads one.
 *
 * @param <S> the class of the request itself
 * @param <R> a page
 * @param <I> an item
 */
public abstract class Paged<S extends Paged<S, R, I>, R, I> extends Pages<S, R> implements Iterable<I> {
    private final Function<R, List<I>> items;

    Paged(Caller caller, Route route, Class<R> reply, Function<R, List<I>> items, Function<R, String> nextCursor) {
        super(caller, route, reply, nextCursor);
        this.items = items;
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
