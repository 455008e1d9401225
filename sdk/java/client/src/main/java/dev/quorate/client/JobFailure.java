package dev.quorate.client;

import java.time.Duration;

/** Thrown by a worker to fail a job and decide its retries. Any other exception leaves them to the model. */
public class JobFailure extends RuntimeException {
    private static final long serialVersionUID = 1;

    private final Integer attemptsLeft;
    private final Duration backoff;

    /**
     * Creates the failure.
     *
     * @param attemptsLeft 0 raises an incident at once, and null uses up one attempt
     * @param backoff the pause before the next attempt, or null for the model's
     */
    public JobFailure(String message, Integer attemptsLeft, Duration backoff) {
        super(message);
        this.attemptsLeft = attemptsLeft;
        this.backoff = backoff;
    }

    /** The attempts that are left, or null. */
    public Integer attemptsLeft() {
        return attemptsLeft;
    }

    /** The pause before the next attempt, or null. */
    public Duration backoff() {
        return backoff;
    }
}
