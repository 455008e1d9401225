package dev.quorate.spring;

import dev.quorate.client.Api;
import dev.quorate.client.HandlerStore;
import dev.quorate.client.Json;
import java.util.concurrent.Callable;

/** Does the work of a job in the store's transaction, and gives a repeat of the job the first result. */
final class Once {
    private Once() {}

    /** Returns the result as plain data. */
    static Object run(HandlerStore store, Api.Job job, Callable<Object> work) throws Exception {
        try {
            return Json.parse(store.update("job:" + job.idempotencyKey(), it -> it == null ? json(work) : it));
        } catch (Carrier carrier) {
            throw (Exception) carrier.getCause();
        }
    }

    private static String json(Callable<Object> work) {
        try {
            return Json.write(work.call());
        } catch (Exception error) {
            throw new Carrier(error);
        }
    }

    /** Takes a checked exception through the transaction. */
    private static final class Carrier extends RuntimeException {
        private static final long serialVersionUID = 1;

        Carrier(Exception cause) {
            super(cause);
        }
    }
}
