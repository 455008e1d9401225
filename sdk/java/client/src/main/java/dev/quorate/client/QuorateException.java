package dev.quorate.client;

/** A call without a result: it was refused, or its outcome is unknown. Branch on the class or the code. */
public abstract sealed class QuorateException extends RuntimeException
        permits RefusedException, OutcomeUnknownException {
    private static final long serialVersionUID = 1;

    private final String code;
    private final String requestId;

    QuorateException(String code, String message, String requestId, Throwable cause) {
        super(code + ": " + message, cause);
        this.code = code;
        this.requestId = requestId;
    }

    /** The stable code, such as {@code NODE_MISMATCH}. */
    public String code() {
        return code;
    }

    /** The id under which the command was sent. Null for an operation without one. */
    public String requestId() {
        return requestId;
    }

    /** What the application should do now. */
    public Repair repair() {
        return Repair.of(code);
    }
}
