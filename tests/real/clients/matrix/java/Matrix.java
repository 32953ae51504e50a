import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.Future;
import org.apache.kafka.clients.admin.AdminClient;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * Kafka's own client in the client matrix: java -cp LIBS Matrix.java BOOTSTRAP
 *
 * It reads commands as JSON lines from standard input and prints answers and events as JSON lines.
 * ../../client.ts sends the commands. It uses only methods that every release since 2.1 has.
 */
public final class Matrix {
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final String[] CODECS = {"none", "gzip", "snappy", "lz4", "zstd"};

    private final String bootstrap;
    private final AdminClient admin;
    private final Map<String, KafkaProducer<String, String>> producers = new HashMap<>();
    private final Map<String, Member> members = new HashMap<>();

    private Matrix(String bootstrap) {
        this.bootstrap = bootstrap;
        this.admin = AdminClient.create(config());
    }

    public static void main(String[] args) throws Exception {
        Matrix matrix = new Matrix(args[0]);
        ObjectNode about = JSON.createObjectNode().put("client", "Kafka's Java client");
        about.put("version", version());
        about.set("codecs", JSON.valueToTree(CODECS));
        about.putArray("lacks");
        print(about.put("idempotent", true));
        BufferedReader lines = new BufferedReader(new InputStreamReader(System.in, "UTF-8"));
        for (String line = lines.readLine(); line != null; line = lines.readLine()) {
            JsonNode command = JSON.readTree(line);
            ObjectNode answer = JSON.createObjectNode();
            try {
                matrix.run(command, answer);
            } catch (Exception why) {
                StringWriter trace = new StringWriter();
                why.printStackTrace(new PrintWriter(trace));
                answer.put("error", trace.toString());
            }
            ObjectNode told = JSON.createObjectNode().put("id", command.get("id").asInt());
            told.set("answer", answer);
            print(told);
        }
        matrix.close();
    }

    private static String version() throws IOException {
        Properties properties = new Properties();
        properties.load(AdminClient.class.getResourceAsStream("/kafka/kafka-version.properties"));
        return properties.getProperty("version");
    }

    private static synchronized void print(ObjectNode line) {
        byte[] text = (line + "\n").getBytes(java.nio.charset.StandardCharsets.UTF_8);
        System.out.write(text, 0, text.length);
        System.out.flush();
    }

    private void run(JsonNode command, ObjectNode answer) throws Exception {
        String topic = command.path("topic").asText();
        TopicPartition partition = new TopicPartition(topic, command.path("partition").asInt());
        switch (command.get("do").asText()) {
            case "create":
                short replicas = (short) command.get("replicas").asInt();
                NewTopic wanted = new NewTopic(topic, command.get("partitions").asInt(), replicas);
                admin.createTopics(List.of(wanted)).all().get();
                break;
            case "topics":
                answer.set("topics", JSON.valueToTree(admin.listTopics().names().get()));
                break;
            case "produce":
                produce(topic, command);
                break;
            case "read":
                read(partition, command, answer);
                break;
            case "transact":
                transact(command);
                break;
            case "transform":
                transform(command);
                break;
            case "join":
                Member member = new Member(command);
                members.put(member.name, member);
                member.start();
                break;
            case "leave":
                members.remove(command.get("member").asText()).leave();
                break;
            case "lag":
                lag(command.get("group").asText(), answer.putArray("lag"));
                break;
            case "deleteRecords":
                RecordsToDelete before = RecordsToDelete.beforeOffset(command.get("offset").asLong());
                admin.deleteRecords(Map.of(partition, before)).all().get();
                break;
            default:
                throw new IllegalArgumentException("unknown command " + command);
        }
    }

    private Map<String, Object> config() {
        Map<String, Object> config = new HashMap<>();
        config.put("bootstrap.servers", bootstrap);
        // The client retries its requests until the hang limit of the tests.
        for (String limit : List.of("default.api.timeout.ms", "max.block.ms")) {
            config.put(limit, System.getenv("SAMSA_WAIT_TIMEOUT_MS"));
        }
        return config;
    }

