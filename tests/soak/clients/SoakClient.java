import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.time.Duration;
import java.util.*;
import java.util.concurrent.Executors;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.serialization.*;
import org.apache.kafka.common.utils.Utils;

/** The Java client of the soak test. programs.ts describes its arguments, commands and answers. */
public final class SoakClient {
    private static Properties client;
    private static Producer<String, String> transactional;

    public static void main(String[] args) throws Exception {
        Thread.setDefaultUncaughtExceptionHandler((thread, failure) -> {
            failure.printStackTrace();
            Runtime.getRuntime().halt(1);
        });
        client = Utils.loadProps(System.getenv("JAVA_PROPERTIES"));
        new Thread(() -> consume(args[1], List.of(args[2].split(",")))).start();
        var producer = producer("compression.type=lz4");
        var transactions = Executors.newSingleThreadExecutor();
        var input = new BufferedReader(new InputStreamReader(System.in));
        for (String line; (line = input.readLine()) != null; ) {
            var words = List.of(line.split(" "));
            var records = words.subList(1, words.size());
            if (words.get(0).equals("send")) send(producer, records);
            else transactions.execute(() -> transact(args[0], records, words.get(0).equals("commit")));
        }
        Runtime.getRuntime().halt(0);
    }

    private static Properties config(String... pairs) {
        Properties config = new Properties();
        config.putAll(client);
        for (String pair : pairs) config.put(pair.split("=")[0], pair.split("=")[1]);
        return config;
    }

    private static Producer<String, String> producer(String... pairs) {
        return new KafkaProducer<>(config(pairs), new StringSerializer(), new StringSerializer());
    }

    private static void send(Producer<String, String> producer, List<String> records) {
        for (String record : records) {
            String[] fields = record.split(",");
            String id = fields[3];
            String value = id + " ".repeat(Integer.parseInt(fields[4]));
            producer.send(new ProducerRecord<>(fields[0], Integer.valueOf(fields[1]), fields[2], value), (at, failure) -> {
                if (failure == null) System.out.println("acknowledged " + id + " " + at.offset());
                else System.out.println((failure instanceof TimeoutException ? "expired " : "failed ") + id + " " + failure);
            });
        }
    }

    private static void transact(String name, List<String> records, boolean commits) {
        try {
            if (transactional == null) {
                transactional = producer("transactional.id=" + name);
                transactional.initTransactions();
            }
            transactional.beginTransaction();
            send(transactional, records);
            transactional.flush();
            if (commits) transactional.commitTransaction();
            else transactional.abortTransaction();
            System.out.println("ended");
        } catch (KafkaException | IllegalStateException failure) {
            transactional.close(Duration.ZERO);
            transactional = null;
            System.out.println("unknown " + failure);
        }
    }

    private static void consume(String group, List<String> topics) {
        var config = config("group.id=" + group, "isolation.level=read_committed", "auto.offset.reset=earliest",
            "session.timeout.ms=10000", "max.poll.interval.ms=30000");
        var consumer = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer());
        consumer.subscribe(topics, new ConsumerRebalanceListener() {
            public void onPartitionsRevoked(Collection<TopicPartition> partitions) {}
            public void onPartitionsAssigned(Collection<TopicPartition> partitions) { System.out.println("assigned"); }
        });
        while (true) {
            for (var record : consumer.poll(Duration.ofSeconds(1))) {
                String partition = record.topic() + "-" + record.partition();
                System.out.println("read " + record.value().trim() + " " + record.offset() + " " + partition);
            }
        }
    }
}
