package dev.quorate.spring;

import dev.quorate.client.Api;
import dev.quorate.client.Event;
import dev.quorate.client.Feed;
import dev.quorate.client.FeedListener;
import dev.quorate.client.HandlerKit;
import dev.quorate.client.HandlerStore;
import dev.quorate.client.JobFailure;
import dev.quorate.client.JobHandler;
import dev.quorate.client.Quorate;
import dev.quorate.client.Variables;
import dev.quorate.client.Worker;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.SmartLifecycle;

/**
 * Deploys the application's models, and runs its workers, delegates and readers of the feed.
 *
 * <p>Annotations are checked before the deployment. It starts after the other parts, and stops before them.
 */
public final class QuorateRuntime implements SmartInitializingSingleton, SmartLifecycle {
    private static final Log LOG = LogFactory.getLog(QuorateRuntime.class);
    /** Most open jobs that one search for unknown job types reads, and most types that it takes on. */
    private static final int SEARCH_JOBS_MAX = 1000;

    private final ConfigurableApplicationContext context;
    private final Quorate quorate;
    private final QuorateProperties properties;
    private final Map<String, Work> works = new ConcurrentHashMap<>();
    private final Map<String, Annotated<FeedHandler>> readers = new HashMap<>();
    private final Map<String, Worker> workers = new ConcurrentHashMap<>();
    private final Map<String, Feed> feeds = new ConcurrentHashMap<>();
    private final Set<String> leftToOthers = ConcurrentHashMap.newKeySet();
    private Store store;
    private boolean usesStore;
    private Delegates delegates;
    private volatile HandlerKit endpoint;
    private volatile ScheduledExecutorService chores;

    private record Work(String owner, JobHandler handler, int concurrency) {}

    QuorateRuntime(ConfigurableApplicationContext context, Quorate quorate, QuorateProperties properties) {
        this.context = context;
        this.quorate = quorate;
        this.properties = properties;
    }

    @Override
    public void afterSingletonsInstantiated() {
        ConfigurableListableBeanFactory beans = context.getBeanFactory();
        store = beans.getBeanProvider(Store.class).getIfAvailable();
        Annotated.find(beans, JobWorker.class, Api.Job.class).forEach(this::addWorker);
        Annotated.find(beans, FeedHandler.class, Api.FeedEntry.class).forEach(this::addReader);
        addHandlers(Annotated.find(beans, EventHandler.class, Event.class));
        if (usesStore) {
            store.prepare();
        }
        Set<String> ownJobTypes = ModelFiles.find(context, properties.models()).deploy(quorate);
        delegates = new Delegates(beans, quorate, properties, ownJobTypes, store);
        if (!delegates.hasNothingToServe()) {
            ownJobTypes.stream().filter(delegates::serves).forEach(this::addDelegate);
            if (store != null && !usesStore) {
                usesStore = true;
                store.prepare();
            }
        }
    }

    private void addWorker(Annotated<JobWorker> method) {
        JobWorker worker = method.annotation();
        method.checkResult(worker.result());
        JobHandler plain = job -> Variables.of(Annotated.named(worker.result(), method.call(job, job.variables())));
        Store records = worker.once() ? requireStore(method) : null;
        JobHandler handler = worker.once() ? job -> Once.run(records, job, () -> plain.handle(job)) : plain;
        String jobType = Delegates.isJavaCode(worker.value())
                ? worker.value()
                : context.getEnvironment().resolveRequiredPlaceholders(worker.value());
        add(jobType, new Work(method.toString(), handler, worker.concurrency()));
    }

    private void addReader(Annotated<FeedHandler> method) {
        requireStore(method);
        if (!List.of(method.method().getParameterTypes()).equals(List.of(Api.FeedEntry.class))) {
            throw new SetupException(method + " can't follow the feed.", "Give it one parameter, an Api.FeedEntry.");
        }
        var other = readers.put(method.annotation().value(), method);
        if (other != null) {
            throw new SetupException(other + " and " + method + " would share a position.", "Give each its own name.");
        }
    }

