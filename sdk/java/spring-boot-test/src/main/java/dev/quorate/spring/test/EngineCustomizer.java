package dev.quorate.spring.test;

import dev.quorate.client.Handler;
import dev.quorate.client.HandlerKit;
import dev.quorate.client.HandlerServer;
import dev.quorate.junit.DevServer;
import dev.quorate.spring.ModelFiles;
import dev.quorate.spring.QuorateProperties;
import dev.quorate.spring.QuorateRuntime;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.function.Supplier;
import org.springframework.beans.factory.support.DefaultSingletonBeanRegistry;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.env.MapPropertySource;
import org.springframework.test.context.ContextConfigurationAttributes;
import org.springframework.test.context.ContextCustomizer;
import org.springframework.test.context.ContextCustomizerFactory;
import org.springframework.test.context.MergedContextConfiguration;
import org.springframework.test.context.TestContextAnnotationUtils;

/** Starts the server of a {@link QuorateBootTest}. Equal settings let Spring share the context. */
record EngineCustomizer(List<String> endpoints, List<String> others, String config) implements ContextCustomizer {
    @Override
    public void customizeContext(ConfigurableApplicationContext context, MergedContextConfiguration merged) {
        Supplier<QuorateRuntime> runtime = () -> context.getBean(QuorateRuntime.class);
        String secret = UUID.randomUUID().toString();
        // The server must know the handlers' port before the application has one, if it ever gets one.
        Handler application = event -> runtime.get().endpoint()
                .orElseThrow(() -> new IllegalStateException("The application has no @EventHandler for " + event))
                .answer(event);
        HandlerServer relay =
                HandlerKit.builder(application).secret(secret).store((key, work) -> work.apply(null)).serve(0);
        DevServer server;
        try {
            server = server(context, "http://127.0.0.1:" + relay.port(), secret);
        } catch (RuntimeException error) {
            relay.close();
            throw error;
        }
        var beans = (DefaultSingletonBeanRegistry) context.getBeanFactory();
        beans.registerSingleton("quorateTestEngine", new TestEngine(server, runtime));
        beans.registerDisposableBean("quorateTestEngine", () -> {
            try (relay) {
                server.close();
            }
        });

        Map<String, Object> settings = new HashMap<>();
        settings.put("quorate.addresses", server.address());
        List.of("token", "user", "password", "tenant", "authority").forEach(it -> settings.put("quorate." + it, ""));
        settings.put("quorate.call-timeout", "60s");
        settings.put("quorate.handlers.secret", secret);
        settings.put("quorate.handlers.former-secret", "");
        // A new server gives out the same keys as the last, whose records may still be in the database.
        settings.put("quorate.store.scope", "test-" + UUID.randomUUID());
        context.getEnvironment().getPropertySources().addFirst(new MapPropertySource("quorateTest", settings));
    }

    private DevServer server(ConfigurableApplicationContext context, String url, String secret) {
        List<String> patterns = Binder.get(context.getEnvironment())
                .bind("quorate.models", Bindable.listOf(String.class))
                .orElse(List.of(QuorateProperties.MODELS));
        Set<String> own = ModelFiles.find(context, patterns).endpoints();
        own.addAll(endpoints);
        DevServer.Builder builder = DevServer.builder().config(config);
        for (String other : others) {
            String[] parts = context.getEnvironment().resolveRequiredPlaceholders(other).split("=", 2);
            if (parts.length != 2) {
                throw new IllegalArgumentException("otherEndpoints has " + other + "; write name=url");
            }
            own.remove(parts[0]);
            builder.endpoint(parts[0], parts[1]);
        }
        own.forEach(name -> builder.endpoint(name, url, secret));
        return builder.start();
    }

    static final class Factory implements ContextCustomizerFactory {
        @Override
        public ContextCustomizer createContextCustomizer(Class<?> test, List<ContextConfigurationAttributes> unused) {
            var it = TestContextAnnotationUtils.findMergedAnnotation(test, QuorateBootTest.class);
            return it == null
                    ? null
                    : new EngineCustomizer(List.of(it.endpoints()), List.of(it.otherEndpoints()), it.config());
        }
    }
}