    private KafkaProducer<String, String> producer(String codec) {
        Map<String, Object> config = config();
        config.put("compression.type", codec);
        config.put("enable.idempotence", true);
        config.put("acks", "all");
        return new KafkaProducer<>(config, new StringSerializer(), new StringSerializer());
    }

    private KafkaProducer<String, String> beginTransaction(JsonNode command) {
        String id = command.get("transactionalId").asText();
        KafkaProducer<String, String> producer = producers.computeIfAbsent(id, __ -> {
            Map<String, Object> config = config();
            config.put("transactional.id", id);
            KafkaProducer<String, String> made =
                new KafkaProducer<>(config, new StringSerializer(), new StringSerializer());
            made.initTransactions();
            return made;
        });
        producer.beginTransaction();
        return producer;
    }

    private void transact(JsonNode command) throws Exception {
        KafkaProducer<String, String> producer = beginTransaction(command);
        try {
            produceAll(producer, command.get("topic").asText(), command.get("records"));
            endTransaction(producer, command);
        } catch (Exception why) {
            // Another producer with the same transactional id ends the transaction.
            producers.remove(command.get("transactionalId").asText());
            producer.close();
            throw why;
        }
    }

    private static void endTransaction(KafkaProducer<String, String> producer, JsonNode command) {
        if (command.get("commit").asBoolean()) producer.commitTransaction();
        else producer.abortTransaction();
    }

    private void transform(JsonNode command) {
        String group = command.get("group").asText();
        Map<String, Object> config = Map.of("group.id", group, "enable.auto.commit", false);
        Map<TopicPartition, OffsetAndMetadata> offsets = new HashMap<>();
        try (KafkaConsumer<String, String> consumer = consumer(config)) {
            consumer.subscribe(List.of(command.get("topic").asText()));
            KafkaProducer<String, String> producer = beginTransaction(command);
            for (int count = 0; count < command.get("count").asInt(); ) {
                for (ConsumerRecord<String, String> one : consumer.poll(Duration.ofMillis(100))) {
                    String to = command.get("to").asText();
                    producer.send(new ProducerRecord<>(to, one.key(), one.value().toUpperCase()));
                    TopicPartition from = new TopicPartition(one.topic(), one.partition());
                    offsets.put(from, new OffsetAndMetadata(one.offset() + 1));
                    count++;
                }
            }
            sendOffsets(producer, offsets, consumer, group);
            endTransaction(producer, command);
        }
    }

    /** Releases before 2.5 know only the name of the group, and releases from 4.0 on only its metadata. */
    private static void sendOffsets(
        KafkaProducer<String, String> producer,
        Map<TopicPartition, OffsetAndMetadata> offsets,
        KafkaConsumer<String, String> consumer,
        String group
    ) {
        try {
            for (java.lang.reflect.Method method : KafkaProducer.class.getMethods()) {
                if (!method.getName().equals("sendOffsetsToTransaction")) continue;
                boolean isOld = method.getParameterTypes()[1] == String.class;
                Object of = isOld ? group : KafkaConsumer.class.getMethod("groupMetadata").invoke(consumer);
                method.invoke(producer, offsets, of);
                return;
            }
        } catch (ReflectiveOperationException why) {
            throw new IllegalStateException(why);
        }
    }

