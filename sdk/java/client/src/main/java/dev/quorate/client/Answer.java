package dev.quorate.client;

import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * What a handler answers.
 *
 * @param members the object that the engine gets
 */
public record Answer(Variables members) {
    /** Allows the operation, or takes note of the event. */
    public static Answer allow() {
        return of(Map.of());
    }

    /** Refuses the operation. The store rolls back, and the handler is asked again next time. */
    public static Answer block(String message) {
        return of(Map.of("alertMessage", said(message)));
    }

    /** Warns. The person may accept that and go on. */
    public static Answer warn(String message) {
        return of(Map.of("alertMessage", said(message), "weakBlock", true));
    }

    /** The result of a service task: a map, a record or a bean. */
    public static Answer result(Object variables) {
        return of(Map.of("variables", Variables.of(variables)));
    }

    /** The same with a value for the variable {@code outcome}. */
    public static Answer result(String outcome, Object variables) {
        return of(Map.of("outcome", outcome, "variables", Variables.of(variables)));
    }

    /** A business error of a service task. Nothing has happened, so the store rolls back and keeps only this. */
    public static Answer error(String code, String message) {
        return of(Map.of("error", Map.of("code", code, "message", Objects.requireNonNullElse(message, code))));
    }

    /** The people whom a resolver names. */
    public static Answer participants(List<String> people) {
        return of(Map.of("participants", people));
    }

    /** True if it refuses the operation, and does not only warn. */
    public boolean isBlock() {
        return members.get("alertMessage") != null && !Boolean.TRUE.equals(members.get("weakBlock"));
    }

    /** Throws if the engine would not take it for this event, before it is stored and given to every repeat. */
    void checkFits(Event event) {
        List<String> known = switch (event.phase()) {
            case TRY -> List.of("alertMessage", "weakBlock");
            case CALL -> "resolver.call".equals(event.name())
                    ? List.of("participants", "error") : List.of("outcome", "variables", "error");
            default -> null;
        };
        if (known != null && !known.containsAll(members.keySet())) {
            throw new IllegalStateException("the answer to " + event + " can have " + known + ", not "
                    + members.keySet() + "; look at the event's name and phase");
        }
    }

    static Answer of(Object members) {
        return new Answer(Variables.of(members));
    }

    private static String said(String message) {
        if (message == null || message.isBlank()) {
            throw new IllegalArgumentException("a block or a warning needs a message for the person");
        }
        return message;
    }
}
