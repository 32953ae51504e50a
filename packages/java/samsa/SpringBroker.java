package samsa;

import java.lang.reflect.*;
import java.time.Duration;
import java.util.*;
import java.util.concurrent.*;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;

/** Implements Spring's {@code EmbeddedKafkaBroker}. The interface gets a proxy, because its methods differ between releases. */
final class SpringBroker implements InvocationHandler {
    static final String NAME = "the EmbeddedKafkaBroker of @EmbeddedSamsa";
    private static final int ASSIGNMENT_SECONDS = 60;

    enum Seek {
        BEGINNING, END, NONE;

        static Seek of(boolean seeksToEnd) {
            return seeksToEnd ? END : BEGINNING;
        }
    }

    private final EmbeddedCluster cluster;
    private final Set<String> topics;
    private volatile boolean isDestroyed;

    private SpringBroker(EmbeddedCluster cluster) {
        this.cluster = cluster;
        topics = new CopyOnWriteArraySet<>(cluster.topics);
    }

    static Object of(Class<?> type, EmbeddedCluster cluster) {
        SpringBroker broker = new SpringBroker(cluster);
        if (!type.isInterface()) return SpringBrokerSubclass.of(broker, cluster.annotation.partitions());
        return Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, broker);
    }

    @Override
    public Object invoke(Object proxy, Method method, Object[] given) {
        Seek seek = Seek.of(given != null && Arrays.asList(given).contains(true));
        switch (method.getName()) {
            case "getBrokersAsString": return addresses();
            case "getPartitionsPerTopic": return cluster.annotation.partitions();
            case "getTopics": return topics();
            case "addTopicsWithResults": return create((Object[]) given[0]);
            case "addTopics":
                add((Object[]) given[0]);
                return null;
            case "consumeFromAllEmbeddedTopics":
                subscribe((Consumer<?, ?>) given[0], seek, topics.toArray(new String[0]));
                return null;
            case "consumeFromAnEmbeddedTopic":
                subscribe((Consumer<?, ?>) given[0], seek, (String) given[given.length - 1]);
                return null;
            case "consumeFromEmbeddedTopics":
                subscribe((Consumer<?, ?>) given[0], seek, (String[]) given[given.length - 1]);
                return null;
            case "afterPropertiesSet":
                checkStarted();
                return null;
            case "destroy":
                destroy();
                return null;
            case "equals": return proxy == given[0];
            case "hashCode": return System.identityHashCode(proxy);
            case "toString": return NAME;
            default: throw unsupported(method.getName());
        }
    }

    static RuntimeException unsupported(String method) {
        return new UnsupportedOperationException(NAME + " does not support " + method
            + "(); configure the cluster in the annotation, or inject SamsaCluster");
    }

    String addresses() {
        return cluster.getBootstrapServers();
    }

    Set<String> topics() {
        return new HashSet<>(topics);
    }

    /** The annotation has started the cluster. A second start would have other ports, which no client knows. */
    void checkStarted() {
        if (!isDestroyed) return;
        throw new UnsupportedOperationException(NAME + " cannot start again after destroy(); for an outage, "
            + "inject SamsaCluster, and call post() with /nodes/0/kill and /nodes/0/start");
    }

    void destroy() {
        isDestroyed = true;
        cluster.stop();
    }

    /** Throws the types that Spring's broker throws. */
    void add(Object[] wanted) {
        for (Object each : wanted) if (each instanceof NewTopic topic) check(topic);
        Map<String, Exception> failures = failuresOf(wanted);
        failures.forEach((topic, cause) -> {
            if (cause != null) throw new KafkaException("cannot add the topic " + topic + ": " + cause.getMessage(), cause);
        });
        topics.addAll(failures.keySet());
    }

    private void check(NewTopic topic) {
        if (topics.contains(topic.name())) throw new IllegalArgumentException("the topic " + topic.name() + " already exists");
        if (topic.replicationFactor() <= brokers()) return;
        throw new IllegalArgumentException("the topic " + topic.name() + " has more replicas than the cluster has brokers");
    }

    private short brokers() {
        return (short) addresses().split(",").length;
    }

    Map<String, Exception> create(Object[] wanted) {
        Map<String, Exception> failures = failuresOf(wanted);
        // As in Spring, a test may also consume from a topic that has existed before.
        topics.addAll(failures.keySet());
        return failures;
    }

    /** Creates topics from names or NewTopics, and returns the failure of each, or null. */
    private Map<String, Exception> failuresOf(Object[] wanted) {
        List<NewTopic> requests = new ArrayList<>();
        for (Object each : new LinkedHashSet<>(Arrays.asList(wanted))) {
            boolean isName = each instanceof String;
            requests.add(isName ? new NewTopic((String) each, cluster.annotation.partitions(), brokers()) : (NewTopic) each);
        }
        Map<String, Exception> failures = new HashMap<>();
        // The interface Admin is missing before kafka-clients 2.4.
        try (AdminClient admin = AdminClient.create(cluster.config("admin"))) {
            admin.createTopics(requests).values().forEach((topic, result) -> failures.put(topic, failureOf(result)));
        }
        return failures;
    }

    private Exception failureOf(Future<?> result) {
        try {
            result.get(cluster.annotation.adminTimeout(), TimeUnit.SECONDS);
            return null;
        } catch (InterruptedException | ExecutionException | TimeoutException cause) {
            if (cause instanceof InterruptedException) Thread.currentThread().interrupt();
            return cause;
        }
    }

    /** Returns when the consumer has its partitions, and has read nothing from them. */
    void subscribe(Consumer<?, ?> consumer, Seek seek, String... names) {
        for (String name : names) {
            if (topics.contains(name)) continue;
            throw new IllegalStateException(name + " is not one of the embedded topics " + topics
                + "; add it to the topics of @EmbeddedSamsa, or call addTopics()");
        }
        CompletableFuture<Collection<TopicPartition>> assigned = new CompletableFuture<>();
        consumer.subscribe(Arrays.asList(names), new ConsumerRebalanceListener() {
            @Override
            public void onPartitionsAssigned(Collection<TopicPartition> partitions) {
                // Without a seek, the records of the poll below would be lost.
                if (assigned.complete(partitions) && seek == Seek.NONE) consumer.pause(partitions);
            }

            @Override
            public void onPartitionsRevoked(Collection<TopicPartition> partitions) {}
        });
        long start = System.nanoTime();
        while (!assigned.isDone()) {
            if (System.nanoTime() - start > TimeUnit.SECONDS.toNanos(ASSIGNMENT_SECONDS)) {
                throw new IllegalStateException("the consumer has not joined its group within " + ASSIGNMENT_SECONDS
                    + " s; close the other consumers of the group, or give it another group.id");
            }
            consumer.poll(Duration.ofMillis(100));
        }
        if (seek == Seek.END) consumer.seekToEnd(assigned.join());
        else if (seek == Seek.BEGINNING) consumer.seekToBeginning(assigned.join());
        else consumer.resume(assigned.join());
        // A seek is lazy. It would otherwise skip the records that the test writes next.
        if (seek != Seek.BEGINNING) for (TopicPartition partition : assigned.join()) consumer.position(partition);
    }
}
