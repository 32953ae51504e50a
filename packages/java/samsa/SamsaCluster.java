package samsa;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.*;
import java.net.*;
import java.nio.file.*;
import java.util.*;
import java.util.function.*;
import java.util.stream.Stream;

/**
 * A Kafka cluster for tests, with the lifetime of a container: it keeps its data from {@link #start} to
 * {@link #stop}. If nothing stops it, it ends after the JVM, also if that is killed.
 *
 * <pre>{@code
 * static SamsaCluster kafka = new SamsaCluster("--topic", "orders:6");
 * }</pre>
 */
public class SamsaCluster implements AutoCloseable {
    private static final String TOKEN_URLS = "org.apache.kafka.sasl.oauthbearer.allowed.urls";
    static final String SPRING_ADDRESS = "spring.kafka.bootstrap-servers";
    /** Which of the two forms wins depends on the release of Spring Boot. */
    static final List<String> SPRING_PROTOCOLS = Stream.of("", "admin.", "consumer.", "producer.", "streams.")
        .flatMap(client -> Stream.of(client, client + "properties."))
        .map(prefix -> "spring.kafka." + prefix + "security.protocol")
        .toList();
    /** The address for one kind of client wins over the general one, and may name a real cluster. */
    static final List<String> SPRING_ADDRESSES = List.of(
        SPRING_ADDRESS,
        "spring.kafka.consumer.bootstrap-servers",
        "spring.kafka.producer.bootstrap-servers",
        "spring.kafka.streams.bootstrap-servers",
        "spring.embedded.kafka.brokers",
        "spring.cloud.stream.kafka.binder.brokers");

    private final List<String> options;
    private Running running;
    private boolean isStopped = false;

    /**
     * Takes the options of {@code samsa start}. By default, the cluster has one broker on a free port.
     * Without options under {@code samsa run --control}, it is the cluster of that command.
     */
    public SamsaCluster(String... options) {
        this.options = Arrays.asList(options.clone());
    }

    /** Returns when clients can connect. Does nothing if the cluster runs. After a stop, it starts an empty one. */
    public synchronized void start() {
        if (!isRunning()) running = Running.start(options);
        isStopped = false;
    }

    /** Returns when the cluster has ended and its data is removed. Does nothing if it does not run. */
    public synchronized void stop() {
        Running last = running;
        running = null;
        isStopped = true;
        if (last != null) last.stop();
    }

    @Override
    public void close() {
        stop();
    }

    public synchronized boolean isRunning() {
        return running != null && running.isAlive();
    }

    /** Returns {@code host:port} of each broker, with commas. Like all methods below, it starts the cluster at its first use. */
    public String getBootstrapServers() {
        return running().brokers;
    }

    public String getSchemaRegistryUrl() {
        String url = running().registry;
        if (url == null) throw new IllegalStateException("the cluster needs the option --schema-registry");
        return url;
    }

    /** Returns a new map of client properties. With {@code --security}, they authenticate as the user "client". */
    public Map<String, Object> config() {
        return config("client");
    }

    public Map<String, Object> config(String user) {
        String file = running().accessFile;
        if (file == null) return new HashMap<>(Map.of("bootstrap.servers", getBootstrapServers()));
        try {
            Map<String, Object> users = Json.object(Json.parse(Files.readString(Path.of(file))));
            if (!users.containsKey(user)) throw new IllegalArgumentException(user + " is not one of " + users.keySet());
            Map<String, Object> config = Json.object(Json.object(users.get(user)).get("java"));
            // Kafka's clients ask for tokens only at the addresses of this system property.
            Object url = config.get("sasl.oauthbearer.token.endpoint.url");
            if (url != null) System.getProperties().merge(TOKEN_URLS, url, (others, own) -> others + "," + own);
            return config;
        } catch (IOException cause) {
            throw new UncheckedIOException(cause);
        }
    }

