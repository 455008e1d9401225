package dev.quorate.spring;

/** The code does not fit its job or event. Another attempt would fail too, so a job gets its incident at once. */
final class Unfit extends RuntimeException {
    private static final long serialVersionUID = 1;

    Unfit(String message) {
        super(message);
    }
}
