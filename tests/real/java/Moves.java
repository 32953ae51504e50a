package shop;

import static org.junit.jupiter.api.Assertions.*;

import java.util.*;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.producer.*;
import org.junit.jupiter.api.*;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.beans.factory.annotation.*;
import org.springframework.beans.factory.config.BeanFactoryPostProcessor;
import org.springframework.boot.test.context.*;
import org.springframework.boot.testcontainers.service.connection.ServiceConnection;
import org.springframework.context.annotation.*;
import org.springframework.core.env.Environment;
import org.springframework.kafka.config.KafkaListenerEndpointRegistry;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.kafka.test.EmbeddedKafkaBroker;
import org.springframework.kafka.test.utils.*;
import org.springframework.test.annotation.DirtiesContext;
import org.springframework.test.context.*;
import org.springframework.test.context.junit.jupiter.SpringJUnitConfig;
import samsa.*;

/** Tests as they are written for Spring's own broker or for a container bean. */
@SpringBootTest
@EmbeddedSamsa(
    topics = {"orders", "audit"},
    partitions = 3,
    controlledShutdown = true,
    brokerProperties = "log.dir=${shop.not.set}")
@DirtiesContext
class BrokerBeanTest {
    @Autowired
    EmbeddedKafkaBroker broker;

    @Test
    void theBeanDescribesTheCluster(@Autowired SamsaCluster kafka, @Autowired KafkaListenerEndpointRegistry listeners) {
        assertEquals(kafka.getBootstrapServers(), broker.getBrokersAsString());
        assertEquals(kafka.getBootstrapServers(), System.getProperty("spring.kafka.bootstrap-servers"));
        assertEquals(3, broker.getPartitionsPerTopic());
        for (var each : listeners.getListenerContainers()) ContainerTestUtils.waitForAssignment(each, 3);
        var failure = assertThrows(UnsupportedOperationException.class, () -> broker.kafkaPorts(1));
        assertTrue(failure.getMessage().contains("kafkaPorts"), failure.getMessage());
    }

    @Test
    void topicsAreAddedAndConsumed() throws Exception {
        broker.addTopics("returns");
        broker.addTopics(new NewTopic("refunds", 1, (short) 1));
        assertEquals(Set.of("orders", "audit", "returns", "refunds"), broker.getTopics());
        assertNotNull(broker.addTopicsWithResults("returns").get("returns"));
        assertThrows(org.apache.kafka.common.KafkaException.class, () -> broker.addTopics("no good"));
        assertFalse(broker.getTopics().contains("no good"));
        assertThrows(org.apache.kafka.common.KafkaException.class, () -> broker.addTopics("returns"));
        assertThrows(IllegalArgumentException.class, () -> broker.addTopics(new NewTopic("refunds", 1, (short) 1)));
        assertThrows(IllegalArgumentException.class, () -> broker.addTopics(new NewTopic("wide", 1, (short) 9)));

        try (var producer = new KafkaProducer<Integer, String>(KafkaTestUtils.producerProps(broker));
             var all = consumerIn("all");
             var late = consumerIn("late")) {
            producer.send(new ProducerRecord<>("refunds", "early")).get();
            broker.consumeFromAllEmbeddedTopics(all);
            assertEquals(10, all.assignment().size());
            assertEquals("early", KafkaTestUtils.getSingleRecord(all, "refunds").value());

            assertThrows(IllegalStateException.class, () -> broker.consumeFromAnEmbeddedTopic(late, "missing"));
            broker.consumeFromAnEmbeddedTopic(late, true, "refunds");
            producer.send(new ProducerRecord<>("refunds", "late")).get();
            assertEquals("late", KafkaTestUtils.getSingleRecord(late, "refunds").value());
        }
    }

    Consumer<Integer, String> consumerIn(String group) {
        return new KafkaConsumer<>(KafkaTestUtils.consumerProps(group, "true", broker));
    }
}

@EmbeddedSamsa(topics = "orders")
class NoContextTest {
    @Test
    void theBrokerIsAParameter(EmbeddedKafkaBroker broker, SamsaCluster kafka) {
        kafka.post("/topics/orders/records", "{\"records\": [{\"value\": \"a book\"}]}");
        try (var consumer = new KafkaConsumer<Integer, String>(KafkaTestUtils.consumerProps("g", "true", broker))) {
            broker.consumeFromEmbeddedTopics(consumer, "orders");
            assertEquals("a book", KafkaTestUtils.getSingleRecord(consumer, "orders").value());
        }
    }

