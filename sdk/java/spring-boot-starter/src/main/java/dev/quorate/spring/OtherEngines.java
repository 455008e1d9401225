package dev.quorate.spring;

import dev.quorate.client.BusinessError;
import dev.quorate.client.Json;
import java.lang.reflect.Method;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.springframework.util.ClassUtils;

/** Knows the types of Flowable, Activiti and Camunda 7 by their names. */
final class OtherEngines {
    private static final Pattern PACKAGES = Pattern.compile("org\\.(flowable|activiti|camunda)\\..*");
    private static final List<String> INTERFACES = List.of("JavaDelegate", "ExecutionListener", "TaskListener");

    private OtherEngines() {}

    static boolean owns(Class<?> type) {
        return PACKAGES.matcher(type.getName()).matches();
    }

    /** Whether a class was written to be called by a model. */
    static boolean isDelegate(Class<?> type) {
        return Delegate.class.isAssignableFrom(type) || INTERFACES.stream().anyMatch(it -> has(type, it));
    }

    /** The method by which a class does the work of this site. It has one parameter. */
    static Method entry(Class<?> type, Site site) {
        List<String> wanted = site.event() == null
                ? List.of("JavaDelegate")
                : site.isOfTask() ? List.of("TaskListener") : List.of("ExecutionListener", "JavaDelegate");
        Stream<Class<?>> own = Delegate.class.isAssignableFrom(type) ? Stream.of(Delegate.class) : Stream.empty();
        return Stream.concat(own, wanted.stream().flatMap(it -> interfaces(type, it)))
                .flatMap(it -> Stream.of(it.getDeclaredMethods()))
                .filter(it -> it.getName().matches("execute|notify") && !it.isBridge())
                .findFirst()
                .orElseThrow(() -> new Unfit(ClassUtils.getUserClass(type).getName() + " implements neither "
                        + String.join(", ", wanted) + " nor " + Delegate.class.getName() + "."));
    }

    /** The business error that an exception is or wraps. */
    static Optional<BusinessError> businessError(Throwable thrown) throws Exception {
        for (Throwable error = thrown; error != null; error = error.getCause()) {
            if (error instanceof BusinessError own) {
                return Optional.of(own);
            }
            for (Class<?> type = error.getClass(); type != null; type = type.getSuperclass()) {
                if (owns(type) && type.getSimpleName().equals("BpmnError")) {
                    String code = (String) type.getMethod("getErrorCode").invoke(error);
                    return Optional.of(new BusinessError(code, error.getMessage() == null ? "" : error.getMessage()));
                }
            }
        }
        return Optional.empty();
    }

    /** The value inside Camunda's typed values, and the data of a JSON tree of Spin or Jackson. */
    static Object unwrap(Object value) throws Exception {
        if (value == null) {
            return null;
        }
        for (String[] step : new String[][] {{"TypedValueBuilder", "create"}, {"TypedValue", "getValue"}}) {
            var found = interfaces(value.getClass(), step[0]).findFirst();
            if (found.isPresent()) {
                return unwrap(found.get().getMethod(step[1]).invoke(value));
            }
        }
        for (Class<?> type = value.getClass(); type != null; type = type.getSuperclass()) {
            if (type.getName().matches(".*\\.(jackson\\.databind\\.JsonNode|spin\\.json\\.SpinJsonNode)")) {
                return Json.parse(value.toString());
            }
        }
        return value;
    }

    private static boolean has(Class<?> type, String name) {
        return interfaces(type, name).findAny().isPresent();
    }

    private static Stream<Class<?>> interfaces(Class<?> type, String name) {
        return allInterfaces(type).filter(it -> owns(it) && it.getSimpleName().equals(name));
    }

    private static Stream<Class<?>> allInterfaces(Class<?> type) {
        Stream<Class<?>> above =
                Stream.concat(Stream.ofNullable(type.getSuperclass()), Stream.of(type.getInterfaces()));
        Stream<Class<?>> itself = type.isInterface() ? Stream.of(type) : Stream.empty();
        return Stream.concat(itself, above.flatMap(OtherEngines::allInterfaces));
    }
}
