package dev.quorate.client;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.UUID;

/**
 * A request whose reply is a file.
 *
 * @param <S> the class of the request itself
 */
public abstract class Download<S extends Download<S>> extends Request<S> {
    private static final int PIECE_BYTES = 256 * 1024;

    Download(Caller caller, Route route) {
        super(caller, route);
    }

    private interface Use<T> {
        T of(InputStream file) throws IOException;
    }

    /** Opens the file, which the caller must close. Reading fails if the file breaks off. */
    public InputStream open() {
        return fetch(file -> file);
    }

    /** Reads the whole file into memory. If it breaks off, the next node is asked. */
    public byte[] bytes() {
        return fetch(InputStream::readAllBytes);
    }

    /** Saves the file in the same way. The target is replaced only when all has come. */
    public void saveTo(Path target) {
        Path part = target.resolveSibling("." + UUID.randomUUID() + ".part");
        try {
            try {
                writeTo(part);
                Files.move(part, target, StandardCopyOption.ATOMIC_MOVE);
            } finally {
                Files.deleteIfExists(part);
            }
        } catch (IOException error) {
            throw new UncheckedIOException("can't download to " + target, error);
        }
    }

    private void writeTo(Path part) throws IOException {
        try (FileChannel into = FileChannel.open(part, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE)) {
            fetch(file -> copy(file, into));
            into.force(false);
        }
    }

    private <T> T fetch(Use<T> use) {
        Duration timeout = caller.callTimeout();
        return caller.transport().exchange(message(null, null), timeout, (body, deadline) -> {
            try {
                // If a node falls silent, there must be time left for another one.
                return use.of(route.is(Route.Trait.EXPORT) ? new Export(body) : body.patient(timeout.dividedBy(2)));
            } catch (IOException | RuntimeException error) {
                body.close();
                throw error;
            }
        });
    }

    /** Drops what an earlier attempt has written. An error of the disk is unchecked, since no other node mends it. */
    private static long copy(InputStream file, FileChannel into) throws IOException {
        for (long size = 0;;) {
            ByteBuffer piece = ByteBuffer.wrap(file.readNBytes(PIECE_BYTES));
            try {
                into.truncate(size);
                while (piece.hasRemaining()) {
                    size += into.write(piece, size);
                }
            } catch (IOException error) {
                throw new UncheckedIOException("can't write the download", error);
            }
            if (piece.limit() < PIECE_BYTES) {
                return size;
            }
        }
    }
}
