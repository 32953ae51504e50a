package samsa;

import java.util.*;
import kafka.server.KafkaServer;
import kafka.zookeeper.ZooKeeperClient;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.Consumer;
import org.springframework.kafka.test.EmbeddedKafkaBroker;
import org.springframework.kafka.test.core.BrokerAddress;

/**
 * Before spring-kafka-test 3.1, {@code EmbeddedKafkaBroker} is a class, so it cannot have a proxy. Its other methods,
 * such as {@code doWithAdmin}, call the ones here.
 */
final class SpringBrokerSubclass extends EmbeddedKafkaBroker {
    private final SpringBroker broker;

    private SpringBrokerSubclass(SpringBroker broker, int partitions) {
        // Only afterPropertiesSet() would start Spring's servers.
        super(1, false, partitions);
        this.broker = broker;
    }

    /** Returns an Object, so that the JVM can verify the caller without loading this class. */
    static Object of(SpringBroker broker, int partitions) {
        return new SpringBrokerSubclass(broker, partitions);
    }

    @Override public void afterPropertiesSet() { broker.checkStarted(); }
    @Override public void destroy() { broker.destroy(); }
    @Override public String toString() { return SpringBroker.NAME; }

    @Override public String getBrokersAsString() { return broker.addresses(); }
    @Override public BrokerAddress getBrokerAddress(int index) { return getBrokerAddresses()[index]; }

    @Override
    public BrokerAddress[] getBrokerAddresses() {
        return Arrays.stream(broker.addresses().split(",")).map(BrokerAddress::fromAddress).toArray(BrokerAddress[]::new);
    }

    @Override public Set<String> getTopics() { return broker.topics(); }
    @Override public void addTopics(String... topics) { broker.add(topics); }
    @Override public void addTopics(NewTopic... topics) { broker.add(topics); }
    @Override public Map<String, Exception> addTopicsWithResults(String... topics) { return broker.create(topics); }
    @Override public Map<String, Exception> addTopicsWithResults(NewTopic... topics) { return broker.create(topics); }

    @Override
    public void consumeFromAllEmbeddedTopics(Consumer<?, ?> consumer) {
        consumeFromEmbeddedTopics(consumer, getTopics().toArray(new String[0]));
    }

    @Override
    public void consumeFromAllEmbeddedTopics(Consumer<?, ?> consumer, boolean seeksToEnd) {
        consumeFromEmbeddedTopics(consumer, seeksToEnd, getTopics().toArray(new String[0]));
    }

    @Override
    public void consumeFromAnEmbeddedTopic(Consumer<?, ?> consumer, String topic) {
        consumeFromEmbeddedTopics(consumer, topic);
    }

    @Override
    public void consumeFromAnEmbeddedTopic(Consumer<?, ?> consumer, boolean seeksToEnd, String topic) {
        consumeFromEmbeddedTopics(consumer, seeksToEnd, topic);
    }

    @Override
    public void consumeFromEmbeddedTopics(Consumer<?, ?> consumer, String... topics) {
        broker.subscribe(consumer, seeks() ? SpringBroker.Seek.BEGINNING : SpringBroker.Seek.NONE, topics);
    }

    @Override
    public void consumeFromEmbeddedTopics(Consumer<?, ?> consumer, boolean seeksToEnd, String... topics) {
        broker.subscribe(consumer, SpringBroker.Seek.of(seeksToEnd), topics);
    }

    /** The releases without the parameter seekToEnd follow the group's offsets and auto.offset.reset. */
    private static boolean seeks() {
        try {
            EmbeddedKafkaBroker.class.getMethod("consumeFromAllEmbeddedTopics", Consumer.class, boolean.class);
            return true;
        } catch (NoSuchMethodException cause) {
            return false;
        }
    }

    @Override public List<KafkaServer> getKafkaServers() { throw SpringBroker.unsupported("getKafkaServers"); }
    @Override public KafkaServer getKafkaServer(int id) { throw SpringBroker.unsupported("getKafkaServer"); }
    @Override public EmbeddedZookeeper getZookeeper() { throw SpringBroker.unsupported("getZookeeper"); }
    @Override public ZooKeeperClient getZooKeeperClient() { throw SpringBroker.unsupported("getZooKeeperClient"); }
    @Override public String getZookeeperConnectionString() { throw SpringBroker.unsupported("getZookeeperConnectionString"); }
    @Override public int getZkPort() { throw SpringBroker.unsupported("getZkPort"); }
    @Override public EmbeddedKafkaBroker kafkaPorts(int... ports) { throw SpringBroker.unsupported("kafkaPorts"); }
    @Override public EmbeddedKafkaBroker brokerProperty(String name, Object value) { throw SpringBroker.unsupported("brokerProperty"); }
    @Override public EmbeddedKafkaBroker brokerProperties(Map<String, String> all) { throw SpringBroker.unsupported("brokerProperties"); }
    @Override public EmbeddedKafkaBroker brokerListProperty(String name) { throw SpringBroker.unsupported("brokerListProperty"); }
    @Override public void bounce(BrokerAddress address) { throw SpringBroker.unsupported("bounce"); }
    @Override public void restart(int index) { throw SpringBroker.unsupported("restart"); }
}
