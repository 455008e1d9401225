package dev.quorate.spring;

import dev.quorate.client.Json;
import dev.quorate.client.Quorate;
import jakarta.el.ELContext;
import jakarta.el.ELException;
import jakarta.el.ELResolver;
import jakarta.el.ExpressionFactory;
import jakarta.el.FunctionMapper;
import jakarta.el.VariableMapper;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.util.StringUtils;

/**
 * Evaluates the <code>${…}</code> of one job. Every name, member and call goes through this class.
 *
 * <p>An expression of the application's own files is its own code, and reaches all beans. Any other reaches only the
 * listed beans and plain data. None reaches a class.
 */
final class Expressions extends ELResolver {
    private static final ExpressionFactory FACTORY = ExpressionFactory.newInstance();
    private static final Set<String> METHODS_OF_DATA = Set.of(
            "compareTo", "contains", "containsKey", "doubleValue", "endsWith", "equals", "get", "intValue", "isEmpty",
            "length", "longValue", "size", "startsWith", "toLowerCase", "toString", "toUpperCase", "trim");

    private final Reach reach;
    private final Execution execution;
    private final String text;
    private final boolean isOwn;
    private final Set<Object> reachedBeans = Collections.newSetFromMap(new IdentityHashMap<>());

    /** What the expressions of all jobs may reach. */
    record Reach(BeanFactory beans, Set<String> listed, Set<String> ownJobTypes, Quorate quorate) {
        Object evaluate(String text, Execution execution) {
            return new Expressions(this, execution, text).evaluate();
        }

        EngineView view(Execution execution, boolean isTask) {
            return new EngineView(execution, isTask, quorate, text -> evaluate(text, execution));
        }
    }

    private Expressions(Reach reach, Execution execution, String text) {
        this.reach = reach;
        this.execution = execution;
        this.text = text;
        this.isOwn = Stream.of("expression:", "delegate:").anyMatch(it -> reach.ownJobTypes().contains(it + text));
    }

    private Object evaluate() {
        var context = new ELContext() {
            @Override
            public ELResolver getELResolver() {
                return Expressions.this;
            }

            @Override
            public FunctionMapper getFunctionMapper() {
                return null;
            }

            @Override
            public VariableMapper getVariableMapper() {
                return null;
            }
        };
        try {
            return FACTORY.createValueExpression(context, text, Object.class).getValue(context);
        } catch (ELException error) {
            if (error.getCause() instanceof Thrown thrown) {
                throw thrown;
            }
            throw execution.refuse("Can't evaluate " + text + ": " + error.getMessage());
        }
    }

    @Override
    public Object getValue(ELContext context, Object base, Object property) {
        context.setPropertyResolved(true);
        if (base == null) {
            return name(property.toString());
        }
        if (base instanceof Map<?, ?> map) {
            return map.get(property);
        }
        if (base instanceof List<?> list) {
            int at = FACTORY.coerceToType(property, Integer.class);
            return at < 0 || at >= list.size() ? null : list.get(at);
        }
        String getter = "get" + StringUtils.capitalize(property.toString());
        for (String name : List.of(getter, "is" + getter.substring(3), property.toString())) {
            if (base instanceof EngineView || !Overloads.named(base, name, isOwn).isEmpty()) {
                return invoke(context, base, name, null, new Object[0]);
            }
        }
        throw execution.refuse(text + " reads " + property + ", which a " + base.getClass().getName() + " lacks.");
    }

    private Object name(String name) {
        if (name.equals("execution") || name.equals("task") && execution.site().isOfTask()) {
            return reach.view(execution, name.equals("task"));
        }
        boolean isBean = (isOwn || reach.listed().contains(name)) && reach.beans().containsBean(name);
        // Whoever can set a variable must not be able to put it in the place of a bean that is called.
        String call = "(?<![\\w.])" + Pattern.quote(name) + "\\s*\\.\\s*\\w+\\s*\\(";
        boolean isCalled = isBean && Pattern.compile(call).matcher(text).find();
        if (!isCalled && execution.variableNames().contains(name)) {
            return confined(execution.variable(name));
        }
        if (!isBean) {
            String hint = isOwn ? "" : " that quorate.delegates.beans lists";
            throw execution.refuse(text + " names " + name + ", which is no variable, and no bean" + hint + ".");
        }
        Object bean = reach.beans().getBean(name);
        reachedBeans.add(bean);
        return bean;
    }

    @Override
    public Object invoke(ELContext context, Object base, Object method, Class<?>[] types, Object[] arguments) {
        context.setPropertyResolved(true);
        String name = method.toString();
        Object[] given = arguments == null ? new Object[0] : arguments;
        boolean isOpen = isOwn || base instanceof EngineView || reachedBeans.contains(base);
        if (!isOpen && !METHODS_OF_DATA.contains(name)) {
            throw execution.refuse(text + " may not call " + name + ": its file is not on the class path.");
        }
        try {
            if (base instanceof EngineView view) {
                return confined(view.call(name, given));
            }
            return confined(Overloads.call(base, Overloads.named(base, name, isOwn), name, given));
        } catch (Exception error) {
            throw new ELException(new Thrown(error));
        }
    }

    /** For other files a value is only data, so that no object leads them further into the application. */
    private Object confined(Object value) {
        return isOwn || value instanceof EngineView ? value : Json.parse(Json.write(value));
    }

    @Override
    public void setValue(ELContext context, Object base, Object property, Object value) {
        if (base != null) {
            throw execution.refuse(text + " assigns to a member. Only a whole variable can be set.");
        }
        context.setPropertyResolved(true);
        execution.setVariable(property.toString(), value);
    }

    @Override
    public Class<?> getType(ELContext context, Object base, Object property) {
        context.setPropertyResolved(true);
        return Object.class;
    }

    @Override
    public boolean isReadOnly(ELContext context, Object base, Object property) {
        context.setPropertyResolved(true);
        return base != null;
    }

    @Override
    public Class<?> getCommonPropertyType(ELContext context, Object base) {
        return Object.class;
    }

    /** What a called method has thrown, unlike a fault of the expression itself. */
    static final class Thrown extends RuntimeException {
        private static final long serialVersionUID = 1;

        Thrown(Exception cause) {
            super(cause);
        }
    }
}
