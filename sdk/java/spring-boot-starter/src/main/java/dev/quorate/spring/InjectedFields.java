package dev.quorate.spring;

import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.util.ReflectionUtils;
import org.springframework.util.StringUtils;

/**
 * Injects the fields of a model into a delegate. Only members of an engine's type Expression are set. Each gets an
 * object that asks the job of its thread, so jobs that share a bean never see each other's values.
 */
final class InjectedFields {
    private static final ThreadLocal<Execution> CURRENT = new ThreadLocal<>();

    private InjectedFields() {}

    /** Runs the work with the fields of the execution in the delegate, which is shared unless it is new. */
    static void with(Object delegate, boolean isNew, Execution execution, Callable<?> work) throws Exception {
        Object target = Objects.requireNonNullElse(AopProxyUtils.getSingletonTarget(delegate), delegate);
        for (String name : execution.fields().keySet()) {
            inject(target, isNew, execution, name);
        }
        CURRENT.set(execution);
        try {
            work.call();
        } finally {
            CURRENT.remove();
        }
    }

    private static void inject(Object target, boolean isNew, Execution execution, String name) throws Exception {
        Method setter = Stream.of(target.getClass().getMethods())
                .filter(it -> it.getName().equals("set" + StringUtils.capitalize(name)))
                .filter(it -> it.getParameterCount() == 1 && OtherEngines.owns(it.getParameterTypes()[0]))
                .findFirst()
                .orElse(null);
        Field field = ReflectionUtils.findField(target.getClass(), name);
        if (setter == null && field == null || target instanceof Delegate) {
            return;
        }
        Class<?> type = setter == null ? field.getType() : setter.getParameterTypes()[0];
        String kind = OtherEngines.owns(type) ? type.getSimpleName() : "";
        Object value;
        if (kind.equals("Expression")) {
            value = expression(type, name);
        } else if (kind.equals("FixedValue") && isNew) {
            value = type.getConstructor(Object.class).newInstance(execution.field(name));
        } else {
            throw new Unfit("The field " + name + " of " + target.getClass().getName() + " is a " + type.getName()
                    + ", so the model can't set it. Make it an Expression.");
        }
        if (setter == null) {
            ReflectionUtils.makeAccessible(field);
            field.set(target, value);
        } else {
            Annotated.invoke(setter, target, value);
        }
    }

    private static Object expression(Class<?> type, String name) {
        return Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, (proxy, method, arguments) ->
                switch (method.getName()) {
                    case "getValue" -> current(name).field(name);
                    case "getExpressionText" -> text(current(name), name);
                    case "equals" -> proxy == arguments[0];
                    case "hashCode" -> name.hashCode();
                    case "toString" -> "the field " + name;
                    default -> throw current(name).refuse("Expression." + method.getName() + " does not work here.");
                });
    }

    private static String text(Execution execution, String name) {
        Outline.Code code = execution.site().code();
        String expression = code == null ? null : code.fields().get(name);
        return expression == null ? Objects.toString(execution.field(name), null) : expression;
    }

    private static Execution current(String name) {
        Execution execution = CURRENT.get();
        if (execution == null) {
            throw new Unfit("The field " + name + " can be read only in the thread of its job.");
        }
        return execution;
    }
}
