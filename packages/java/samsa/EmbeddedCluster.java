package samsa;

import java.io.*;
import java.lang.reflect.Method;
import java.net.*;
import java.util.*;
import java.util.function.UnaryOperator;

/** The cluster of an {@link EmbeddedSamsa}. While it runs, system properties have its address. */
final class EmbeddedCluster extends SamsaCluster {
    static final String BROKER_TYPE = "org.springframework.kafka.test.EmbeddedKafkaBroker";
    /**
     * The values of each system property by cluster, oldest first; the key null has the original value. Spring
     * keeps several contexts, and closes them in any order.
     */
    private static final Map<String, Map<EmbeddedCluster, String>> systemProperties = new HashMap<>();

    final EmbeddedSamsa annotation;
    final List<String> topics = new ArrayList<>();
    /** Spring's broker also writes its address to the system property that this one names. */
    private final String namedProperty = System.getProperty("spring.embedded.kafka.brokers.property", SPRING_ADDRESS);
    /** Null unless the class path has a working spring-kafka-test. */
    final Object broker;

    EmbeddedCluster(EmbeddedSamsa annotation, UnaryOperator<String> resolve, ClassLoader loader) {
        super(optionsOf(annotation, resolve, loader));
        this.annotation = annotation;
        for (String topic : annotation.topics()) topics.add(resolve.apply(topic));
        Class<?> type = typeOrNull(BROKER_TYPE, loader);
        broker = type == null ? null : brokerOrNull(type);
    }

    /** Spring's class needs Kafka's server in a matching release. A test that does not inject it runs without. */
    private Object brokerOrNull(Class<?> type) {
        try {
            return SpringBroker.of(type, this);
        } catch (LinkageError cause) {
            System.err.println("samsa: warning: there is no EmbeddedKafkaBroker, because Spring's class cannot be loaded: "
                + (cause.getCause() == null ? cause : cause.getCause()));
            return null;
        }
    }

    static Class<?> typeOrNull(String name, ClassLoader loader) {
        try {
            return Class.forName(name, false, loader);
        } catch (ClassNotFoundException | LinkageError cause) {
            return null;
        }
    }

    String addressProperty() {
        String own = annotation.bootstrapServersProperty();
        return own.isEmpty() ? namedProperty : own;
    }

    @Override
    public synchronized void start() {
        super.start();
        publish(getBootstrapServers());
    }

    @Override
    public synchronized void stop() {
        publish(null);
        super.stop();
    }

    private void publish(String address) {
        synchronized (systemProperties) {
            for (String name : Arrays.asList("spring.embedded.kafka.brokers", addressProperty())) {
                Map<EmbeddedCluster, String> values = systemProperties.computeIfAbsent(name, key -> new LinkedHashMap<>());
                if (values.size() <= 1) values.put(null, System.getProperty(name));
                values.remove(this);
                if (address != null) values.put(this, address);
                String latest = new ArrayList<>(values.values()).get(values.size() - 1);
                if (latest == null) System.clearProperty(name);
                else System.setProperty(name, latest);
            }
        }
    }

