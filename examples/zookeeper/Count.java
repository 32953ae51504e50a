import java.time.Duration;
import java.util.*;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.serialization.*;

/**
 * The clients of the rehearsal: java Count.java producer|consumer|in-sync BROKERS
 *
 * The producer writes 0, 1, 2 and so on to each partition, with the time of its start as the key.
 * The consumer can therefore tell which numbers are lost or doubled.
 */
public final class Count {
    private static final String TOPIC = "numbers";
    private static final int PARTITIONS = 3;

    public static void main(String[] args) throws Exception {
        Map<String, Object> config = new HashMap<>(Map.of("bootstrap.servers", args[1]));
        if (args[0].equals("producer")) produce(config);
        else if (args[0].equals("consumer")) consume(config);
        else awaitReplicas(config);
    }

    private static void awaitReplicas(Map<String, Object> config) throws Exception {
        long deadline = System.currentTimeMillis() + 300_000;
        try (Admin admin = Admin.create(config)) {
            for (; System.currentTimeMillis() < deadline; Thread.sleep(500)) {
                try {
                    if (admin.describeCluster().nodes().get().size() < 3) continue;
                    var names = admin.listTopics(new ListTopicsOptions().listInternal(true)).names().get();
                    if (!names.contains(TOPIC)) admin.createTopics(List.of(new NewTopic(TOPIC, PARTITIONS, (short) 3))).all().get();
                    else if (admin.describeTopics(names).allTopicNames().get().values().stream()
                        .flatMap(topic -> topic.partitions().stream())
                        .allMatch(partition -> partition.isr().size() == partition.replicas().size())) return;
                } catch (ExecutionException restarting) {
                    // Ask again.
                }
            }
        }
        System.exit(1);
    }

    private static void produce(Map<String, Object> config) throws Exception {
        awaitReplicas(config);
        config.putAll(Map.of("acks", "all", "delivery.timeout.ms", 600_000, "max.block.ms", 600_000));
        var producer = new KafkaProducer<>(config, new LongSerializer(), new LongSerializer());
        AtomicLong acknowledged = new AtomicLong(), failed = new AtomicLong();
        long start = System.currentTimeMillis();
        for (long number = 0; ; number++, Thread.sleep(100)) {
            for (int partition = 0; partition < PARTITIONS; partition++) {
                producer.send(new ProducerRecord<>(TOPIC, partition, start, number),
                    (at, failure) -> (failure == null ? acknowledged : failed).incrementAndGet());
            }
            if (number % 50 == 49) System.out.println(acknowledged + " acknowledged, " + failed + " failed");
        }
    }

    private static void consume(Map<String, Object> config) throws Exception {
        awaitReplicas(config);
        config.putAll(Map.of("group.id", "count", "auto.offset.reset", "earliest", "session.timeout.ms", 15_000));
        var consumer = new KafkaConsumer<>(config, new LongDeserializer(), new LongDeserializer());
        consumer.subscribe(List.of(TOPIC));
        Map<String, ConsumerRecord<Long, Long>> latest = new HashMap<>();
        long read = 0, lost = 0, doubled = 0;
        for (long shown = System.currentTimeMillis(); ; ) {
            for (var record : consumer.poll(Duration.ofMillis(500))) {
                String series = record.key() + "-" + record.partition();
                var before = latest.get(series);
                // After a rebalance, the group reads again from its last commit.
                if (before != null && record.offset() <= before.offset()) continue;
                read++;
                if (before != null && record.value() <= before.value()) {
                    doubled++;
                    continue;
                }
                if (before != null) lost += record.value() - before.value() - 1;
                latest.put(series, record);
            }
            if (System.currentTimeMillis() - shown < 5_000) continue;
            shown = System.currentTimeMillis();
            System.out.println(read + " read, " + lost + " lost, " + doubled + " doubled");
        }
    }
}
