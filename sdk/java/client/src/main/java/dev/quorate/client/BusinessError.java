package dev.quorate.client;

import java.util.Map;
import java.util.Objects;

/** Thrown by a worker or a service's handler: an error that the process catches. The work is not tried again. */
public class BusinessError extends RuntimeException {
    private static final long serialVersionUID = 1;

    private final String code;
    private final transient Variables variables;

    /** An error with the code that an error event names. */
    public BusinessError(String code) {
        this(code, code);
    }

    /** The same with words for people. */
    public BusinessError(String code, String message) {
        this(code, message, Map.of());
    }

    /** The same with variables for the event that catches it. */
    public BusinessError(String code, String message, Map<String, ?> variables) {
        super(message);
        this.code = Objects.requireNonNull(code);
        this.variables = Variables.of(variables);
    }

    /** The code that an error event names. */
    public String code() {
        return code;
    }

    /** The variables for the event that catches it. */
    public Variables variables() {
        return variables;
    }
}