    private void addHandlers(List<Annotated<EventHandler>> methods) {
        if (store == null && !methods.isEmpty()) {
            LOG.warn("There is no database, so " + methods + " act again if a call is repeated after a restart");
        }
        usesStore |= store != null && !methods.isEmpty();
        var handlers = new EventHandlers(methods, store == null ? HandlerStore.inMemory() : store);
        handlers.workers().forEach((jobType, it) -> add(jobType, new Work("an @EventHandler", it, 0)));
        endpoint = handlers.endpoint(properties.handlers());
        if (endpoint != null && !context.containsBean(QuorateAutoConfiguration.FILTER)) {
            LOG.warn("There is no servlet container. Pass the engine's calls to QuorateRuntime.endpoint(), or give"
                    + " the handlers a jobType");
        }
    }

    private Store requireStore(Annotated<?> method) {
        if (store == null) {
            throw new SetupException(
                    method + " needs a database to record what it has done.",
                    "Add spring-boot-starter-jdbc and a data source. With several, define a JdbcStore bean.");
        }
        usesStore = true;
        return store;
    }

    private void add(String jobType, Work work) {
        Work other = works.put(jobType, work);
        if (other != null) {
            throw new SetupException(
                    other.owner() + " and " + work.owner() + " both serve " + jobType + ".", "Keep one of them.");
        }
    }

    private void addDelegate(String jobType) {
        works.putIfAbsent(jobType, new Work("a delegate", delegates, 0));
    }

    @Override
    public synchronized void start() {
        chores = Executors.newSingleThreadScheduledExecutor(work -> {
            // It is no daemon, so that an application without a web server stays up for its workers.
            var thread = new Thread(work, "quorate-chores");
            thread.setDaemon(!hasWork());
            return thread;
        });
        Duration keep = properties.store().keep();
        if (usesStore && keep != null) {
            repeat("remove old answers", Duration.ofHours(1), () -> store.removeOlderThan(keep));
        }
        if (hasWork()) {
            works.keySet().forEach(this::startWorker);
            readers.forEach((name, method) -> feeds.put(name, feed(method).start(listener(method))));
            repeat("look for jobs of Java code", properties.delegates().searchEvery(), this::search);
        }
    }

    private boolean hasWork() {
        return properties.workers().enabled()
                && !(works.isEmpty() && readers.isEmpty() && delegates.hasNothingToServe());
    }

    private void repeat(String what, Duration pause, Runnable chore) {
        var hasFailed = new AtomicBoolean();
        Runnable guarded = () -> {
            try {
                chore.run();
                hasFailed.set(false);
            } catch (RuntimeException error) {
                if (!hasFailed.getAndSet(true) && isRunning()) {
                    LOG.warn("Can't " + what + ", and keeps trying: " + error);
                }
            }
        };
        chores.scheduleWithFixedDelay(guarded, 0, pause.toMillis(), TimeUnit.MILLISECONDS);
    }

    private synchronized void startWorker(String jobType) {
        if (!isRunning() || workers.containsKey(jobType)) {
            return;
        }
        Work work = works.get(jobType);
        JobHandler handler = job -> {
            try {
                return work.handler().handle(job);
            } catch (Unfit unfit) {
                LOG.error("The job " + job.key() + " of the type " + jobType + " can't work: " + unfit.getMessage());
                throw new JobFailure(unfit.getMessage(), 0, null);
            }
        };
        Worker worker = quorate.worker(jobType)
                .name(context.getEnvironment().getProperty("spring.application.name", "spring"))
                .lease(properties.workers().lease())
                .concurrency(work.concurrency() == 0 ? properties.workers().concurrency() : work.concurrency())
                .start(handler);
        workers.put(jobType, worker);
    }

