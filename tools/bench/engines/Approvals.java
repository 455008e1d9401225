import com.zaxxer.hikari.HikariDataSource;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Scanner;
import java.util.UUID;
import java.util.concurrent.FutureTask;
import java.util.function.Consumer;
import java.util.stream.Stream;
import javax.sql.DataSource;

/**
 * The approval of the load generator in an embedded engine: {@code Approvals camunda|flowable PORT FOLDER}.
 *
 * <p>For each line "CLIENTS SECONDS" it does approvals, and answers with their number, the CPU milliseconds of the JVM
 * and PostgreSQL for each, their rate, and p50 and p99 in milliseconds. History is at {@code audit}. Ids and the pool
 * are as in Spring Boot, and PostgreSQL has its defaults, so it syncs each commit. The engines don't return the tasks
 * that a command opens, so the client looks each up.
 */
final class Approvals {
    private static final String MODEL = """
            <definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" xmlns:e="%s" targetNamespace="bench">
              <process id="approval" isExecutable="true">
                <startEvent id="submitted"/>
                <sequenceFlow id="to-manager" sourceRef="submitted" targetRef="manager"/>
                <userTask id="manager" name="Manager approves" e:candidateGroups="managers"/>
                <sequenceFlow id="to-finance" sourceRef="manager" targetRef="finance"/>
                <userTask id="finance" name="Finance approves" e:candidateGroups="finance"/>
                <sequenceFlow id="to-end" sourceRef="finance" targetRef="approved"/>
                <endEvent id="approved"/>
              </process>
            </definitions>""";
    private static final Map<String, Object> VARIABLES =
            Map.of("amount", 1250.50, "department", "sales", "reason", "travel to a customer");
    private static final int INBOX_TASKS = 10;
    /** The shell waits for the end of its input, which also comes when the JVM dies. */
    private static final String POSTGRES = """
            folder=$(mktemp -d -p "$3") && cd "$folder" || exit 1
            trap 'cd / && rm -rf "$folder"' EXIT
            trap '' INT
            "$1/bin/initdb" -A trust -U bench -E UTF8 --locale=C data >/dev/null || exit 1
            "$1/bin/postgres" -D data -h 127.0.0.1 -p "$2" -k '' >log 2>&1 &
            read -r _
            kill -QUIT $! || cat log >&2
            wait""";

    public static void main(String[] words) throws Exception {
        Process postgres = postgres(words[1], words[2]);
        try (HikariDataSource pool = new HikariDataSource(); Scanner input = new Scanner(System.in)) {
            pool.setJdbcUrl("jdbc:postgresql://127.0.0.1:" + words[1] + "/postgres");
            pool.setUsername("bench");
            pool.setInitializationFailTimeout(60_000);
            Consumer<String> approve = words[0].equals("camunda") ? camunda(pool) : flowable(pool);
            while (input.hasNextInt()) {
                String figures = load(approve, input.nextInt(), input.nextInt());
                // A database in use has statistics, and plans its queries by them.
                try (Connection connection = pool.getConnection(); Statement statement = connection.createStatement()) {
                    statement.execute("vacuum analyze");
                }
                System.out.println(figures);
            }
        } finally {
            postgres.getOutputStream().close();
            postgres.waitFor();
        }
    }

    private static Consumer<String> camunda(DataSource pool) {
        var settings = new org.camunda.bpm.engine.impl.cfg.StandaloneProcessEngineConfiguration();
        settings.setIdGenerator(new org.camunda.bpm.engine.impl.persistence.StrongUuidGenerator());
        settings.setEnforceHistoryTimeToLive(false);
        settings.setMetricsEnabled(false);
        var engine = settings.setDataSource(pool).setDatabaseSchemaUpdate("true").setHistory("audit")
                .buildProcessEngine();
        engine.getRepositoryService().createDeployment()
                .addString("approval.bpmn", MODEL.formatted("http://camunda.org/schema/1.0/bpmn")).deploy();
        var tasks = engine.getTaskService();
        return user -> {
            String id = engine.getRuntimeService().startProcessInstanceByKey("approval", key(), VARIABLES).getId();
            tasks.createTaskQuery().taskCandidateGroup("managers").listPage(0, INBOX_TASKS);
            String task = tasks.createTaskQuery().processInstanceId(id).singleResult().getId();
            tasks.claim(task, user);
            tasks.complete(task);
            tasks.complete(tasks.createTaskQuery().processInstanceId(id).singleResult().getId());
        };
    }

