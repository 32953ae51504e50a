import java.time.Duration;
import java.util.*;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.kafka.clients.Metadata;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.consumer.internals.events.ApplicationEventHandler;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.*;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.errors.StreamsUncaughtExceptionHandler.StreamThreadExceptionResponse;
import org.apache.kafka.streams.kstream.Consumed;

/**
 * Writes numbers to the topic `numbers` with acks=all, and lets one group of each named type read them:
 * java -Dround.ms=200 -cp LIBS Load.java CLIENT_PROPERTIES STATE_FOLDER TYPE...
 *
 * Classic, consumer and streams groups copy the numbers in transactions, to a topic with the name of
 * their type. The share group accepts them. All print their progress. When standard input closes, the
 * program reads all topics from their start, and prints the numbers that are lost or doubled.
 */
public final class Load {
    private static final String NUMBERS = "numbers";
    private static final int PARTITIONS = 3;
    private static final Duration POLL = Duration.ofMillis(200);
    /** The pause between two transactions of a group. 20 numbers are written in that time. */
    private static final int ROUND_MS = Integer.getInteger("round.ms");
    private static final Duration CATCH_UP = Duration.ofMinutes(3);

    private static final Map<String, AtomicLong> progress = new ConcurrentHashMap<>();
    private static final Set<Long> acknowledged = ConcurrentHashMap.newKeySet();
    private static final Set<Long> delivered = ConcurrentHashMap.newKeySet();
    /** The share group got these numbers again after their acceptance was confirmed, and nothing excuses it. */
    private static final Set<Long> deliveredAgain = ConcurrentHashMap.newKeySet();
    private static Properties client;

    interface Work { void run() throws Exception; }

    public static void main(String[] args) throws Exception {
        client = Utils.loadProps(args[0]);
        List<String> types = List.of(args).subList(2, args.length);
        progress.put(NUMBERS, new AtomicLong());
        for (String type : types) progress.put(type, new AtomicLong());
        for (String type : types) {
            if (type.equals("share")) inBackground(Load::accept);
            else if (type.equals("streams")) stream(args[1]);
            else inBackground(() -> copy(type));
        }
        Thread input = inBackground(() -> System.in.readAllBytes());
        inBackground(() -> {
            for (; ; Thread.sleep(200)) System.out.println("progress " + json(progress));
        });
        write(input);
        System.out.println("result " + json(audit(types)));
        Runtime.getRuntime().halt(0);
    }

    private static Thread inBackground(Work work) {
        Thread thread = new Thread(() -> {
            try {
                work.run();
            } catch (Throwable failure) {
                failure.printStackTrace();
                Runtime.getRuntime().halt(1);
            }
        });
        thread.setDaemon(true);
        thread.start();
        return thread;
    }

    private static Properties config(String... pairs) {
        Properties config = new Properties();
        config.putAll(client);
        for (String pair : pairs) config.put(pair.split("=")[0], pair.split("=")[1]);
        return config;
    }

    private static KafkaProducer<Long, Long> producer(String... pairs) {
        return new KafkaProducer<>(config(pairs), new LongSerializer(), new LongSerializer());
    }

    private static KafkaConsumer<Long, Long> consumer(String... pairs) {
        Properties config = config(pairs);
        config.putAll(Map.of(
            "isolation.level", "read_committed", "enable.auto.commit", "false", "auto.offset.reset", "earliest"));
        return new KafkaConsumer<>(config, new LongDeserializer(), new LongDeserializer());
    }

    private static void write(Thread input) throws InterruptedException {
        try (var producer = producer("acks=all", "delivery.timeout.ms=600000", "max.block.ms=600000", "linger.ms=" + ROUND_MS / 4)) {
            for (long next = 0; input.isAlive(); next++, Thread.sleep(ROUND_MS / 20)) {
                long number = next;
                producer.send(new ProducerRecord<>(NUMBERS, (int) (number % PARTITIONS), number, number), (at, failure) -> {
                    if (failure != null) System.err.println(number + " is not acknowledged: " + failure);
                    else if (acknowledged.add(number)) progress.get(NUMBERS).incrementAndGet();
                });
            }
        }
    }

