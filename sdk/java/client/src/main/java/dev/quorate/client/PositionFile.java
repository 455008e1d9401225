package dev.quorate.client;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.Map;
import java.util.TreeMap;

/** Positions in a file, which is replaced as a whole, so that a crash leaves the old or the new one. */
final class PositionFile implements PositionStore {
    private final Path file;

    PositionFile(Path file) {
        this.file = file;
    }

    @Override
    public synchronized long load(int partition) {
        Long position = read().get(Integer.toString(partition), Long.class);
        return position == null ? 0 : position;
    }

    @Override
    public synchronized void save(int partition, long position) {
        Map<String, Object> positions = new TreeMap<>(read());
        positions.put(Integer.toString(partition), position);
        Path next = file.resolveSibling(file.getFileName() + ".new");
        try {
            Files.writeString(next, Json.write(positions), StandardOpenOption.CREATE,
                    StandardOpenOption.TRUNCATE_EXISTING, StandardOpenOption.WRITE, StandardOpenOption.SYNC);
            Files.move(next, file, StandardCopyOption.ATOMIC_MOVE);
        } catch (IOException error) {
            throw new UncheckedIOException("can't save the feed's position in " + file, error);
        }
    }

    private Variables read() {
        try {
            return Binder.read(Files.readString(file), Variables.class);
        } catch (NoSuchFileException none) {
            return Variables.of(null);
        } catch (IOException | IllegalArgumentException error) {
            throw new IllegalStateException(file + " has no positions of the feed; remove it to begin anew", error);
        }
    }
}
