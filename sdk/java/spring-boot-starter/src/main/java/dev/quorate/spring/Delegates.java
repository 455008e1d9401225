package dev.quorate.spring;

import dev.quorate.client.Api;
import dev.quorate.client.BusinessError;
import dev.quorate.client.HandlerStore;
import dev.quorate.client.JobHandler;
import dev.quorate.client.Quorate;
import dev.quorate.client.Variables;
import java.lang.reflect.Method;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Semaphore;
import java.util.regex.Pattern;
import org.springframework.aop.framework.autoproxy.AutoProxyUtils;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.util.ClassUtils;
import org.springframework.util.ConcurrentLruCache;

/**
 * Does the jobs that the classes, delegates, listeners and bean calls of imported files become.
 *
 * <p>What the application's own files name runs as it is written. Any other deployed file reaches only that, the beans
 * that are delegates or listeners, and the beans of {@code quorate.delegates.beans}. It never makes a class load.
 */
final class Delegates implements JobHandler {
    private static final Pattern JOB_TYPE = Pattern.compile("(class|delegate|expression):.*", Pattern.DOTALL);
    private static final Pattern FIRST_NAME = Pattern.compile("[$#]\\{\\s*([\\p{L}\\w]+)\\s*(.*)}", Pattern.DOTALL);
    private static final int OUTLINES_MAX = 256;

    private final ConfigurableListableBeanFactory beans;
    private final QuorateProperties.Delegates settings;
    private final Expressions.Reach reach;
    private final HandlerStore store;
    private final Semaphore turns;
    private final ConcurrentLruCache<Version, Outline> outlines;
    /** The beans that are delegates or listeners, each with the name of its class. */
    private final Map<String, String> classes = new HashMap<>();

    private record Version(String key, int number) {}

    /** The store is null without a database. */
    Delegates(
            ConfigurableListableBeanFactory beans,
            Quorate quorate,
            QuorateProperties properties,
            Set<String> ownJobTypes,
            HandlerStore store) {
        this.beans = beans;
        this.settings = properties.delegates();
        this.reach = new Expressions.Reach(beans, settings.beans(), ownJobTypes, quorate);
        this.store = store;
        this.turns = new Semaphore(properties.workers().concurrency(), true);
        this.outlines = new ConcurrentLruCache<>(
                OUTLINES_MAX, it -> Outline.of(quorate.getDefinition(it.key()).version(it.number()).send().xml()));
        for (String name : beans.getBeanNamesForType(Object.class, true, false)) {
            Class<?> type = AutoProxyUtils.determineTargetClass(beans, name);
            if (type != null && OtherEngines.isDelegate(type)) {
                classes.put(name, ClassUtils.getUserClass(type).getName());
            }
        }
        for (String name : settings.beans()) {
            if (!beans.containsBean(name)) {
                throw new SetupException("There is no bean " + name + ".", "Mend quorate.delegates.beans.");
            }
        }
    }

    boolean ignores(String jobType) {
        return !isJavaCode(jobType) || settings.ignore().contains(jobType);
    }

    static boolean isJavaCode(String jobType) {
        return JOB_TYPE.matcher(jobType).matches();
    }

    boolean hasNothingToServe() {
        return !settings.enabled() || classes.isEmpty() && settings.beans().isEmpty() && reach.ownJobTypes().isEmpty();
    }

    /** Whether this application may do jobs of the type. */
    boolean serves(String jobType) {
        if (ignores(jobType)) {
            return false;
        }
        String code = jobType.substring(jobType.indexOf(':') + 1);
        if (reach.ownJobTypes().contains(jobType)) {
            return true;
        }
        if (jobType.startsWith("expression:")) {
            var call = FIRST_NAME.matcher(code);
            return call.matches() && settings.beans().contains(call.group(1));
        }
        return jobType.startsWith("class:") ? classes.containsValue(code) : classes.containsKey(beanName(code));
    }

    private static String beanName(String expression) {
        var name = FIRST_NAME.matcher(expression);
        return name.matches() && name.group(2).isEmpty() ? name.group(1) : null;
    }

    @Override
    public Object handle(Api.Job job) throws Exception {
        Site site = Site.of(job, outlines.get(new Version(job.definitionKey(), job.definitionVersion())));
        turns.acquire();
        try {
            return report(Variables.of(store == null ? run(job, site) : runOnce(job, site)));
        } finally {
            turns.release();
        }
    }

    /** As in the Java engines, a BpmnError keeps what was booked, unless a transactional method has thrown it. */
    private Object runOnce(Api.Job job, Site site) throws Exception {
        Map<String, Object> outcome = new HashMap<>();
        try {
            return Once.run(store, job, () -> {
                outcome.putAll(run(job, site));
                return outcome;
            });
        } catch (RuntimeException error) {
            boolean isRolledBack = error.getClass().getSimpleName().equals("UnexpectedRollbackException");
            if (isRolledBack && outcome.containsKey("error")) {
                return outcome;
            }
            throw error;
        }
    }

