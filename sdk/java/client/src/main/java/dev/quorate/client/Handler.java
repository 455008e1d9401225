package dev.quorate.client;

/** Answers the engine's events. Behind a {@link HandlerKit}, it acts once for each key and phase. */
@FunctionalInterface
public interface Handler {
    /**
     * Answers one event. Null allows it.
     *
     * @throws Exception a {@link BusinessError} for a service task's process; any other fails this attempt
     */
    Answer handle(Event event) throws Exception;
}