    private static Consumer<String> flowable(DataSource pool) {
        var settings = new org.flowable.engine.impl.cfg.StandaloneProcessEngineConfiguration();
        settings.setIdGenerator(new org.flowable.common.engine.impl.persistence.StrongUuidGenerator());
        settings.setDisableEventRegistry(true);
        var engine = settings.setDataSource(pool).setDatabaseSchemaUpdate("true").setHistory("audit")
                .buildProcessEngine();
        engine.getRepositoryService().createDeployment()
                .addString("approval.bpmn", MODEL.formatted("http://flowable.org/bpmn")).deploy();
        var tasks = engine.getTaskService();
        return user -> {
            String id = engine.getRuntimeService().startProcessInstanceByKey("approval", key(), VARIABLES).getId();
            tasks.createTaskQuery().taskCandidateGroup("managers").listPage(0, INBOX_TASKS);
            String task = tasks.createTaskQuery().processInstanceId(id).singleResult().getId();
            tasks.claim(task, user);
            tasks.complete(task);
            tasks.complete(tasks.createTaskQuery().processInstanceId(id).singleResult().getId());
        };
    }

    private static String key() {
        return "order-" + UUID.randomUUID();
    }

    /** Each client begins an approval when its last one is done. Any error ends the program. */
    private static String load(Consumer<String> approve, int clients, int seconds) throws Exception {
        long cpu = cpuMs();
        long since = System.nanoTime();
        List<FutureTask<List<Double>>> loops = new ArrayList<>();
        for (int number = 0; number < clients; number++) {
            String user = "user-" + number;
            loops.add(new FutureTask<>(() -> {
                List<Double> own = new ArrayList<>();
                do {
                    long began = System.nanoTime();
                    approve.accept(user);
                    own.add((System.nanoTime() - began) / 1e6);
                } while (System.nanoTime() - since < seconds * 1e9);
                return own;
            }));
            new Thread(loops.get(number)).start();
        }
        List<Double> times = new ArrayList<>();
        for (var loop : loops) {
            times.addAll(loop.get());
        }
        int count = times.size();
        double rate = count * 1e9 / (System.nanoTime() - since);
        times.sort(null);
        return String.format(Locale.ROOT, "%d %f %f %f %f", count, (double) (cpuMs() - cpu) / count, rate,
                times.get(count / 2), times.get(count * 99 / 100));
    }

    /** User and system time of this process and all below it, also of those that have ended. */
    private static long cpuMs() {
        ProcessHandle own = ProcessHandle.current();
        return 10 * Stream.concat(Stream.of(own), own.descendants()).mapToLong(process -> {
            try {
                String stat = Files.readString(Path.of("/proc/" + process.pid() + "/stat"));
                String[] fields = stat.substring(stat.lastIndexOf(')') + 2).split(" ");
                return Arrays.stream(fields, 11, 15).mapToLong(Long::parseLong).sum();
            } catch (IOException ended) {
                return 0;
            }
        }).sum();
    }

    private static Process postgres(String port, String folder) throws IOException {
        File[] versions = new File("/usr/lib/postgresql").listFiles(it -> new File(it, "bin/initdb").exists());
        File newest = Stream.ofNullable(versions).flatMap(Stream::of).max(Comparator.naturalOrder())
                .orElseThrow(() -> new IOException("/usr/lib/postgresql has no server; install postgresql"));
        List<String> command = new ArrayList<>();
        // PostgreSQL refuses to run as root.
        if (System.getProperty("user.name").equals("root")) {
            command.addAll(List.of("setpriv", "--reuid=nobody", "--regid=nogroup", "--clear-groups", "--reset-env"));
        }
        command.addAll(List.of("sh", "-c", POSTGRES, "sh", newest.toString(), port, folder));
        return new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.INHERIT).start();
    }
}
