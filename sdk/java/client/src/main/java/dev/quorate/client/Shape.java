package dev.quorate.client;

import java.lang.reflect.AccessibleObject;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The members of a record or a bean, as JSON sees them.
 *
 * @param isApi true for the records of {@link Api}, whose names are in snake case and whose durations are numbers
 */
record Shape(List<Member> members, boolean isApi) {
    /** Each of getter, setter and field may be null. */
    record Member(String name, Type type, Method getter, Method setter, Field field) {}

    private static final Pattern GETTER = Pattern.compile("(?:get|is)(\\p{Lu}.*)");
    private static final ClassValue<Shape> SHAPES = new ClassValue<>() {
        @Override
        protected Shape computeValue(Class<?> type) {
            boolean isApi = type.getDeclaringClass() == Api.class;
            return new Shape(type.isRecord() ? components(type, isApi) : properties(type), isApi);
        }
    };

    static Shape of(Class<?> type) {
        return SHAPES.get(type);
    }

    /** An application's records are often not public. If access is denied, the later call says so. */
    static <T extends AccessibleObject> T opened(T member) {
        member.trySetAccessible();
        return member;
    }

    private static List<Member> components(Class<?> type, boolean isApi) {
        List<Member> members = new ArrayList<>();
        for (RecordComponent it : type.getRecordComponents()) {
            String name = it.getName();
            if (isApi) {
                Wire wire = it.getAnnotation(Wire.class);
                name = wire != null ? wire.value() : name.replaceAll("[A-Z]", "_$0").toLowerCase(Locale.ROOT);
            }
            members.add(new Member(name, it.getGenericType(), opened(it.getAccessor()), null, null));
        }
        return members;
    }

    private static List<Member> properties(Class<?> type) {
        Map<String, Member> members = new TreeMap<>();
        if (type.getName().startsWith("java.")) {
            return List.of();
        }
        for (Field it : type.getFields()) {
            if (!Modifier.isStatic(it.getModifiers()) && !Modifier.isTransient(it.getModifiers())) {
                members.put(it.getName(), new Member(it.getName(), it.getGenericType(), null, null, opened(it)));
            }
        }
        for (Method it : type.getMethods()) {
            Matcher getter = GETTER.matcher(it.getName());
            if (getter.matches() && it.getParameterCount() == 0 && it.getReturnType() != void.class && !it.isBridge()
                    && !Modifier.isStatic(it.getModifiers()) && it.getDeclaringClass() != Object.class) {
                String rest = getter.group(1);
                boolean isAcronym = rest.length() > 1 && Character.isUpperCase(rest.charAt(1));
                String name = isAcronym ? rest : Character.toLowerCase(rest.charAt(0)) + rest.substring(1);
                Method setter = setter(type, "set" + rest, it.getReturnType());
                Field field = setter == null ? field(it.getDeclaringClass(), name) : null;
                members.put(name, new Member(name, it.getGenericReturnType(), opened(it), setter, field));
            }
        }
        return List.copyOf(members.values());
    }

    private static Method setter(Class<?> type, String name, Class<?> value) {
        try {
            return opened(type.getMethod(name, value));
        } catch (NoSuchMethodException none) {
            return null;
        }
    }

    private static Field field(Class<?> type, String name) {
        try {
            return opened(type.getDeclaredField(name));
        } catch (NoSuchFieldException none) {
            return null;
        }
    }
}
