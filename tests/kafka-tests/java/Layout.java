package samsa;

import static java.util.stream.Collectors.joining;
import static org.apache.kafka.common.test.JaasUtils.*;

import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.*;
import java.util.stream.IntStream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.types.Password;
import org.apache.kafka.common.security.auth.SecurityProtocol;
import org.apache.kafka.common.test.api.ClusterConfig;
import org.apache.kafka.common.test.api.TestKitDefaults;
import org.apache.kafka.metadata.storage.Formatter;
import org.apache.kafka.raft.DynamicVoters;
import org.apache.kafka.server.common.MetadataVersion;

/**
 * The nodes of a test, with the ids and defaults of Kafka's kit, and their formatted folders. Unlike in
 * that kit, unstable versions stay off, as they are in a released Kafka.
 */
final class Layout {
  private static final String PLAIN = "org.apache.kafka.common.security.plain.PlainLoginModule required"
      + " username=\"" + KAFKA_PLAIN_ADMIN + "\" password=\"" + KAFKA_PLAIN_ADMIN_PASSWORD + "\"";

  final SortedMap<Integer, Node> nodes = new TreeMap<>();
  final String clusterId = Uuid.randomUuid().toString();
  final Path folder;
  private final ClusterConfig test;
  /** The kit's SslManager, which 4.3 lacks. */
  private final Object certificates;

  Layout(ClusterConfig test, boolean isCombined) throws Exception {
    this.test = test;
    folder = Files.createTempDirectory(Path.of(System.getProperty("clusters.folder")), "");
    int first = isCombined ? 0 : TestKitDefaults.CONTROLLER_ID_OFFSET;
    var controllers = IntStream.range(first, first + test.numControllers()).boxed().toList();
    var ids = new TreeSet<>(controllers);
    IntStream.range(0, test.numBrokers()).forEach(ids::add);
    for (int id : ids) {
      Path own = Files.createDirectory(folder.resolve("node-" + id));
      nodes.put(id, new Node(id, id < test.numBrokers(), controllers.contains(id), own));
    }
    boolean hasTls = usesTls(test.brokerSecurityProtocol()) || usesTls(test.controllerSecurityProtocol());
    certificates = hasTls ? Class.forName("org.apache.kafka.common.test.SslManager").getConstructor().newInstance() : null;
    Map<String, Object> stores = tlsConfig("createSslConfig");
    for (Node node : nodes.values()) configure(node, stores);
    for (Node node : nodes.values()) format(node);
  }

  static boolean usesTls(SecurityProtocol protocol) {
    return protocol.name.endsWith("SSL");
  }

  private static boolean usesSasl(SecurityProtocol protocol) {
    return protocol.name.startsWith("SASL");
  }

  Map<String, Object> tlsOfClients() {
    return tlsConfig("createClientSslConfig");
  }

  @SuppressWarnings("unchecked")
  private Map<String, Object> tlsConfig(String method) {
    if (certificates == null) return Map.of();
    return (Map<String, Object>) Wait.unchecked(() -> certificates.getClass().getMethod(method).invoke(certificates));
  }

  Map<String, Object> login(SecurityProtocol protocol) {
    var login = new HashMap<>(usesTls(protocol) ? tlsOfClients() : Map.of());
    login.put("bootstrap.servers", "localhost:1");
    login.put("security.protocol", protocol.name);
    if (usesSasl(protocol)) login.putAll(Map.of("sasl.mechanism", "PLAIN", "sasl.jaas.config", PLAIN + ";"));
    return login;
  }

  static String text(Object value) {
    if (value instanceof Password password) return password.value();
    return value instanceof List<?> list ? list.stream().map(String::valueOf).collect(joining(",")) : value.toString();
  }

