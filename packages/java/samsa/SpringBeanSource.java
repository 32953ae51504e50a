package samsa;

import java.lang.annotation.Annotation;
import java.util.*;
import java.util.concurrent.atomic.AtomicBoolean;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.env.*;

/**
 * Points Spring at the user's bean of the type {@link SamsaCluster}. The bean is created when a client first asks
 * for the address. Spring destroys beans in reverse order, so the cluster stops after that client.
 */
final class SpringBeanSource extends MapPropertySource {
    private static final String NAME = "samsaClusterBean";
    /** Spring's source for {@code @DynamicPropertySource} and {@code DynamicPropertyRegistrar}. */
    private static final String DYNAMIC = "Dynamic Test Properties";
    private static final String INJECTOR = "org.springframework.context.annotation.internalAutowiredAnnotationProcessor";
    private static final String CONNECTION = "org.springframework.boot.testcontainers.service.connection.ServiceConnection";

    private final ConfigurableApplicationContext context;
    private final List<String> beans;
    /** The value null stands for an address that is not known yet. */
    private final Map<String, Object> properties;
    private final AtomicBoolean hasWarned = new AtomicBoolean();

    private SpringBeanSource(ConfigurableApplicationContext context, List<String> beans, Map<String, Object> properties) {
        super(NAME, properties);
        this.context = context;
        this.beans = beans;
        this.properties = properties;
    }

    /** Call it when the beans are defined. It creates none, and leaves a context without a cluster as it is. */
    static void addTo(ConfigurableApplicationContext context) {
        List<String> beans = Arrays.asList(context.getBeanFactory().getBeanNamesForType(SamsaCluster.class, false, false));
        if (beans.isEmpty()) return;
        List<String> marked = new ArrayList<>(beans);
        marked.removeIf(bean -> beans.size() > 1 && !isMarked(bean, context));
        Map<String, Object> unknown = new HashMap<>();
        for (String name : SamsaCluster.SPRING_ADDRESSES) unknown.put(name, null);
        for (String name : SamsaCluster.SPRING_PROTOCOLS) unknown.put(name, null);
        context.getEnvironment().getPropertySources()
            .addFirst(new SpringBeanSource(context, marked.isEmpty() ? beans : marked, unknown));
    }

    @Override
    public Object getProperty(String name) {
        if (!properties.containsKey(name) || isSetByUser(name) || isSetByUser(SamsaCluster.SPRING_ADDRESS)) return null;
        if (properties.get(name) != null) return properties.get(name);
        // Until then, the user's configuration class would be created without its injected fields.
        if (!context.getBeanFactory().containsSingleton(INJECTOR)) return null;
        if (beans.size() == 1) return connect().get(name);
        if (name.equals(SamsaCluster.SPRING_ADDRESS) && !hasWarned.getAndSet(true)) {
            System.err.println("samsa: warning: " + name + " is not set to any of the clusters " + beans
                + "; mark only one of these beans as @Primary");
        }
        return null;
    }

    private Map<String, Object> connect() {
        SamsaCluster cluster = (SamsaCluster) context.getBeanFactory().getBean(beans.get(0));
        // An earlier context may have stopped a cluster that is kept in a static field.
        cluster.start();
        Map<String, Object> all = new HashMap<>();
        cluster.addSpringProperties((name, value) -> all.put(name, value.get()));
        // Spring Boot caches the names of a source, so those of certificates and credentials need a new one.
        context.getEnvironment().getPropertySources().replace(NAME, new SpringBeanSource(context, beans, all));
        return all;
    }

    private boolean isSetByUser(String name) {
        PropertySource<?> dynamic = context.getEnvironment().getPropertySources().get(DYNAMIC);
        return dynamic != null && dynamic.containsProperty(name);
    }

    private static boolean isMarked(String bean, ConfigurableApplicationContext context) {
        ConfigurableListableBeanFactory factory = context.getBeanFactory();
        if (!factory.containsBeanDefinition(bean)) return false;
        if (factory.getBeanDefinition(bean).isPrimary()) return true;
        Class<?> connection = EmbeddedCluster.typeOrNull(CONNECTION, context.getClassLoader());
        return connection != null && factory.findAnnotationOnBean(bean, connection.asSubclass(Annotation.class)) != null;
    }
}
