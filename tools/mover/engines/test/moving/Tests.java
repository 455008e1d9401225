package moving;

import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.TimeZone;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/** Runs the tests of moving in, and reports as cargo does. {@code test.sh} says what can be chosen. */
public final class Tests {
    /** A copy of the checkout with the page and the built jar. */
    private static final Path ROOT = Path.of(System.getProperty("root", "")).toAbsolutePath();
    static final Path JAR = ROOT.resolve("tools/mover/target/quorate-mover.jar");
    /** The old engines write local times, and say nowhere of which zone. */
    static final String ZONE = "Asia/Shanghai";
    /** The files of a test are in a folder of its name. */
    private static final Path FILES = Path.of(System.getProperty("files", "")).toAbsolutePath();
    private static final String CASES = System.getenv().getOrDefault("QUORATE_RANDOM_CASES", "");
    private static final String SEED = System.getenv().getOrDefault("QUORATE_MOVER_SEED", "");
    /** From this size on, a trial must have met every situation. */
    private static final int INSTANCES = 18;
    private static final int FEW = 6;

    private interface Test {
        void run() throws Exception;
    }

    private static final class Skipped extends RuntimeException {
        private static final long serialVersionUID = 1;
    }

    private final List<String> chosen;
    private int passed;
    private int failed;
    private int driven;
    private int imported;

    private Tests(List<String> chosen) {
        this.chosen = chosen;
    }

    /** Runs the tests with these names, or all. */
    public static void main(String[] names) {
        TimeZone.setDefault(TimeZone.getTimeZone(ZONE));
        Tests tests = new Tests(List.of(names));
        tests.trial("flowable", 1, INSTANCES, () -> Database.h2("REGULAR"), it -> new Flowable(it, "audit"));
        tests.trial("activiti", 2, INSTANCES, () -> Database.h2("LEGACY"), Activiti::new);
        tests.trial("camunda", 3, INSTANCES, () -> Database.h2("REGULAR"), Camunda::new);
        tests.trial("postgresql", 4, FEW, Database::postgres, it -> new Flowable(it, "full"));
        tests.trial("mariadb", 5, FEW, Database::mariadb, it -> new Flowable(it, "audit"));
        tests.test("page", () -> Page.follow(ROOT, FILES.resolve("page")));
        if (tests.driven > 0) {
            tests.report("at_least_98_percent_are_imported", () -> {
                System.out.println("  " + tests.imported + " of " + tests.driven);
                check(100 * tests.imported >= 98 * tests.driven, "too many are refused");
            });
        }
        boolean isOk = tests.failed == 0 && tests.passed > 0;
        System.out.printf("test result: %s. %d passed; %d failed;%n", isOk ? "ok" : "FAILED", tests.passed,
                tests.failed);
        System.exit(isOk ? 0 : 1);
    }

    private void trial(String name, long fixedSeed, int fixedCount, Callable<Database> open,
            Function<Database, OldEngine> boot) {
        int count = CASES.isEmpty() ? fixedCount : Integer.parseInt(CASES);
        long seed = !SEED.isEmpty() ? Long.parseLong(SEED) : CASES.isEmpty() ? fixedSeed : new Random().nextLong();
        test(name, () -> {
            System.out.println(name + ": at least " + count + " instances from the seed " + seed);
            try (Database database = open.call(); OldEngine engine = boot.apply(database);
                    Quorate quorate = new Quorate()) {
                Trial trial = new Trial(engine, seed);
                driven += trial.driveHalfWay(count, count >= INSTANCES);
                imported += trial.moveAndFinish(quorate, FILES.resolve(name));
                trial.judge(count >= INSTANCES);
            }
        });
    }

    private void test(String name, Test test) {
        if (chosen.isEmpty() || chosen.contains(name)) {
            report(name, test);
        }
    }

    private void report(String name, Test test) {
        try {
            test.run();
            System.out.println("test " + name + " ... ok");
            passed++;
        } catch (Skipped skipped) {
            System.out.println("skipped: moving in from " + name + " needs that server; run .ci/setup --all");
        } catch (Exception | AssertionError error) {
            System.out.println("test " + name + " ... FAILED");
            error.printStackTrace(System.out);
            failed++;
        }
    }

    static void check(boolean holds, String otherwise) {
        if (!holds) {
            throw new AssertionError(otherwise);
        }
    }

    /** Skips the test if this is missing, unless nothing may be skipped. */
    static void need(boolean isThere, String what) {
        if (!isThere) {
            check(System.getenv().getOrDefault("QUORATE_SKIP_NOTHING", "").isEmpty(), what + " is missing");
            throw new Skipped();
        }
    }

    /** The exit code of a program. One that hangs is ended. */
    static int await(Process process) throws InterruptedException {
        if (!process.waitFor(20, TimeUnit.MINUTES)) {
            process.destroyForcibly();
            throw new AssertionError("it does not end: " + process.info());
        }
        return process.exitValue();
    }
}
