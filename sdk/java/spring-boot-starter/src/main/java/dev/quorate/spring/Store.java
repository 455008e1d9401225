package dev.quorate.spring;

import dev.quorate.client.HandlerStore;
import dev.quorate.client.PositionStore;
import java.time.Duration;

/** Records what has been done, together with the application's own data. {@link JdbcStore} does it with tables. */
public interface Store extends HandlerStore {
    /**
     * Gets ready. It is called at the start, if anything needs the store.
     *
     * @throws SetupException if the store can't work
     */
    void prepare();

    /** The positions of the feed's reader with this name. */
    PositionStore positions(String reader);

    /** Removes the answers that have not changed for so long, and returns their number. */
    int removeOlderThan(Duration age);
}
