package dev.quorate.mover;

/** A flag or the mapping file is wrong, so nothing is written. The message has the place and a hint. */
final class Mistake extends RuntimeException {
    private static final long serialVersionUID = 1;

    Mistake(String message) {
        super(message);
    }
}
