package moving;

import java.lang.invoke.MethodType;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;

/** An object whose methods are called by name. The three engines have nearly the same API, but share no type. */
record Any(Object value) {
    private static final Map<Class<?>, Method[]> METHODS = new ConcurrentHashMap<>();

    Any call(String name, Object... arguments) {
        Method method = Arrays.stream(METHODS.computeIfAbsent(value.getClass(), Class::getMethods))
                .filter(it -> it.getName().equals(name) && takes(it, arguments)).findFirst()
                .orElseThrow(() -> new IllegalArgumentException(value.getClass() + " has no such " + name));
        try {
            return new Any(method.invoke(value, arguments));
        } catch (InvocationTargetException error) {
            throw error.getCause() instanceof RuntimeException cause ? cause : new IllegalStateException(error);
        } catch (IllegalAccessException error) {
            throw new IllegalStateException(error);
        }
    }

    String text(String getter) {
        Object text = call(getter).value;
        return text == null ? null : text.toString();
    }

    /** The members of a list, or the results of a query. */
    List<Any> list() {
        return value instanceof List<?> list ? list.stream().map(Any::new).toList() : call("list").list();
    }

    private static boolean takes(Method method, Object[] arguments) {
        if (method.getParameterCount() != arguments.length) {
            return false;
        }
        MethodType boxed = MethodType.methodType(void.class, method.getParameterTypes()).wrap();
        return IntStream.range(0, arguments.length)
                .allMatch(at -> arguments[at] == null || boxed.parameterType(at).isInstance(arguments[at]));
    }
}
