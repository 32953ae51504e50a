package samsa;

import java.lang.reflect.Modifier;
import java.util.*;
import org.springframework.beans.factory.support.DefaultSingletonBeanRegistry;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.core.env.*;
import org.springframework.test.context.*;

/**
 * Points a Spring test at the cluster of its {@link EmbeddedSamsa}, or otherwise at a bean of the type
 * {@link SamsaCluster}. Spring finds this class in META-INF/spring.factories.
 */
final class SpringCustomizerFactory implements ContextCustomizerFactory {
    private static final String NAME = "samsaCluster";

    @Override
    public ContextCustomizer createContextCustomizer(Class<?> test, List<ContextConfigurationAttributes> attributes) {
        EmbeddedSamsa embedded = AnnotatedElementUtils.findMergedAnnotation(test, EmbeddedSamsa.class);
        if (embedded != null) return new Customizer(embedded);
        boolean isNested = test.isMemberClass() && !Modifier.isStatic(test.getModifiers());
        return isNested ? createContextCustomizer(test.getEnclosingClass(), attributes) : ForBeans.INSTANCE;
    }

    /** There is only one, so that it does not keep tests from sharing a context. */
    private enum ForBeans implements ContextCustomizer {
        INSTANCE;

        @Override
        public void customizeContext(ConfigurableApplicationContext context, MergedContextConfiguration merged) {
            context.addBeanFactoryPostProcessor(beans -> SpringBeanSource.addTo(context));
        }
    }

    /** Spring shares a context between the classes whose customizers are equal. */
    private static final class Customizer implements ContextCustomizer {
        private final EmbeddedSamsa embedded;

        Customizer(EmbeddedSamsa embedded) {
            this.embedded = embedded;
        }

        @Override
        public void customizeContext(ConfigurableApplicationContext context, MergedContextConfiguration merged) {
            ConfigurableEnvironment environment = context.getEnvironment();
            EmbeddedCluster cluster =
                new EmbeddedCluster(embedded, environment::resolvePlaceholders, context.getClassLoader());
            Map<String, Object> properties = new HashMap<>();
            cluster.addSpringProperties((name, value) -> properties.put(name, value.get()));
            properties.put(cluster.addressProperty(), cluster.getBootstrapServers());
            environment.getPropertySources().addFirst(new MapPropertySource(NAME, properties));

            DefaultSingletonBeanRegistry beans = (DefaultSingletonBeanRegistry) context.getBeanFactory();
            beans.registerSingleton(NAME, cluster);
            if (cluster.broker != null) beans.registerSingleton("embeddedKafka", cluster.broker);
            // Spring destroys the first bean last, so the application's clients close before the cluster stops.
            beans.registerDisposableBean(NAME, cluster::stop);
        }

        @Override
        public boolean equals(Object other) {
            return other instanceof Customizer same && embedded.equals(same.embedded);
        }

        @Override
        public int hashCode() {
            return embedded.hashCode();
        }
    }
}