    /** Points Spring at this cluster. In a {@code @DynamicPropertySource} method, pass {@code registry::add}. */
    public void addSpringProperties(BiConsumer<String, Supplier<Object>> add) {
        for (String name : SPRING_ADDRESSES) add.accept(name, this::getBootstrapServers);
        Map<String, Object> config = config();
        config.remove("bootstrap.servers");
        if (running().registry != null) config.put("schema.registry.url", getSchemaRegistryUrl());
        config.forEach((name, value) -> add.accept("spring.kafka.properties." + name, () -> value));
        // The application's properties may name the protocol of production, also for one kind of client.
        Object protocol = config.getOrDefault("security.protocol", running().protocol);
        if (protocol != null) for (String name : SPRING_PROTOCOLS) add.accept(name, () -> protocol);
    }

    /**
     * Restores the state that the options describe, on the same ports.
     *
     * @throws AssertionError if a fault has met no request, because then the test has not tested it
     */
    public void reset() {
        Object unmet = Json.object(Json.parse(post("/reset", "{}"))).get("unmetFaults");
        if (unmet != null) throw new AssertionError(unmet);
    }

    /** Returns the records that the topic has now, by partition and offset. */
    public List<StoredRecord> records(String topic) {
        return recordsAt("/topics/" + topic + "/records");
    }

    /** Waits until the topic has at least this many committed records. */
    public List<StoredRecord> untilRecords(String topic, int count) {
        return recordsAt("/until/topics/" + topic + "/records/" + count);
    }

    /** For a path of the control API with a query, such as "/until/topics/orders/records/1?key=7". */
    public List<StoredRecord> recordsAt(String path) {
        List<StoredRecord> records = new ArrayList<>();
        for (Object each : (List<?>) Json.object(Json.parse(get(path))).get("records")) {
            records.add(new StoredRecord(Json.object(each)));
        }
        return records;
    }

    /** Returns the response of the control API as JSON. */
    public String get(String path) {
        return request("GET", path, "");
    }

    public String post(String path, String json) {
        return request("POST", path, json);
    }

    /** @throws IllegalStateException if the control API rejects the request */
    public String request(String method, String path, String json) {
        String response;
        try {
            response = send(method, URI.create(running().control + path), json);
        } catch (IOException cause) {
            throw new UncheckedIOException(method + " " + path + ": " + cause.getMessage(), cause);
        }
        return response;
    }

    /** Ends the cluster of a test or a class. The next one may ask for its address before it is started. */
    final synchronized void release() {
        try {
            stop();
        } finally {
            isStopped = false;
        }
    }

    private synchronized Running running() {
        if (isStopped) throw new IllegalStateException("the cluster is stopped; call start() to get a new one");
        if (running == null) start();
        if (!running.isAlive()) throw new IllegalStateException("the cluster has ended; its standard error tells why");
        return running;
    }

    private static String send(String method, URI uri, String json) throws IOException {
        URL url = URI.create(uri.toASCIIString()).toURL();
        HttpURLConnection http = (HttpURLConnection) url.openConnection(Proxy.NO_PROXY);
        http.setRequestMethod(method);
        http.setRequestProperty("Accept", "application/json");
        String token = Program.variable("SAMSA_CONTROL_TOKEN");
        if (token != null) http.setRequestProperty("Authorization", "Bearer " + token);
        // Java would send a request again if a connection that it has kept breaks.
        http.setRequestProperty("Connection", "close");
        if (!method.equals("GET") && !json.isEmpty()) {
            http.setRequestProperty("Content-Type", "application/json");
            http.setDoOutput(true);
            try (OutputStream body = http.getOutputStream()) {
                body.write(json.getBytes(UTF_8));
            }
        }
        if (http.getResponseCode() == 200) return Program.textOf(http.getInputStream());
        InputStream error = http.getErrorStream();
        String reason = error == null ? http.getResponseMessage() : Program.textOf(error).trim();
        throw new IllegalStateException(method + " " + uri.getPath() + ": " + reason);
    }
}
