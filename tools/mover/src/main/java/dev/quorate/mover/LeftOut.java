package dev.quorate.mover;

/** An instance can't be told truthfully, so its whole family stays behind. The others go on. */
final class LeftOut extends RuntimeException {
    private static final long serialVersionUID = 1;

    final transient Report.Note note;

    LeftOut(String code, String node, String name, String message) {
        super(message, null, false, false);
        note = new Report.Note(code, null, node, name, message);
    }
}
