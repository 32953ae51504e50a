package shop;

import static org.junit.jupiter.api.Assertions.*;

import java.util.*;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.producer.*;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.kafka.test.EmbeddedKafkaBroker;
import org.springframework.kafka.test.utils.KafkaTestUtils;
import samsa.*;

/** Tests for the releases of spring-kafka-test whose EmbeddedKafkaBroker is a class. */
@SpringBootApplication
class Boot2 {
    static Consumer<Integer, String> consumerIn(String group, EmbeddedKafkaBroker broker) {
        return new KafkaConsumer<>(KafkaTestUtils.consumerProps(group, "true", broker));
    }
}

@SpringBootTest
@EmbeddedSamsa(topics = "orders", partitions = 3)
class BrokerBeanTest {
    @Autowired
    EmbeddedKafkaBroker broker;

    @Test
    void theApplicationWritesToTheBean(@Autowired KafkaTemplate<String, String> template) {
        assertEquals(3, broker.getPartitionsPerTopic());
        try (Consumer<Integer, String> consumer = Boot2.consumerIn("all", broker)) {
            broker.consumeFromAllEmbeddedTopics(consumer);
            assertEquals(3, consumer.assignment().size());
            template.send("orders", "a book");
            assertEquals("a book", KafkaTestUtils.getSingleRecord(consumer, "orders").value());
        }
    }
}

@EmbeddedSamsa(count = 2)
class NoContextTest {
    @Test
    void theParameterDescribesTheCluster(EmbeddedKafkaBroker broker, SamsaCluster kafka) {
        broker.afterPropertiesSet();
        assertEquals(kafka.getBootstrapServers(), broker.getBrokerAddresses()[0] + "," + broker.getBrokerAddress(1));
        broker.doWithAdmin(admin -> assertEquals(2, assertDoesNotThrow(() -> admin.describeCluster().nodes().get()).size()));
        Exception failure = assertThrows(UnsupportedOperationException.class, () -> broker.getKafkaServer(0));
        assertTrue(failure.getMessage().contains("getKafkaServer"), failure.getMessage());
        assertThrows(UnsupportedOperationException.class, () -> broker.brokerProperty("num.partitions", 5));
    }

    @Test
    void aTopicThatIsCreatedOnFirstUseIsOnAllBrokers(EmbeddedKafkaBroker broker) {
        try (Producer<Integer, String> producer = new KafkaProducer<>(KafkaTestUtils.producerProps(broker))) {
            assertEquals(2, producer.partitionsFor("unknown").get(0).replicas().length);
        }
    }

    @Test
    void topicsAreAddedAndConsumed(EmbeddedKafkaBroker broker) throws Exception {
        broker.addTopics("returns");
        broker.addTopics(new NewTopic("refunds", 1, (short) 1));
        assertEquals(new HashSet<>(Arrays.asList("returns", "refunds")), broker.getTopics());
        assertNotNull(broker.addTopicsWithResults("returns").get("returns"));

        try (Producer<Integer, String> producer = new KafkaProducer<>(KafkaTestUtils.producerProps(broker));
             Consumer<Integer, String> early = Boot2.consumerIn("early", broker);
             Consumer<Integer, String> late = Boot2.consumerIn("late", broker)) {
            producer.send(new ProducerRecord<>("refunds", "early")).get();
            broker.consumeFromAnEmbeddedTopic(early, "refunds");
            assertEquals("early", KafkaTestUtils.getSingleRecord(early, "refunds").value());

            broker.consumeFromAnEmbeddedTopic(late, true, "refunds");
            producer.send(new ProducerRecord<>("refunds", "late")).get();
            assertEquals("late", KafkaTestUtils.getSingleRecord(late, "refunds").value());
        }
    }
}

@EmbeddedSamsa
class DestroyedTest {
    @Test
    void theBrokerDoesNotStartAgain(EmbeddedKafkaBroker broker) {
        assertEquals(broker.getBrokersAsString(), System.getProperty("shop.brokers"));
        broker.destroy();
        assertThrows(UnsupportedOperationException.class, broker::afterPropertiesSet);
    }
}