    private static String[] optionsOf(EmbeddedSamsa embedded, UnaryOperator<String> resolve, ClassLoader loader) {
        List<String> options = new ArrayList<>();
        for (String option : embedded.options()) options.add(resolve.apply(option));
        Options given = new Options(new ArrayList<>(options));

        Map<String, String> config = new LinkedHashMap<>();
        boolean isKraft = isKraft(embedded, loader);
        int firstPort = firstOf(embedded.ports());
        // Spring's broker with KRaft ignores the ports, so several contexts may name the same ones.
        config.put("port", "" + (isKraft && Arrays.stream(embedded.ports()).anyMatch(EmbeddedCluster::isTaken) ? 0 : firstPort));
        propertiesOf(embedded, resolve, loader).forEach((name, value) -> config.put((String) name, ((String) value).trim()));
        // Spring's broker empties these directories when it stops. Samsa would keep the data for the next run.
        config.remove("log.dir");
        config.remove("log.dirs");
        // Many tests set both, and Kafka then takes the listeners.
        String port = config.remove("port");
        boolean hasListeners = config.containsKey("listeners") || given.hasConfig("listeners");
        config.keySet().removeIf(given::hasConfig);

        List<String> all = new ArrayList<>();
        all.add("--default-config=num.partitions=" + embedded.partitions());
        int brokers = embedded.value() == 1 ? embedded.count() : embedded.value();
        // Only Spring's broker with ZooKeeper replicates the topics that it creates on first use.
        all.add("--default-config=default.replication.factor=" + (isKraft || given.has(Options.BROKERS) ? 1 : brokers));
        if (!config.containsKey("broker.id") && !given.hasConfig("broker.id")) all.add("--default-config=node.id=0");
        if (!given.has(Options.BROKERS)) all.add("--brokers=" + brokers);
        if (!hasListeners && !given.has(Options.PORT)) all.add("--port=" + port);
        if (!isKraft && !given.has("--wait-for-new-topics")) all.add("--wait-for-new-topics");
        config.forEach((name, value) -> all.add("--config=" + name + "=" + value));
        Arrays.stream(embedded.topics()).map(resolve).distinct().filter(topic -> !given.hasTopic(topic))
            .forEach(topic -> all.add("--topic=" + topic + ":" + embedded.partitions()));
        all.addAll(options);
        return all.toArray(new String[0]);
    }

    private static Properties propertiesOf(EmbeddedSamsa embedded, UnaryOperator<String> resolve, ClassLoader loader) {
        Properties all = new Properties();
        String location = resolve.apply(embedded.brokerPropertiesLocation()).trim();
        try {
            if (!location.isEmpty()) {
                try (InputStream file = open(location, loader)) {
                    all.load(file);
                }
                all.replaceAll((name, value) -> resolve.apply((String) value));
            }
            for (String line : embedded.brokerProperties()) all.load(new StringReader(resolve.apply(line)));
        } catch (IOException cause) {
            throw new UncheckedIOException("cannot read the brokerPropertiesLocation: " + cause.getMessage(), cause);
        }
        return all;
    }

    @SuppressWarnings("deprecation") // URI rejects a path with spaces, which Spring takes.
    private static InputStream open(String location, ClassLoader loader) throws IOException {
        if (location.startsWith("file:")) return new URL(location).openStream();
        InputStream file = loader.getResourceAsStream(location.replaceFirst("^(classpath:)?/?", ""));
        if (file == null) throw new FileNotFoundException(location + " is not on the class path");
        return file;
    }

    /** Before release 4, spring-kafka-test uses ZooKeeper by default, except for the first releases with {@code kraft}. */
    private static boolean isKraft(EmbeddedSamsa embedded, ClassLoader loader) {
        if (embedded.kraft().length > 0) return embedded.kraft()[0];
        Class<?> spring = typeOrNull("org.springframework.kafka.test.context.EmbeddedKafka", loader);
        Map<String, Object> defaults = new HashMap<>();
        if (spring != null) for (Method each : spring.getDeclaredMethods()) defaults.put(each.getName(), each.getDefaultValue());
        return (Boolean) defaults.getOrDefault("kraft", !defaults.containsKey("zookeeperPort"));
    }

    private static boolean isTaken(int port) {
        try {
            new ServerSocket(port, 1, InetAddress.getLoopbackAddress()).close();
            return false;
        } catch (IOException cause) {
            return true;
        }
    }

    private static int firstOf(int[] ports) {
        for (int at = 1; at < ports.length; at++) {
            if (ports[at] == (ports[0] == 0 ? 0 : ports[0] + at)) continue;
            throw new IllegalArgumentException("the ports of @EmbeddedSamsa must follow each other, as 9092, 9093 do");
        }
        return ports.length == 0 ? 0 : ports[0];
    }
}
