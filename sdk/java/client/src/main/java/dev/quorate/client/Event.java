package dev.quorate.client;

import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;

/** What the engine tells a handler. A member that this kind of event lacks is null. */
public final class Event {
    /** Why the handler is called. */
    public enum Phase {
        /** A pre-event: the handler may allow, warn or block. */
        TRY,
        /** The operation of the try with this key was committed. */
        CONFIRM,
        /** The operation of the try or call with this key never will be. */
        CANCEL,
        /** A post-event. */
        NOTIFY,
        /** A service task or a resolver. */
        CALL,
        /** A phase of a later server. */
        UNKNOWN
    }

    private static final int KEY_CHARS_MAX = 200;

    private final Variables data;
    private final boolean wasTried;

    private Event(Variables data, boolean wasTried) {
        this.data = data;
        this.wasTried = wasTried;
    }

    /**
     * The event with this {@code data} of a CloudEvent, or this variable {@code event} of a job.
     *
     * @throws IllegalArgumentException if it has no key or no phase
     */
    public static Event of(Map<String, ?> data) {
        if (!(data.get("event_key") instanceof String key) || key.isEmpty() || key.length() > KEY_CHARS_MAX
                || !(data.get("phase") instanceof String)) {
            throw new IllegalArgumentException(
                    "an event needs a phase, and an event_key of at most " + KEY_CHARS_MAX + " characters");
        }
        return new Event(Variables.of(data), false);
    }

    Event tried(boolean value) {
        return new Event(data, value);
    }

    /** The name, such as {@code task.before_submit}. */
    public String name() {
        return data.text("event");
    }

    /** Why the handler is called. */
    public Phase phase() {
        String word = data.text("phase");
        return Stream.of(Phase.values()).filter(it -> it.name().equalsIgnoreCase(word)).findFirst()
                .orElse(Phase.UNKNOWN);
    }

    /** The same for all repeats, and for the confirm or cancel of a try. */
    public String key() {
        return data.text("event_key");
    }

    /** A try or call replaces an older one with the same operation key, so book under it. */
    public String operationKey() {
        return data.text("operation_key");
    }

    /** For a confirm or cancel: whether its try was allowed or its call done. If not, nothing was reserved. */
    public boolean wasTried() {
        return wasTried;
    }

    /** The key of the definition. */
    public String definitionKey() {
        return data.text("definition_key");
    }

    /** The business key, or else the key of the instance. */
    public String businessId() {
        return data.text("business_id");
    }

    /** The key of the instance. Null before its start. */
    public String instanceKey() {
        return data.text("instance_id");
    }

    /** The id of the node. */
    public String node() {
        return data.text("node_id");
    }

    /** The key of the work item. */
    public String taskKey() {
        return data.text("task_id");
    }

    /** Who started the instance. */
    public String initiator() {
        return data.text("initiator");
    }

    /** Who acts. */
    public String operator() {
        return data.text("operator");
    }

    /** The decision. A rejection is submitted too, so read this before you block. */
    public String decision() {
        return data.text("decision");
    }

    /** What the person wrote. */
    public String opinion() {
        return data.text("opinion");
    }

    /** The number of this attempt. */
    public int attempt() {
        return Objects.requireNonNullElse(data.get("attempt", Integer.class), 1);
    }

    /**
     * The values that the operation writes.
     *
     * @throws IllegalStateException if the engine left them out because of their size; read the instance then
     */
    public Variables variables() {
        if (data.containsKey("variables") && data.get("variables") == null) {
            throw new IllegalStateException("the variables were too large for the event; read the instance");
        }
        return Variables.of(data.get("variables"));
    }

    /** All members, by their names in JSON. */
    public Variables data() {
        return data;
    }

    @Override
    public String toString() {
        return name() + " " + phase() + " " + key();
    }
}
