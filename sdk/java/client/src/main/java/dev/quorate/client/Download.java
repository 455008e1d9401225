package dev.quorate.client;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.UUID;

/**
 * A request whose reply is a file.
 *
 * @param <S> the class of the request itself
 */
public abstract class Download<S extends Download<S>> extends Request<S> {
    Download(Caller caller, Route route) {
        super(caller, route);
    }

    /** Opens the file, which the caller must close. Reading fails if the file breaks off. */
    public InputStream open() {
        Duration timeout = caller.callTimeout();
        return caller.transport().exchange(message(null, null), timeout, (body, deadline) -> body.patient(timeout));
    }

    /** Reads the whole file into memory. */
    public byte[] bytes() {
        try (InputStream file = open()) {
            return file.readAllBytes();
        } catch (IOException error) {
            throw new UncheckedIOException("can't download the file", error);
        }
    }

    /** Saves the file. The target is replaced only when all has come. */
    public void saveTo(Path target) {
        Path part = target.resolveSibling("." + UUID.randomUUID() + ".part");
        try (InputStream file = open()) {
            try {
                Files.copy(file, part);
                Files.move(part, target, StandardCopyOption.ATOMIC_MOVE);
            } finally {
                Files.deleteIfExists(part);
            }
        } catch (IOException error) {
            throw new UncheckedIOException("can't download to " + target, error);
        }
    }
}
