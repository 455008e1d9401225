package dev.quorate.client;

/**
 * No node answered in time, so a command may or may not have been carried out. Save and undo nothing. Send the same
 * request object again, or a new one with {@link #requestId()}: it can't act twice.
 */
public final class OutcomeUnknownException extends QuorateException {
    private static final long serialVersionUID = 1;

    OutcomeUnknownException(String code, String message, String requestId, Throwable cause) {
        super(code, message, requestId, cause);
    }

    @Override
    public Repair repair() {
        return Repair.REPEAT;
    }
}
