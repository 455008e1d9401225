package dev.quorate.junit;

import dev.quorate.client.Quorate;
import java.util.Optional;
import java.util.function.Supplier;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;
import org.junit.platform.commons.support.AnnotationSupport;

/**
 * Starts a {@link DevServer} for a test class, and ends it after the last test. The tests and their nested classes
 * share its instances and its clock. Use {@link QuorateTest}, or a static field with {@code RegisterExtension}.
 */
public final class QuorateExtension implements BeforeAllCallback, AfterAllCallback, ParameterResolver {
    private static final ExtensionContext.Namespace SPACE = ExtensionContext.Namespace.create(QuorateExtension.class);

    private final Supplier<DevServer.Builder> settings;

    /** The server, and the context of the class that has started it. */
    private record Started(DevServer server, String owner, QuorateExtension by) {}

    /** An extension for a server without endpoints. */
    public QuorateExtension() {
        settings = DevServer::builder;
    }

    /** An extension for a server with these settings, such as the endpoint of a handler on a free port. */
    public QuorateExtension(DevServer.Builder builder) {
        settings = () -> builder;
    }

    @Override
    public void beforeAll(ExtensionContext context) {
        Optional<QuorateTest> wish = AnnotationSupport.findAnnotation(context.getTestClass(), QuorateTest.class);
        Started started = started(context);
        boolean isOwn = started != null && started.owner().equals(context.getUniqueId());
        if (isOwn && started.by() != this) {
            throw new IllegalStateException("use either @QuorateTest or a field with a QuorateExtension, not both");
        }
        if (isOwn || started != null && wish.isEmpty()) {
            return;
        }
        DevServer server = settings.get().config(wish.map(QuorateTest::config).orElse("")).start();
        context.getStore(SPACE).put(Started.class, new Started(server, context.getUniqueId(), this));
        wish.map(QuorateTest::deploy).filter(it -> it.length > 0).ifPresent(server::deployResources);
    }

    @Override
    public void afterAll(ExtensionContext context) {
        Started started = started(context);
        if (started != null && started.owner().equals(context.getUniqueId())) {
            started.server().close();
        }
    }

    @Override
    public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
        Class<?> type = parameter.getParameter().getType();
        return type == DevServer.class || type == Quorate.class;
    }

    @Override
    public Object resolveParameter(ParameterContext parameter, ExtensionContext context) {
        // With the lifecycle PER_CLASS, the constructor runs before the callbacks.
        if (context.getTestMethod().isEmpty()) {
            beforeAll(context);
        }
        Started started = started(context);
        if (started == null) {
            throw new IllegalStateException("put the QuorateExtension into a static field, or on the class");
        }
        return parameter.getParameter().getType() == DevServer.class ? started.server() : started.server().client();
    }

    private static Started started(ExtensionContext context) {
        return context.getStore(SPACE).get(Started.class, Started.class);
    }
}
