package dev.quorate.client;

/** Retention has removed facts that a reader had not read. {@link Feed.Builder#skipGaps} reads on without them. */
public final class FeedGapException extends RuntimeException {
    private static final long serialVersionUID = 1;

    FeedGapException(int partition, long position, long removedUntil) {
        super("partition " + partition + " was read up to " + position + ", but facts up to " + removedUntil
                + " have been removed; build the copy anew, or read on with skipGaps()");
    }
}
