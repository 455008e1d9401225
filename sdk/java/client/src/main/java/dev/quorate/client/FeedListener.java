package dev.quorate.client;

/** Takes the facts of the feed. Those of one instance come in order; its key and the sequence identify a fact. */
@FunctionalInterface
public interface FeedListener {
    /**
     * Takes one fact. It is never called by two threads of a reader at once.
     *
     * @throws Exception to get the whole page again
     */
    void accept(Api.FeedEntry entry) throws Exception;
}
