package dev.quorate.client;

/** Does jobs. A job can come twice, so pass its {@code idempotencyKey()} to the system that you call. */
@FunctionalInterface
public interface JobHandler {
    /**
     * Does one job.
     *
     * @return its variables as a map, a record or a bean, or null
     * @throws Exception a {@link BusinessError} for the process; any other fails this attempt
     */
    Object handle(Api.Job job) throws Exception;
}