    /** Finds the job types of models that others have deployed, and of older versions of the application's own. */
    private void search() {
        if (delegates.hasNothingToServe()) {
            return;
        }
        // A backlog of other programs can fill the first list. The second has only what nobody asks for.
        Stream.<Supplier<Stream<String>>>of(
                        () -> quorate.listJobs().state("offered").stream().map(Api.JobItem::jobType),
                        () -> quorate.listJobs().state("unserved").stream().map(Api.JobItem::jobType),
                        () -> quorate.listDispatches().state("calling").stream().map(Api.Dispatch::receiver))
                .forEach(list -> list.get().limit(SEARCH_JOBS_MAX).distinct().forEach(this::serves));
    }

    /** Whether this application does the jobs of a type. If it may and has not done so yet, it begins now. */
    public boolean serves(String jobType) {
        if (!isRunning() || !hasWork()) {
            return false;
        }
        if (!works.containsKey(jobType) && !delegates.ignores(jobType) && !delegates.hasNothingToServe()) {
            if (delegates.serves(jobType) && works.size() < SEARCH_JOBS_MAX) {
                addDelegate(jobType);
            } else if (leftToOthers.size() < SEARCH_JOBS_MAX && leftToOthers.add(jobType)) {
                LOG.warn("Jobs of the type " + jobType + " are left to other programs. A model that is not on the"
                        + " class path reaches only beans that are delegates, and those of quorate.delegates.beans");
            }
        }
        if (works.containsKey(jobType)) {
            startWorker(jobType);
        }
        return works.containsKey(jobType);
    }

    /** Gives the methods with {@link FeedHandler} all facts up to now, in the caller's thread. */
    public void catchUp() {
        feeds.keySet().stream().map(readers::get).forEach(method -> feed(method).drain(listener(method)));
    }

    private Feed.Builder feed(Annotated<FeedHandler> method) {
        FeedHandler reader = method.annotation();
        Feed.Builder feed = quorate.feed().positions(store.positions(reader.value()));
        return reader.definition().isEmpty() ? feed : feed.definition(reader.definition());
    }

    private static FeedListener listener(Annotated<FeedHandler> method) {
        return entry -> method.call(entry, null);
    }

    /** What answers the engine's calls, for an application without servlets. Empty if no method takes such calls. */
    public Optional<HandlerKit> endpoint() {
        return Optional.ofNullable(endpoint);
    }

    /** What keeps the application from working with the cluster, by the part that it concerns. */
    public Map<String, String> problems() {
        Map<String, String> problems = new TreeMap<>();
        try {
            quorate.withCallTimeout(Duration.ofSeconds(3)).getStatus().send().partitions().stream()
                    .filter(it -> it.leader() == null)
                    .forEach(it -> problems.put("partition " + it.partition(), "It has no leader."));
        } catch (RuntimeException error) {
            problems.put("cluster", error.toString());
        }
        workers.forEach((type, it) -> it.failure().ifPresent(why -> problems.put("worker " + type, why.toString())));
        feeds.forEach((name, it) -> it.failure().ifPresent(why -> problems.put("feed " + name, why.toString())));
        return problems;
    }

    /** Takes no more jobs, and waits for those that run. */
    @Override
    public void stop() {
        synchronized (this) {
            if (chores != null) {
                chores.shutdown();
                chores = null;
            }
        }
        long end = System.nanoTime() + properties.workers().grace().toNanos();
        workers.values().forEach(Worker::stop);
        feeds.values().forEach(Feed::close);
        workers.forEach((jobType, worker) -> {
            if (!worker.close(Duration.ofNanos(Math.max(0, end - System.nanoTime())))) {
                LOG.warn("Jobs of the type " + jobType + " did not end in time, and will be offered again");
            }
        });
        workers.clear();
        feeds.clear();
    }

    @Override
    public boolean isRunning() {
        return chores != null;
    }
}