    private KafkaConsumer<String, String> consumer(Map<String, Object> more) {
        Map<String, Object> config = config();
        config.put("isolation.level", "read_committed");
        config.put("auto.offset.reset", "earliest");
        config.putAll(more);
        return new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer());
    }

    private void produce(String topic, JsonNode command) throws Exception {
        String codec = command.get("codec").asText();
        KafkaProducer<String, String> producer = producers.computeIfAbsent(codec, this::producer);
        produceAll(producer, topic, command.get("records"));
    }

    private static void produceAll(
        KafkaProducer<String, String> producer, String topic, JsonNode records
    ) throws Exception {
        List<Future<RecordMetadata>> sent = new ArrayList<>();
        for (JsonNode one : records) {
            Long timestamp = one.has("timestamp") ? one.get("timestamp").asLong() : null;
            int partition = one.get("partition").asInt();
            ProducerRecord<String, String> record = new ProducerRecord<>(
                topic, partition, timestamp, one.get("key").textValue(), one.get("value").textValue());
            one.path("headers").fields().forEachRemaining(header ->
                record.headers().add(header.getKey(), header.getValue().asText().getBytes()));
            sent.add(producer.send(record));
        }
        producer.flush();
        for (Future<RecordMetadata> one : sent) one.get();
    }

    private void read(TopicPartition partition, JsonNode command, ObjectNode answer) {
        try (KafkaConsumer<String, String> consumer = consumer(Map.of("enable.auto.commit", false))) {
            long start = command.has("timestamp")
                ? consumer.offsetsForTimes(Map.of(partition, command.get("timestamp").asLong()))
                    .get(partition).offset()
                : consumer.beginningOffsets(List.of(partition)).get(partition);
            consumer.assign(List.of(partition));
            consumer.seek(partition, start);
            answer.put("start", start);
            ArrayNode records = answer.putArray("records");
            int count = command.get("count").asInt();
            while (records.size() < count) {
                for (ConsumerRecord<String, String> one : consumer.poll(Duration.ofMillis(500))) {
                    if (records.size() == count) break;
                    ObjectNode record = records.addObject();
                    record.put("offset", one.offset()).put("timestamp", one.timestamp());
                    record.put("key", one.key()).put("value", one.value());
                    ObjectNode headers = record.putObject("headers");
                    for (Header header : one.headers()) {
                        headers.put(header.key(), new String(header.value()));
                    }
                }
            }
        }
    }

    private void lag(String group, ArrayNode lag) throws Exception {
        Map<TopicPartition, OffsetAndMetadata> committed =
            admin.listConsumerGroupOffsets(group).partitionsToOffsetAndMetadata().get();
        try (KafkaConsumer<String, String> consumer = consumer(Map.of())) {
            consumer.endOffsets(committed.keySet()).forEach((partition, end) ->
                lag.addObject()
                    .put("partition", partition.partition())
                    .put("committed", committed.get(partition).offset())
                    .put("end", end));
        }
    }

    private void close() throws Exception {
        for (Member member : members.values()) member.leave();
        for (KafkaProducer<String, String> producer : producers.values()) producer.close();
        admin.close();
    }

    private final class Member extends Thread implements ConsumerRebalanceListener {
        private final String name;
        private final String topic;
        private final KafkaConsumer<String, String> consumer;
        private volatile boolean leaving;

        private Member(JsonNode command) {
            name = command.get("member").asText();
            topic = command.get("topic").asText();
            String group = command.get("group").asText();
            consumer = consumer(command.path("protocol").asText().equals("consumer")
                ? Map.of("group.id", group, "group.protocol", "consumer")
                : Map.of("group.id", group, "heartbeat.interval.ms", 500));
        }

        @Override
        public void run() {
            consumer.subscribe(List.of(topic), this);
            while (!leaving) {
                for (ConsumerRecord<String, String> one : consumer.poll(Duration.ofMillis(100))) {
                    print(JSON.createObjectNode().put("member", name)
                        .put("partition", one.partition())
                        .put("offset", one.offset())
                        .put("value", one.value()));
                }
            }
            consumer.close(); // commits first
        }

        private void leave() throws InterruptedException {
            leaving = true;
            join();
        }

        @Override
        public void onPartitionsRevoked(Collection<TopicPartition> revoked) {}

        @Override
        public void onPartitionsAssigned(Collection<TopicPartition> assigned) {
            ObjectNode line = JSON.createObjectNode().put("member", name);
            ArrayNode owns = line.putArray("owns");
            for (TopicPartition one : assigned) owns.add(one.partition());
            print(line);
        }
    }
}