    /** After a failure, a new producer ends the open transaction, and the group's offsets tell how it ended. */
    private static void copy(String type) throws InterruptedException {
        var consumer = consumer("group.id=" + type, "group.protocol=" + type);
        consumer.subscribe(List.of(NUMBERS));
        while (true) {
            var producer = producer("transactional.id=" + type, "max.block.ms=20000");
            try {
                producer.initTransactions();
                rewind(consumer);
                for (int round = 1; ; round++, Thread.sleep(ROUND_MS)) transact(type, consumer, producer, round % 5 != 0);
            } catch (KafkaException | IllegalStateException failure) {
                System.err.println(type + " starts a new producer: " + failure);
                producer.close(Duration.ZERO);
                Thread.sleep(200);
            }
        }
    }

    private static void transact(String type, Consumer<Long, Long> consumer, Producer<Long, Long> producer, boolean commits) {
        var records = consumer.poll(POLL);
        if (records.isEmpty()) return;
        producer.beginTransaction();
        for (var record : records) producer.send(new ProducerRecord<>(type, record.partition(), record.key(), record.value()));
        producer.sendOffsetsToTransaction(records.nextOffsets(), consumer.groupMetadata());
        if (commits) {
            producer.commitTransaction();
            progress.get(type).addAndGet(records.count());
        } else {
            producer.flush();
            producer.abortTransaction();
            rewind(consumer);
        }
    }

    private static void rewind(Consumer<Long, Long> consumer) {
        var committed = consumer.committed(consumer.assignment());
        for (var partition : consumer.assignment()) {
            var offset = committed.get(partition);
            consumer.seek(partition, offset == null ? 0 : offset.offset());
        }
    }

    private static void stream(String stateFolder) {
        StreamsBuilder builder = new StreamsBuilder();
        builder.stream(NUMBERS, Consumed.with(Serdes.Long(), Serdes.Long()))
            .peek((key, number) -> progress.get("streams").incrementAndGet())
            .to("streams");
        var streams = new KafkaStreams(builder.build(), config(
            "application.id=streams", "group.protocol=streams", "processing.guarantee=exactly_once_v2",
            "commit.interval.ms=" + ROUND_MS * 5 / 2, "transaction.timeout.ms=60000", "state.dir=" + stateFolder));
        streams.setUncaughtExceptionHandler(failure -> {
            System.err.println("streams starts a new thread: " + failure);
            return StreamThreadExceptionResponse.REPLACE_THREAD;
        });
        streams.start();
    }

    private static void accept() throws InterruptedException {
        var member = new KafkaShareConsumer<>(config("group.id=share"), new LongDeserializer(), new LongDeserializer());
        var internals = new ShareInternals(field(member, "delegate"));
        Map<Long, Leader> confirmers = new HashMap<>();
        member.subscribe(List.of(NUMBERS));
        for (; ; Thread.sleep(ROUND_MS)) {
            try {
                var records = member.poll(POLL);
                if (records.isEmpty()) continue;
                var batches = internals.batches();
                Map<TopicPartition, Leader> asked = new HashMap<>();
                for (var batch : batches) {
                    // The client sends all acknowledgements of a partition to the broker of its first batch.
                    asked.putIfAbsent(batch.partition, new Leader(batch.broker, internals.leader(batch.partition).epoch));
                    judgeRepeats(batch, confirmers, internals);
                    delivered.addAll(batch.numbers);
                }
                member.commitSync().forEach((withId, failure) -> {
                    if (failure.isPresent()) return;
                    var partition = withId.topicPartition();
                    for (var record : records.records(partition)) confirmers.putIfAbsent(record.value(), asked.get(partition));
                });
                progress.get("share").set(confirmers.size());
            } catch (KafkaException failure) {
                System.err.println("share polls again: " + failure);
            }
        }
    }

    /**
     * A fetch that waited for a connection can reach a leader that does not know yet that it is replaced.
     * It delivers what its successor has confirmed, in Kafka too, and G14 permits that. If the confirmer
     * still leads in the same epoch, there is no later leader, so any other broker is a former one.
     */
    private static void judgeRepeats(Batch batch, Map<Long, Leader> confirmers, ShareInternals internals) throws InterruptedException {
        var repeats = batch.numbers.stream().filter(confirmers::containsKey).toList();
        if (repeats.isEmpty()) return;
        Leader now = internals.refreshMetadata() ? internals.leader(batch.partition) : null;
        for (long number : repeats) {
            Leader confirmer = confirmers.get(number);
            boolean excused = batch.broker != confirmer.broker && confirmer.epoch >= 0 && confirmer.equals(now);
            if (!excused) deliveredAgain.add(number);
            System.err.println("share got again " + number + " from broker " + batch.broker
                + ", confirmed by " + confirmer + ", now " + now + (excused ? ": excused" : ": not excused"));
        }
    }