    @Test
    void theFirstUseOfATopicIsAsOnTheDefaultBrokerOfThisRelease(EmbeddedKafkaBroker broker) {
        boolean hasZooKeeper = EmbeddedKafkaBroker.class.getPackage().getImplementationVersion().startsWith("3.");
        try (var consumer = new KafkaConsumer<Integer, String>(KafkaTestUtils.consumerProps("g", "true", broker))) {
            assertEquals(hasZooKeeper ? 2 : 0, consumer.partitionsFor("new").size());
        }
    }
}

@SpringBootTest(properties = {"shop.security=SASL_SSL", "spring.kafka.consumer.auto-offset-reset=earliest"})
@DirtiesContext
class SecuredBeanTest {
    @TestConfiguration(proxyBeanMethods = false)
    static class Containers {
        @Value("${shop.security}")
        String security;
        SamsaCluster cluster;

        @Bean
        static BeanFactoryPostProcessor asksEarly(Environment environment) {
            return beans -> environment.getProperty("spring.kafka.bootstrap-servers");
        }

        @Bean
        DisposableBean client(@Value("${spring.kafka.bootstrap-servers}") String address) {
            return () -> System.out.println("the cluster outlives its client: " + cluster.isRunning());
        }

        @Bean
        @ServiceConnection
        SamsaCluster kafka() {
            return cluster = new SamsaCluster("--topic", "orders", "--topic", "invoices", "--security", security);
        }
    }

    @Test
    void theClusterGetsInjectedOptions(@Autowired KafkaTemplate<String, String> template, @Autowired SamsaCluster kafka) {
        template.send("orders", "a pen");
        assertEquals("invoice for a pen", kafka.untilRecords("invoices", 1).get(0).value());
    }
}

class SeveralClustersTest {
    static final String ADDRESS = "spring.kafka.bootstrap-servers", OF_CONSUMERS = "spring.kafka.consumer.bootstrap-servers";

    static class Two {
        @Bean SamsaCluster east() { return new SamsaCluster(); }
        @Bean SamsaCluster west() { return new SamsaCluster(); }
    }

    static class Connected {
        @Bean @ServiceConnection SamsaCluster north() { return new SamsaCluster(); }
    }

    static class Registrar {
        @Bean DynamicPropertyRegistrar registrar(SamsaCluster west) { return to -> to.add(ADDRESS, west::getBootstrapServers); }
    }

    @Nested
    @SpringJUnitConfig(Two.class)
    class Unmarked {
        @Test
        void noneIsChosen(@Autowired Environment environment, @Autowired List<SamsaCluster> all) {
            assertEquals(System.getProperty(ADDRESS), environment.getProperty(ADDRESS));
            assertTrue(all.stream().noneMatch(SamsaCluster::isRunning));
        }
    }

    @Nested
    @SpringJUnitConfig({Two.class, Connected.class})
    @DirtiesContext
    class Marked {
        @Test
        void theMarkedOneIsChosen(@Autowired Environment environment, @Qualifier("north") SamsaCluster north) {
            assertEquals(north.getBootstrapServers(), environment.getProperty(OF_CONSUMERS));
        }
    }

    @Nested
    @SpringJUnitConfig({Two.class, Connected.class, Registrar.class})
    @DirtiesContext
    class Registered {
        @Test
        void theRegistrarWins(@Autowired Environment environment, @Qualifier("west") SamsaCluster west) {
            assertEquals(west.getBootstrapServers(), environment.getProperty(ADDRESS));
            assertNull(environment.getProperty(OF_CONSUMERS));
        }
    }
}

/** The properties of production demand TLS, and two contexts name one port. */
@SpringBootTest(properties = {"spring.kafka.security.protocol=SSL", "spring.kafka.producer.security.protocol=SSL"})
abstract class AsInProduction {
    @Test
    void theProducerReachesTheCluster(@Autowired KafkaTemplate<String, String> template) throws Exception {
        assertEquals(0, template.send("returns", "a book").get().getRecordMetadata().offset());
    }
}

@EmbeddedSamsa(kraft = true, ports = 29_092, topics = {"orders", "returns"})
class FirstOnItsPortTest extends AsInProduction {}

@EmbeddedSamsa(kraft = true, ports = 29_092, topics = {"orders", "returns", "refunds"})
class SecondOnItsPortTest extends AsInProduction {}
