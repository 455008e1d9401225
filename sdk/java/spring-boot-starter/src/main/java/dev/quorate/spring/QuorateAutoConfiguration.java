package dev.quorate.spring;

import dev.quorate.client.Quorate;
import jakarta.servlet.Filter;
import javax.sql.DataSource;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.AutoConfigureOrder;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.boot.autoconfigure.condition.ConditionalOnWebApplication;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.context.properties.bind.BindException;
import org.springframework.boot.context.properties.bind.BindHandler;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.bind.UnboundConfigurationPropertiesException;
import org.springframework.boot.context.properties.bind.handler.NoUnboundElementsBindHandler;
import org.springframework.boot.context.properties.source.ConfigurationProperty;
import org.springframework.boot.context.properties.source.UnboundElementsSourceFilter;
import org.springframework.boot.web.servlet.FilterRegistrationBean;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.Ordered;
import org.springframework.core.env.Environment;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.util.StringUtils;

/** The starter's beans. An application's own {@link Quorate} or {@link Store} takes the place of these. */
@AutoConfiguration
// The data source must be known by now, and Spring Boot 3 and 4 have other names for what makes it.
@AutoConfigureOrder(Ordered.LOWEST_PRECEDENCE)
@EnableConfigurationProperties(QuorateProperties.class)
public class QuorateAutoConfiguration {
    static final String FILTER = "quorateHandlerFilter";

    private static final String HEALTH = "management.health.quorate.enabled";

    @Bean
    @ConditionalOnMissingBean
    Quorate quorate(QuorateProperties properties) {
        var builder = Quorate.builder().addresses(properties.addresses()).callTimeout(properties.callTimeout());
        boolean hasUser = StringUtils.hasText(properties.user());
        if (hasUser != StringUtils.hasLength(properties.password())
                || hasUser && StringUtils.hasText(properties.token())) {
            throw new SetupException(
                    "quorate.user and quorate.password go together, and without quorate.token.", "Choose one way.");
        }
        if (hasUser) {
            builder.password(properties.user(), properties.password());
        } else if (StringUtils.hasText(properties.token())) {
            builder.token(properties.token());
        }
        if (StringUtils.hasText(properties.tenant())) {
            builder.tenant(properties.tenant());
        }
        return (properties.authority() == null ? builder : builder.authority(properties.authority())).build();
    }

    @Bean
    QuorateRuntime quorateRuntime(ConfigurableApplicationContext context, Quorate quorate, QuorateProperties settings) {
        refuseUnknownProperties(context.getEnvironment());
        return new QuorateRuntime(context, quorate, settings);
    }

    /** Spring's own ignoreUnknownFields=false would also refuse a known path or time that is left empty. */
    private static void refuseUnknownProperties(Environment environment) {
        var strict = new NoUnboundElementsBindHandler(BindHandler.DEFAULT, new UnboundElementsSourceFilter());
        try {
            Binder.get(environment).bind("quorate", Bindable.of(QuorateProperties.class), strict);
        } catch (BindException error) {
            if (!(error.getCause() instanceof UnboundConfigurationPropertiesException unbound)) {
                throw error;
            }
            var names = unbound.getUnboundProperties().stream()
                    .filter(it -> !environment.resolvePlaceholders(it.getValue().toString()).isEmpty())
                    .map(ConfigurationProperty::getName)
                    .toList();
            if (!names.isEmpty()) {
                throw new SetupException("Quorate has no properties " + names + ".", "See QuorateProperties.");
            }
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(name = "org.springframework.jdbc.core.JdbcTemplate")
    @ConditionalOnBean(DataSource.class)
    static class Database {
        @Bean
        @ConditionalOnMissingBean(Store.class)
        JdbcStore quorateStore(
                ObjectProvider<DataSource> sources,
                ObjectProvider<PlatformTransactionManager> managers,
                QuorateProperties properties) {
            if (sources.getIfUnique() == null || managers.getIfUnique() == null) {
                throw new SetupException(
                        "It is not clear in which database and transaction Quorate's records belong.",
                        "Make one data source and one transaction manager primary, or define a JdbcStore bean.");
            }
            return new JdbcStore(sources.getObject(), managers.getObject(), properties.store());
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnWebApplication(type = ConditionalOnWebApplication.Type.SERVLET)
    static class Servlets {
        @Bean(FILTER)
        FilterRegistrationBean<Filter> filter(ObjectProvider<QuorateRuntime> runtime, QuorateProperties properties) {
            var filter = new FilterRegistrationBean<Filter>(new HandlerFilter(() -> runtime.getObject().endpoint()));
            filter.addUrlPatterns(properties.handlers().path());
            // A signature proves the caller. Without one, the call must pass the application's security first.
            boolean isSigned = StringUtils.hasText(properties.handlers().secret());
            filter.setOrder(isSigned ? Ordered.HIGHEST_PRECEDENCE + 10 : Ordered.LOWEST_PRECEDENCE);
            return filter;
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(name = "org.springframework.boot.actuate.health.HealthIndicator")
    @ConditionalOnProperty(name = HEALTH, matchIfMissing = true)
    static class HealthOfBoot3 {
        @Bean
        org.springframework.boot.actuate.health.HealthIndicator quorateHealthIndicator(QuorateRuntime runtime) {
            return () -> {
                var problems = runtime.problems();
                return org.springframework.boot.actuate.health.Health.status(problems.isEmpty() ? "UP" : "DOWN")
                        .withDetails(problems)
                        .build();
            };
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(name = "org.springframework.boot.health.contributor.HealthIndicator")
    @ConditionalOnProperty(name = HEALTH, matchIfMissing = true)
    static class HealthOfBoot4 {
        @Bean
        org.springframework.boot.health.contributor.HealthIndicator quorateHealthIndicator(QuorateRuntime runtime) {
            return () -> {
                var problems = runtime.problems();
                return org.springframework.boot.health.contributor.Health.status(problems.isEmpty() ? "UP" : "DOWN")
                        .withDetails(problems)
                        .build();
            };
        }
    }
}
