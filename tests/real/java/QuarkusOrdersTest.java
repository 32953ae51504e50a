package shop;

import static org.junit.jupiter.api.Assertions.*;

import io.quarkus.test.common.QuarkusTestResource;
import io.quarkus.test.junit.QuarkusTest;
import io.smallrye.common.annotation.Identifier;
import jakarta.inject.Inject;
import java.util.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;

@QuarkusTest
@QuarkusTestResource(Kafka.class)
class QuarkusOrdersTest {
    @Inject
    @Identifier("default-kafka-broker")
    Map<String, Object> config;

    @Test
    void anOrderIsStored() throws Exception {
        try (var producer = new KafkaProducer<>(new HashMap<>(config), new StringSerializer(), new StringSerializer())) {
            assertEquals(0, producer.send(new ProducerRecord<>("orders", "a book")).get().offset());
        }
    }
}
