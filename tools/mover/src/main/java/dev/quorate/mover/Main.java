package dev.quorate.mover;

import java.io.IOException;
import java.io.OutputStreamWriter;
import java.io.PrintWriter;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.sql.SQLException;
import java.util.ServiceConfigurationError;
import java.util.TimeZone;
import picocli.CommandLine;

/** The program: it reads the flags, runs the move, and turns each way of ending into an exit code. */
public final class Main {
    static final int WHOLE = 0;
    static final int INCOMPLETE = 1;
    static final int WRONG_USE = 2;
    static final int FAILED = 3;

    private Main() {
    }

    /** Runs the program and exits. */
    public static void main(String[] arguments) {
        System.exit(run(arguments));
    }

    /** Runs the program, and returns its exit code. It makes {@code --time-zone} the zone of this JVM. */
    public static int run(String... arguments) {
        return run(new PrintWriter(new OutputStreamWriter(System.out, StandardCharsets.UTF_8), true),
                new PrintWriter(new OutputStreamWriter(System.err, StandardCharsets.UTF_8), true), arguments);
    }

    static int run(PrintWriter out, PrintWriter err, String... arguments) {
        Options options = new Options();
        CommandLine line = new CommandLine(options).setCaseInsensitiveEnumValuesAllowed(true).setExpandAtFiles(false);
        try {
            if (line.parseArgs(arguments).isUsageHelpRequested()) {
                line.usage(out);
                return WHOLE;
            }
            options.check();
            // The old engine's driver turned times into columns in its JVM's zone. Ours must undo just that.
            TimeZone.setDefault(TimeZone.getTimeZone(options.timeZone));
            return Move.run(options, out, err) ? WHOLE : INCOMPLETE;
        } catch (CommandLine.ParameterException wrong) {
            err.println("error: " + Report.printable(wrong.getMessage()) + "; see --help");
            return WRONG_USE;
        } catch (Mistake mistake) {
            mistake.getMessage().lines().forEach(it -> err.println("error: " + Report.printable(it)));
            return WRONG_USE;
        } catch (SQLException failure) {
            err.println("error: the database can't be read: " + Report.printable(failure.getMessage()));
            return FAILED;
        } catch (IOException | UncheckedIOException failure) {
            err.println("error: a file can't be read or written: " + Report.printable(failure.toString()));
            return FAILED;
        } catch (RuntimeException | ServiceConfigurationError | LinkageError | OutOfMemoryError failure) {
            // The JVM would exit with 1, which says that the file is written.
            failure.printStackTrace(err);
            return FAILED;
        }
    }
}
