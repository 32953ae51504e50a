package samsa;

import java.lang.annotation.*;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Gives the context of a Spring test a cluster, which lives as long as that context and is a bean of the type
 * {@link SamsaCluster}. With spring-kafka-test, there is also an {@code EmbeddedKafkaBroker}. Without a
 * Spring context, the cluster lives as long as the JUnit 5 class, whose methods take both as parameters.
 *
 * <p>The attributes have the names and defaults of {@code @EmbeddedKafka}. In a Spring context, their texts may
 * have placeholders such as {@code ${orders.topic}}.
 */
@Documented
@ExtendWith(EmbeddedExtension.class)
@Inherited
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.TYPE)
public @interface EmbeddedSamsa {
    /** Another name for {@link #count}. */
    int value() default 1;

    /** How many brokers. */
    int count() default 1;

    /** The topics that exist from the start. */
    String[] topics() default {};

    /** The partitions of these topics, and of those that clients create by using them. */
    int partitions() default 2;

    /** The port of each broker, where each follows the one before. 0 takes free ports, and with KRaft, so do ports that are in use. */
    int[] ports() default {0};

    /**
     * Configurations as lines of a properties file. {@code port} sets the first port, unless there are
     * {@code listeners}. A temporary directory replaces {@code log.dir} and {@code log.dirs}.
     */
    String[] brokerProperties() default {};

    /** A properties file on the class path, or a {@code file:} URL. {@link #brokerProperties} win over it. */
    String brokerPropertiesLocation() default "";

    /** A property of your own that also gets the addresses of the brokers. */
    String bootstrapServersProperty() default "";

    /** How many seconds {@code EmbeddedKafkaBroker.addTopics} waits for a topic. */
    int adminTimeout() default 10;

    /**
     * With false, the first use of a missing topic succeeds, as on Kafka with ZooKeeper. The default is that of
     * the {@code @EmbeddedKafka} on the class path, or otherwise true. It is an array only so that it can be unset.
     */
    boolean[] kraft() default {};

    /** This and the two timeouts make no difference, because there is no ZooKeeper. */
    int zookeeperPort() default 0;

    int zkConnectionTimeout() default 0;

    int zkSessionTimeout() default 0;

    /** Makes no difference, because all brokers stop together. Spring's broker with KRaft ignores it, too. */
    boolean controlledShutdown() default false;

    /** Further options of {@code samsa start}. They win over the other attributes. */
    String[] options() default {};
}
