import static org.junit.jupiter.api.Assertions.*;

import java.math.BigDecimal;
import java.nio.file.*;
import java.util.*;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.serialization.*;
import org.junit.jupiter.api.*;
import org.junit.jupiter.api.extension.*;

class RecordsTest {
    @RegisterExtension
    static Samsa samsa = new Samsa("--brokers", "1", "--setup", "setup.yaml");

    @Test
    void recordsKeepTheirBytes() throws Exception {
        samsa.post("/topics/mixed", Files.readString(Path.of("records.json")));
        var all = samsa.records("mixed");
        Samsa.StoredRecord text = all.get(0), binary = all.get(1), tombstone = all.get(2);
        assertEquals("\u00fc\"\n\1", text.key());
        assertEquals(1700000000123L, text.timestamp().toEpochMilli());
        var list = Arrays.asList(new BigDecimal("1.5"), true, null, Map.of());
        assertEquals(Map.of("id", 9007199254740993L, "all", list), text.json());
        assertEquals("b", text.header("twice"));
        assertEquals(Collections.singletonList(null), text.headers().get("none"));
        assertArrayEquals(new byte[] {-2, -1}, binary.valueBytes());
        assertArrayEquals(new byte[] {-1}, binary.headers().get("raw").get(0));
        assertThrows(IllegalStateException.class, binary::json);
        assertEquals(List.of(1, 2L, ""), List.of(tombstone.partition(), tombstone.offset(), tombstone.key()));
        assertNull(tombstone.value());
        assertEquals(Map.of("total", 7L), samsa.untilRecords("typed", 1).get(0).json());
        assertTrue(samsa.get("/cluster").contains(samsa.schemaRegistryUrl()));
    }

    @Test
    void aResetWarnsOfAnOpenTransaction() throws Exception {
        var config = samsa.config();
        config.put("transactional.id", "till");
        var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer());
        producer.initTransactions();
        producer.beginTransaction();
        producer.send(new ProducerRecord<>("sales", "a book")).get();
        assertTrue(samsa.post("/reset", "{}").contains("warnings"));
        producer.close(java.time.Duration.ZERO);
    }

    @Test
    void aWrongOptionIsNamed() {
        var failure = assertThrows(IllegalStateException.class, new Samsa("--topik")::brokers);
        assertTrue(failure.getMessage().contains("--topik"));
    }
}

@ExtendWith(Samsa.class)
class ResetTest {
    static Samsa fresh = new Samsa();
    @RegisterExtension
    static Samsa kept = new Samsa().withoutReset();

    @RepeatedTest(2)
    void onlyOneClusterKeepsItsRecords(RepetitionInfo info) {
        for (var samsa : List.of(fresh, kept)) samsa.post("/topics/a/records", "{\"records\": [{\"value\": \"a\"}]}");
        assertEquals(1, fresh.records("a").size());
        assertEquals(info.getCurrentRepetition(), kept.records("a").size());
    }
}

class LoginsTest {
    @Test
    void aClientGetsInWithACertificateOrAToken() throws Exception {
        for (var options : List.of("--security SSL --acls", "--security SASL_SSL --sasl-mechanism OAUTHBEARER")) {
            var samsa = new Samsa(("--brokers 1 --topic a " + options).split(" "));
            try (var admin = Admin.create(samsa.config("admin"))) {
                assertEquals(Set.of("a"), admin.listTopics().names().get());
            }
            assertThrows(IllegalArgumentException.class, () -> samsa.config("nobody"));
        }
    }
}

class Crash {
    @Test
    void theJvmEndsWithoutItsHooks() {
        var samsa = new Samsa("--security", "SSL");
        samsa.post("/nodes/2/freeze", "{}");
        samsa.post("/network/partition", "{\"groups\": [[1], [2, 3]]}");
        System.out.println("crashing");
        Runtime.getRuntime().halt(1);
    }
}