  private void configure(Node node, Map<String, Object> stores) {
    String ofBrokers = test.brokerListenerName().value();
    String ofControllers = test.controllerListenerName().value();
    var config = node.config;
    var roles = new ArrayList<String>();
    var listeners = new ArrayList<String>();
    if (node.isBroker) {
      roles.add("broker");
      listeners.add(ofBrokers + "://localhost:0");
    }
    if (node.isController) {
      roles.add("controller");
      listeners.add(ofControllers + "://localhost:0");
    }
    config.put("listeners", String.join(",", listeners));
    config.put("listener.security.protocol.map", "%s:%s,%s:%s".formatted(
        ofBrokers, test.brokerSecurityProtocol(), ofControllers, test.controllerSecurityProtocol()));
    config.put("inter.broker.listener.name", ofBrokers);
    config.put("controller.listener.names", ofControllers);
    config.put("log.cleaner.dedupe.buffer.size", "2097152");
    stores.forEach((key, value) -> {
      if (value != null) config.put(key, text(value));
    });
    secure(config, ofBrokers, test.brokerSecurityProtocol());
    secure(config, ofControllers, test.controllerSecurityProtocol());
    boolean hasOwnSasl = node.isBroker && usesSasl(test.brokerSecurityProtocol()) || node.isController && usesSasl(test.controllerSecurityProtocol());
    // Kafka's kit leaves a controller without SASL open. Samsa's brokers refuse that, so it gets their authorizer.
    if (hasOwnSasl || usesSasl(test.brokerSecurityProtocol())) {
      config.put("authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer");
      config.put("super.users", "User:" + KAFKA_PLAIN_ADMIN + (hasOwnSasl ? "" : ";User:ANONYMOUS"));
    }
    config.putAll(test.serverProperties());

    config.put("node.id", String.valueOf(node.id));
    config.put("process.roles", String.join(",", roles));
    String metadata = node.folder.resolve("metadata").toString();
    config.put("metadata.log.dir", metadata);
    var disks = IntStream.range(0, test.numDisksPerBroker()).mapToObj(at -> node.folder + "/disk-" + at);
    config.put("log.dirs", node.isBroker ? disks.collect(joining(",")) : metadata);
    var voters = nodes.values().stream().filter(each -> each.isController)
        .map(each -> (test.standalone() ? "" : each.id + "@") + "localhost:" + each.port(ofControllers));
    config.put("controller.quorum." + (test.standalone() ? "bootstrap.servers" : "voters"), voters.collect(joining(",")));
    if (node.isBroker) config.remove("controller.quorum.auto.join.enable");
    config.putAll(test.perServerOverrideProperties().getOrDefault(node.id, Map.of()));
    // Kafka ignores this key.
    config.put("inter.node.link", "tcp");
  }

  private static void secure(Map<String, String> config, String listener, SecurityProtocol protocol) {
    if (!usesSasl(protocol)) return;
    for (String key : List.of("enabled.mechanisms", "mechanism.inter.broker.protocol", "mechanism.controller.protocol")) {
      config.put("sasl." + key, "PLAIN");
    }
    config.put("listener.name." + listener.toLowerCase() + ".plain.sasl.jaas.config", "%s user_%s=\"%s\" user_%s=\"%s\";"
        .formatted(PLAIN, KAFKA_PLAIN_ADMIN, KAFKA_PLAIN_ADMIN_PASSWORD, KAFKA_PLAIN_USER1, KAFKA_PLAIN_USER1_PASSWORD));
  }

  private void format(Node node) throws Exception {
    String metadata = node.config.get("metadata.log.dir");
    String listener = test.controllerListenerName().value();
    MetadataVersion asked = test.metadataVersion();
    var formatter = new Formatter()
        .setPrintStream(new PrintStream(OutputStream.nullOutputStream()))
        .setNodeId(node.id)
        .setClusterId(clusterId)
        .setDirectories(List.of(node.config.get("log.dirs").split(",")))
        .addDirectory(metadata)
        .setMetadataLogDirectory(metadata)
        .setControllerListenerName(listener)
        .setReleaseVersion(asked.isProduction() ? asked : MetadataVersion.latestProduction())
        .setHasDynamicQuorum(test.standalone());
    for (var method : Formatter.class.getMethods()) {
      if (method.getName().equals("setWriteBootstrapSnapshot")) method.invoke(formatter, node.isController);
    }
    test.features().forEach((feature, level) -> formatter.setFeatureLevel(feature.featureName(), level));
    boolean isFirst = node == nodes.values().stream().filter(each -> each.isController).findFirst().orElseThrow();
    if (test.standalone() && isFirst) {
      formatter.setInitialControllers(DynamicVoters.parse(node.id + "@localhost:" + node.port(listener) + ":" + Uuid.randomUuid()));
    }
    formatter.run();
  }
}