    private record Leader(int broker, int epoch) {}

    private record Batch(TopicPartition partition, int broker, List<Long> numbers) {}

    /** No public method of the client tells which broker has delivered a record. */
    private record ShareInternals(Object delegate) {
        /** Those of the last poll. One partition can have batches of several brokers. */
        List<Batch> batches() {
            Map<TopicIdPartition, List<Object>> fetched = field(field(delegate, "currentFetch"), "batches");
            List<Batch> batches = new ArrayList<>();
            fetched.forEach((partition, list) -> list.forEach(batch -> {
                Map<Long, ConsumerRecord<Long, Long>> records = field(batch, "inFlightRecords");
                var numbers = records.values().stream().map(ConsumerRecord::value).toList();
                batches.add(new Batch(partition.topicPartition(), field(batch, "nodeId"), numbers));
            }));
            return batches;
        }

        Leader leader(TopicPartition partition) {
            Metadata metadata = field(delegate, "metadata");
            var known = metadata.currentLeader(partition);
            return new Leader(known.leader.map(Node::id).orElse(-1), known.epoch.orElse(-1));
        }

        /** @return whether a broker has answered within 15 seconds */
        boolean refreshMetadata() throws InterruptedException {
            Metadata metadata = field(delegate, "metadata");
            ApplicationEventHandler events = field(delegate, "applicationEventHandler");
            int before = metadata.requestUpdate(true);
            events.wakeupNetworkThread();
            for (int waits = 0; waits < 300 && metadata.updateVersion() == before; waits++) Thread.sleep(50);
            return metadata.updateVersion() != before;
        }
    }

    @SuppressWarnings("unchecked")
    private static <T> T field(Object owner, String name) {
        try {
            var field = owner.getClass().getDeclaredField(name);
            field.setAccessible(true);
            return (T) field.get(owner);
        } catch (ReflectiveOperationException failure) {
            throw new IllegalStateException("the client's internals differ from those of 4.4", failure);
        }
    }

    private static Map<String, Object> audit(List<String> types) throws InterruptedException {
        long deadline = System.nanoTime() + CATCH_UP.toNanos();
        Map<String, Object> result = new TreeMap<>();
        List<String> topics = new ArrayList<>(List.of(NUMBERS));
        topics.addAll(types);
        if (topics.remove("share")) {
            while (!delivered.containsAll(acknowledged) && System.nanoTime() < deadline) Thread.sleep(100);
            result.put("share", findings(delivered, deliveredAgain));
        }
        for (String topic : topics) {
            // A loss in an earlier topic uses up the time. All numbers of this one would then seem lost.
            long soonest = System.nanoTime() + Duration.ofSeconds(10).toNanos();
            result.put(topic, auditTopic(topic, Math.max(deadline, soonest)));
        }
        return Map.of("acknowledged", acknowledged.size(), "findings", json(result));
    }

    /** Reads until all acknowledged numbers are there, and then to the end of the topic. */
    private static String auditTopic(String topic, long deadline) {
        Set<Long> seen = new HashSet<>();
        Set<Long> doubled = new HashSet<>();
        List<TopicPartition> partitions = new ArrayList<>();
        for (int index = 0; index < PARTITIONS; index++) partitions.add(new TopicPartition(topic, index));
        try (var reader = consumer("fetch.max.wait.ms=100", "max.poll.records=100000")) {
            reader.assign(partitions);
            do {
                for (var record : reader.poll(POLL)) if (!seen.add(record.value())) doubled.add(record.value());
            } while (!(seen.containsAll(acknowledged) && isAtEnd(reader)) && System.nanoTime() < deadline);
        }
        return findings(seen, doubled);
    }

    private static boolean isAtEnd(Consumer<Long, Long> reader) {
        return reader.assignment().stream().allMatch(partition -> reader.currentLag(partition).orElse(1) == 0);
    }

    private static String findings(Set<Long> seen, Set<Long> doubled) {
        return json(Map.of(
            "lost", acknowledged.stream().filter(number -> !seen.contains(number)).sorted().limit(20).toList(),
            "doubled", doubled.stream().sorted().limit(20).toList()));
    }

    private static String json(Map<String, ?> fields) {
        StringJoiner text = new StringJoiner(",", "{", "}");
        fields.forEach((name, value) -> text.add("\"" + name + "\":" + value));
        return text.toString();
    }
}
