package dev.quorate.client;

import java.io.ByteArrayInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.Base64;
import java.util.Map;
import java.util.Objects;

/** The file in the events of an export. As events its answer begins at once, so a node that hangs is soon left. */
final class Export extends InputStream {
    /** The server says nothing while it packs the file. */
    private static final Duration SILENCE_MAX = Duration.ofMinutes(10);

    private final Body body;
    private final ServerEvents events;
    private InputStream piece = nullInputStream();
    /** Of those that the head has announced; -1 before it. */
    private long bytesLeft = -1;

    /** Returns when the file begins, so that a refusal is thrown here. */
    Export(Body body) throws IOException {
        this.body = body;
        events = new ServerEvents(body.patient(SILENCE_MAX));
        fill();
    }

    @Override
    public int read() throws IOException {
        return fill() ? piece.read() : -1;
    }

    @Override
    public int read(byte[] into, int offset, int length) throws IOException {
        if (length == 0) {
            return 0;
        }
        return fill() ? piece.read(into, offset, length) : -1;
    }

    private boolean fill() throws IOException {
        while (piece.available() == 0) {
            Map<String, String> event = events.next();
            if (event == null) {
                if (bytesLeft != 0) {
                    throw new EOFException("the export has ended early");
                }
                return false;
            }
            try {
                take(event.get("event"), event.get("data"));
            } catch (IllegalArgumentException unreadable) {
                throw new IOException("the export can't be read", unreadable);
            }
        }
        return true;
    }

    private void take(String name, String data) throws IOException {
        if ("problem".equals(name)) {
            throw new Transport.LateProblem(Binder.read(data, Api.Problem.class));
        } else if ("head".equals(name)) {
            bytesLeft = Objects.requireNonNullElse(Binder.read(data, Variables.class).get("size", Long.class), 0L);
        } else if ("content".equals(name)) {
            piece = new ByteArrayInputStream(Base64.getDecoder().decode(data));
            bytesLeft -= piece.available();
        }
    }

    @Override
    public void close() {
        body.close();
    }
}
