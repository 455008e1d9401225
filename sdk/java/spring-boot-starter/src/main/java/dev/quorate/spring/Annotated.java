package dev.quorate.spring;

import dev.quorate.client.Answer;
import dev.quorate.client.Json;
import dev.quorate.client.Variables;
import java.lang.annotation.Annotation;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Type;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Future;
import java.util.function.BiFunction;
import org.springframework.aop.framework.autoproxy.AutoProxyUtils;
import org.springframework.aop.scope.ScopedProxyUtils;
import org.springframework.aop.support.AopUtils;
import org.springframework.beans.BeanUtils;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.core.DefaultParameterNameDiscoverer;
import org.springframework.core.MethodIntrospector;
import org.springframework.core.MethodParameter;
import org.springframework.core.ReactiveAdapterRegistry;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.core.annotation.AnnotationUtils;
import org.springframework.scheduling.annotation.Async;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/** An annotated method of a bean, with the binding of its parameters and its result. */
final class Annotated<A extends Annotation> {
    private final ConfigurableListableBeanFactory beans;
    private final String bean;
    private final Method method;
    private final A annotation;
    private final List<BiFunction<Object, Variables, Object>> parameters = new ArrayList<>();

    private Annotated(ConfigurableListableBeanFactory beans, String bean, Method method, A annotation) {
        this.beans = beans;
        this.bean = bean;
        this.method = method;
        this.annotation = annotation;
    }

    /** Finds the methods with an annotation. A parameter of the type {@code subject} gets the job, event or fact. */
    static <A extends Annotation> List<Annotated<A>> find(
            ConfigurableListableBeanFactory beans, Class<A> annotation, Class<?> subject) {
        List<Annotated<A>> found = new ArrayList<>();
        for (String name : beans.getBeanNamesForType(Object.class, true, false)) {
            Class<?> type = AutoProxyUtils.determineTargetClass(beans, name);
            if (type == null || ScopedProxyUtils.isScopedTarget(name)
                    || !AnnotationUtils.isCandidateClass(type, annotation)
                    || type.getName().startsWith("org.springframework.")) {
                continue;
            }
            MethodIntrospector.MetadataLookup<A> lookup =
                    method -> AnnotatedElementUtils.findMergedAnnotation(method, annotation);
            MethodIntrospector.selectMethods(ClassUtils.getUserClass(type), lookup)
                    .forEach((method, it) -> found.add(new Annotated<>(beans, name, method, it)));
        }
        found.sort((one, other) -> one.toString().compareTo(other.toString()));
        found.forEach(it -> it.bind(subject));
        return found;
    }

    private void bind(Class<?> subject) {
        Class<?> result = method.getReturnType();
        if (Future.class.isAssignableFrom(result) || CompletionStage.class.isAssignableFrom(result)
                || ReactiveAdapterRegistry.getSharedInstance().getAdapter(result) != null) {
            throw new SetupException(this + " returns before its work is done.", "Wait for the result in the method.");
        }
        if (AnnotatedElementUtils.hasAnnotation(method, Async.class)
                || AnnotatedElementUtils.hasAnnotation(method.getDeclaringClass(), Async.class)) {
            throw new SetupException(this + " returns before its work is done.", "Remove @Async.");
        }
        for (int at = 0; at < method.getParameterCount(); at++) {
            var parameter = new MethodParameter(method, at);
            if (parameter.getParameterType() == subject) {
                parameters.add((it, variables) -> it);
            } else if (parameter.getParameterType() == Variables.class) {
                parameters.add((it, variables) -> variables);
            } else if (parameter.hasParameterAnnotation(AllVariables.class)) {
                parameters.add((it, variables) -> convert("the variables", variables, parameter));
            } else {
                parameters.add(variable(parameter));
            }
        }
    }

    private BiFunction<Object, Variables, Object> variable(MethodParameter parameter) {
        parameter.initParameterNameDiscovery(new DefaultParameterNameDiscoverer());
        Variable given = parameter.getParameterAnnotation(Variable.class);
        String name = given == null || given.value().isEmpty() ? parameter.getParameterName() : given.value();
        if (name == null) {
            throw new SetupException(
                    "The parameters of " + this + " have no names.", "Compile with -parameters, or use @Variable.");
        }
        boolean isOptional = parameter.getParameterType() == Optional.class;
        boolean isRequired = !isOptional && (given == null || given.required());
        return (it, variables) -> {
            Object value = variables.get(name);
            if (value == null && (isRequired || parameter.getParameterType().isPrimitive())) {
                throw new Unfit(this + " needs the variable " + name + ", which is not set.");
            }
            Object bound = value == null ? null : convert("the variable " + name, value, parameter.nestedIfOptional());
            return isOptional ? Optional.ofNullable(bound) : bound;
        };
    }

    private Object convert(String what, Object value, MethodParameter parameter) {
        Type type = parameter.getNestedGenericParameterType();
        try {
            return Json.convert(value, type);
        } catch (IllegalArgumentException error) {
            throw new Unfit(this + " can't take " + what + " as " + type.getTypeName() + ": " + error.getMessage());
        }
    }

    A annotation() {
        return annotation;
    }

    Method method() {
        return method;
    }

    /** Refuses a method whose result has no members, and no variable to take it. */
    void checkResult(String variable) {
        Class<?> type = method.getReturnType();
        if (type == Answer.class || Throwable.class.isAssignableFrom(type)) {
            throw new SetupException(
                    this + " returns its " + type.getSimpleName() + ", which would count as success.",
                    "Return variables, or throw a BusinessError. A pre-event needs @EventHandler.");
        }
        boolean isList = type.isArray() || Collection.class.isAssignableFrom(type);
        if ((isList || BeanUtils.isSimpleValueType(type)) && variable.isEmpty()) {
            throw new SetupException(
                    this + " returns a " + type.getSimpleName() + ", which has no names for variables.",
                    "Name its variable with result = \"…\", or return a map or a record.");
        }
    }

    /** Calls the method through the bean's proxy, so that its transactions and other advice hold. */
    Object call(Object subject, Variables variables) throws Exception {
        Object target = beans.getBean(bean);
        Object[] arguments = parameters.stream().map(it -> it.apply(subject, variables)).toArray();
        return invoke(AopUtils.selectInvocableMethod(method, target.getClass()), target, arguments);
    }

    /** A method's result as variables: under the name, or its own members if the name is empty. */
    static Object named(String variable, Object result) {
        return variable.isEmpty() ? result : Collections.singletonMap(variable, result);
    }

    /** Calls a method, and throws what it throws. */
    static Object invoke(Method method, Object target, Object... arguments) throws Exception {
        ReflectionUtils.makeAccessible(method);
        try {
            return method.invoke(target, arguments);
        } catch (InvocationTargetException error) {
            throw error.getCause() instanceof Exception cause ? cause : new Exception(error.getCause());
        }
    }

    @Override
    public String toString() {
        return method.getDeclaringClass().getSimpleName() + "." + method.getName();
    }
}
