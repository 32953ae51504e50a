import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Properties;
import java.util.concurrent.locks.LockSupport;
import java.util.regex.Pattern;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.FencedInstanceIdException;
import org.apache.kafka.common.serialization.Deserializer;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.kstream.JoinWindows;
import org.apache.kafka.streams.state.BuiltInDslStoreSuppliers.InMemoryDslStoreSuppliers;

/**
 * Runs any number of consumers, share consumers and Kafka Streams applications:
 * java -cp LIBS Consumers.java BOOTSTRAP STATE_FOLDER
 *
 * Each line of standard input starts one. scene.ts describes the fields.
 */
public final class Consumers {
    private static final Duration POLL = Duration.ofSeconds(1);

    public static void main(String[] args) throws Exception {
        var input = new BufferedReader(new InputStreamReader(System.in));
        var mapper = new ObjectMapper();
        System.out.println("ready");
        for (String line; (line = input.readLine()) != null; ) {
            JsonNode spec = mapper.readTree(line);
            Properties config = new Properties();
            config.put("bootstrap.servers", args[0]);
            config.put("client.id", spec.get("clientId").asText());
            config.put("fetch.max.wait.ms", 4_000);
            config.put("metric.reporters", "");
            config.put("enable.metrics.push", "false");
            spec.get("config").properties().forEach(it -> config.put(it.getKey(), it.getValue().asText()));
            List<String> topics = new ArrayList<>();
            spec.get("topics").forEach(topic -> topics.add(topic.asText()));
            new Thread(() -> {
                switch (spec.get("client").asText()) {
                    case "share" -> share(spec, config, topics);
                    case "streams" -> streams(spec, config, topics, args[1]);
                    default -> consume(spec, config, topics);
                }
            }).start();
            System.out.println("started " + spec.get("id").asText());
        }
        Runtime.getRuntime().halt(0);
    }

    private static void sleep(long ms) {
        try {
            Thread.sleep(Math.max(0, ms));
        } catch (InterruptedException e) {
            throw new IllegalStateException(e);
        }
    }

    private static void handle(JsonNode spec, String value) {
        if (value.equals("poison")) throw new IllegalArgumentException("cannot handle this record");
        sleep(spec.get("handlerMs").asLong());
    }

    /** A handler that throws ends its consumer, and a supervisor starts another. */
    private static void consume(JsonNode spec, Properties config, List<String> topics) {
        boolean commitsItself = spec.path("commitsEachBatch").asBoolean();
        config.put("group.id", spec.get("group").asText());
        config.put("enable.auto.commit", spec.get("commits").asBoolean() && !commitsItself);
        config.putIfAbsent("auto.offset.reset", spec.path("isLatest").asBoolean() ? "latest" : "earliest");
        Deserializer<String> values = (topic, bytes) -> {
            if (new String(bytes).equals("garbled")) throw new KafkaException("cannot read this record");
            return new String(bytes);
        };
        for (; ; sleep(2_000)) {
            try (var consumer = new KafkaConsumer<>(config, new StringDeserializer(), values)) {
                if (spec.path("assignsItself").asBoolean()) consumer.assign(List.of(new TopicPartition(topics.get(0), 0)));
                else if (spec.has("pattern")) consumer.subscribe(Pattern.compile(spec.get("pattern").asText()));
                else consumer.subscribe(topics);
                while (true) poll(spec, consumer, commitsItself);
            } catch (IllegalArgumentException | FencedInstanceIdException e) {
                System.err.println(spec.get("id").asText() + ": " + e.getMessage());
            }
        }
    }

    /** As many applications do, it logs the errors of the client and goes on. */
    private static void poll(JsonNode spec, KafkaConsumer<String, String> consumer, boolean commitsItself) {
        try {
            var records = consumer.poll(POLL);
            for (var record : records) handle(spec, record.value());
            if (commitsItself && !records.isEmpty()) consumer.commitSync();
            int paused = spec.path("paused").asInt(-1);
            // An earlier pause would keep fetched records back, which looks like a handler that hangs.
            consumer.pause(records.partitions().stream().filter(it -> it.partition() == paused).toList());
        } catch (FencedInstanceIdException e) {
            throw e;
        } catch (KafkaException e) {
            sleep(1_000);
        }
    }

    private static void share(JsonNode spec, Properties config, List<String> topics) {
        config.put("group.id", spec.get("group").asText());
        var consumer = new KafkaShareConsumer<>(config, new StringDeserializer(), new StringDeserializer());
        consumer.subscribe(topics);
        while (true) for (var record : consumer.poll(POLL)) handle(spec, record.value());
    }

    /** It counts the values of one topic, which needs two internal topics, or joins two topics. */
    private static void streams(JsonNode spec, Properties config, List<String> topics, String stateFolder) {
        config.put("application.id", spec.get("group").asText());
        config.put("group.protocol", "streams");
        config.put("state.dir", stateFolder);
        config.put("dsl.store.suppliers.class", InMemoryDslStoreSuppliers.class);
        config.put("default.key.serde", Serdes.StringSerde.class);
        config.put("default.value.serde", Serdes.StringSerde.class);
        config.put("poll.ms", 500);
        var builder = new StreamsBuilder();
        var first = builder.<String, String>stream(topics.get(0));
        if (topics.size() == 1) first.groupBy((key, value) -> value).count();
        else {
            var window = JoinWindows.ofTimeDifferenceWithNoGrace(Duration.ofMinutes(1));
            first.join(builder.<String, String>stream(topics.get(1)), String::concat, window);
        }
        var streams = new KafkaStreams(builder.build(), config);
        // Streams gives up if its topology is not ready. The member must stay until the test has looked at it.
        streams.setUncaughtExceptionHandler(why -> {
            while (true) LockSupport.park();
        });
        streams.start();
    }
}
