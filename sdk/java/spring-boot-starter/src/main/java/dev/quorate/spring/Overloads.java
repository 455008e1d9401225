package dev.quorate.spring;

import dev.quorate.client.Json;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.Type;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import org.springframework.aop.support.AopUtils;
import org.springframework.util.ClassUtils;

/** Chooses the method that an expression calls, and converts variables to its parameters. */
final class Overloads {
    private Overloads() {}

    /** A method with arguments that fit it. Each conversion and the use of varargs adds to the cost. */
    private record Fit(Method method, Object[] arguments, int cost) {}

    /** The methods of this name that a file may call. Other files get none that Java or Spring add to a bean. */
    static List<Method> named(Object target, String name, boolean isOwn) {
        if (target instanceof Class || target instanceof ClassLoader || name.equals("getClass")) {
            return List.of();
        }
        Class<?> type = AopUtils.isCglibProxy(target) ? ClassUtils.getUserClass(target) : target.getClass();
        return Stream.of(type.getMethods())
                .filter(it -> it.getName().equals(name) && !it.isBridge())
                .map(it -> ClassUtils.getPubliclyAccessibleMethodIfPossible(it, type))
                .filter(it -> isOwn || type.getName().startsWith("java.") || isOfApplication(it))
                .distinct()
                .toList();
    }

    private static boolean isOfApplication(Method method) {
        String owner = method.getDeclaringClass().getName();
        return !Modifier.isStatic(method.getModifiers())
                && !owner.equals(Object.class.getName())
                && !owner.startsWith("org.springframework.");
    }

    static Object call(Object target, List<Method> methods, String name, Object[] arguments) throws Exception {
        String shown = ClassUtils.getUserClass(target).getName() + "." + name;
        List<Fit> fits = new ArrayList<>();
        StringBuilder reasons = new StringBuilder();
        for (Method method : methods) {
            try {
                fits.add(fit(method, arguments));
            } catch (IllegalArgumentException error) {
                reasons.append(" ").append(error.getMessage());
            }
        }
        if (fits.isEmpty()) {
            throw new Unfit("No method " + shown + " that a model may call fits the arguments." + reasons);
        }
        fits.sort(Comparator.comparingInt(Fit::cost));
        if (fits.size() > 1 && fits.get(0).cost() == fits.get(1).cost()) {
            throw new Unfit("Several methods " + shown + " fit the arguments equally. Give them different names.");
        }
        return Annotated.invoke(fits.get(0).method(), target, fits.get(0).arguments());
    }

    private static Fit fit(Method method, Object[] given) {
        int count = method.getParameterCount();
        Object[] arguments = given.clone();
        if (method.isVarArgs() && given.length >= count - 1) {
            arguments = Arrays.copyOf(given, count);
            arguments[count - 1] = Arrays.asList(given).subList(count - 1, given.length);
        }
        if (arguments.length != count) {
            throw new IllegalArgumentException("One takes " + count + ", not " + given.length + ".");
        }
        int cost = method.isVarArgs() ? 1 : 0;
        for (int at = 0; at < count; at++) {
            Class<?> type = method.getParameterTypes()[at];
            Object value = arguments[at];
            boolean isExact = value == null || ClassUtils.resolvePrimitiveIfNecessary(type) == value.getClass();
            cost += isExact ? 0 : ClassUtils.isAssignableValue(type, value) ? 1 : 3;
            arguments[at] = argument(value, type, method.getGenericParameterTypes()[at]);
        }
        return new Fit(method, arguments, cost);
    }

    private static Object argument(Object value, Class<?> type, Type generic) {
        if (value instanceof EngineView view) {
            if (!EngineView.fits(type)) {
                throw new IllegalArgumentException("The execution is no " + type.getName() + ".");
            }
            return view.as(type);
        }
        if (value == null && type.isPrimitive()) {
            throw new IllegalArgumentException("Null is no " + type.getName() + ".");
        }
        // The elements of a list may need converting although the list itself fits.
        if (value == null || generic == type && ClassUtils.isAssignableValue(type, value)) {
            return value;
        }
        return type == String.class && value instanceof Number ? value.toString() : Json.convert(value, generic);
    }
}