    private static Object report(Variables outcome) {
        Variables variables = Variables.of(outcome.get("variables"));
        if (outcome.containsKey("error")) {
            throw new BusinessError(outcome.text("error"), outcome.text("message"), variables);
        }
        return variables;
    }

    /** Runs the code. The outcome has its variables, and its business error if it threw one. */
    private Map<String, Object> run(Api.Job job, Site site) throws Exception {
        var execution = new Execution(job, site, settings);
        addFields(execution);
        Map<String, Object> outcome = new HashMap<>();
        Map<String, Object> variables = new HashMap<>();
        try {
            String code = job.jobType().substring(job.jobType().indexOf(':') + 1);
            if (!job.jobType().startsWith("expression:")) {
                callDelegate(execution, code);
            } else if (site.takesResult()) {
                variables.put("result", OtherEngines.unwrap(reach.evaluate(code, execution)));
            } else {
                reach.evaluate(code, execution);
            }
        } catch (Exception thrown) {
            execution.throwIfRefused();
            Exception error = thrown instanceof Expressions.Thrown ? (Exception) thrown.getCause() : thrown;
            BusinessError business = OtherEngines.businessError(error).orElseThrow(() -> explained(error));
            if (site.isReport()) {
                throw new Unfit("The instance does not wait for a listener of " + site.event()
                        + ", so it can't catch the error " + business.code() + ".");
            }
            outcome.put("error", business.code());
            outcome.put("message", Objects.toString(business.getMessage(), ""));
            variables.putAll(business.variables());
        }
        Map<String, Object> changes = execution.changes();
        if (changes.containsKey("result") && variables.containsKey("result")) {
            throw new Unfit("The variable result carries the value of " + job.jobType() + ". Set another one.");
        }
        variables.putAll(changes);
        execution.throwIfRefused();
        outcome.put("variables", variables);
        return outcome;
    }

    private static Exception explained(Exception error) {
        return error instanceof ClassCastException
                ? new Unfit(error + ". If this is a variable, name its class in quorate.delegates.variable-types.")
                : error;
    }

    /** The engine gives a task's fields as variables, and the constant fields of a listener as headers. */
    private void addFields(Execution execution) {
        Site site = execution.site();
        if (site.event() != null) {
            execution.job().headers().forEach(it -> execution.fields().put(it.name(), it::value));
        }
        Map<String, String> fields = site.code() == null ? Map.of() : site.code().fields();
        fields.forEach((name, expression) -> {
            if (site.event() == null) {
                execution.fields().put(name, () -> site.variables().get(name));
            } else if (expression != null) {
                execution.fields().put(name, () -> reach.evaluate(expression, execution));
            }
        });
    }

    private void callDelegate(Execution execution, String code) throws Exception {
        boolean isClass = execution.job().jobType().startsWith("class:");
        List<String> names = classes.keySet().stream()
                .filter(it -> isClass ? classes.get(it).equals(code) : it.equals(beanName(code)))
                .toList();
        boolean isOwn = reach.ownJobTypes().contains(execution.job().jobType());
        if (names.size() == 1) {
            callDelegate(execution, beans.getBean(names.get(0)), beans.isPrototype(names.get(0)));
        } else if (!isOwn) {
            throw new Unfit("The beans " + names + " all have the class " + code + ". Name one as a delegate.");
        } else if (isClass) {
            callDelegate(execution, beans.createBean(load(code, execution.site())), true);
        } else if (beanName(code) != null && !beans.containsBean(beanName(code))) {
            throw missing("bean " + beanName(code));
        } else {
            var delegate = Optional.ofNullable(reach.evaluate(code, execution));
            callDelegate(execution, delegate.orElseThrow(() -> missing("delegate " + code)), false);
        }
    }

    private void callDelegate(Execution execution, Object delegate, boolean isNew) throws Exception {
        Method entry = OtherEngines.entry(delegate.getClass(), execution.site());
        Object view = reach.view(execution, false).as(entry.getParameterTypes()[0]);
        InjectedFields.with(delegate, isNew, execution, () -> Annotated.invoke(entry, delegate, view));
    }

    private Class<?> load(String name, Site site) {
        try {
            Class<?> type = ClassUtils.forName(name, beans.getBeanClassLoader());
            // Refuses a class that is no delegate before any of its code has run.
            OtherEngines.entry(type, site);
            return type;
        } catch (ClassNotFoundException | LinkageError error) {
            throw missing("class " + name + " (" + error + ")");
        }
    }

    private static Unfit missing(String what) {
        return new Unfit("The application has no " + what
                + ". Add it, or list the job type in quorate.delegates.ignore if another program serves it.");
    }
}
