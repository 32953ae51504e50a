package samsa;

import static java.util.stream.Collectors.*;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.*;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.Predicate;
import kafka.server.ControllerServer;
import kafka.server.KafkaBroker;
import org.apache.kafka.common.acl.*;
import org.apache.kafka.common.message.DescribeQuorumResponseData;
import org.apache.kafka.common.GroupType;
import org.apache.kafka.clients.consumer.GroupProtocol;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.network.ListenerName;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.*;
import org.apache.kafka.common.test.ClusterInstance;
import org.apache.kafka.common.test.api.ClusterConfig;
import org.apache.kafka.common.test.api.Type;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.server.fault.FaultHandlerException;

/**
 * The cluster of one test. Where Kafka's kit looks into a node, this asks the node over its listener.
 * The kit of 4.3 lacks the public methods that have no `@Override`.
 */
public final class Cluster implements ClusterInstance {
  private final ClusterConfig config;
  private final boolean isCombined;
  /** Tests compare these objects. */
  private final Map<Node, KafkaBroker> brokers = new ConcurrentHashMap<>();
  private Layout layout;
  private boolean isStarted;
  private boolean isStopped;

  public Cluster(ClusterConfig config, boolean isCombined) {
    this.config = config;
    this.isCombined = isCombined;
  }

  private synchronized Layout layout() {
    if (layout == null) layout = Wait.unchecked(() -> new Layout(config, isCombined));
    return layout;
  }

  private List<Node> nodes(Predicate<Node> isChosen) {
    return layout().nodes.values().stream().filter(isChosen).toList();
  }

  private <T> Map<Integer, T> byId(Predicate<Node> isChosen, Function<Node, T> valueOf) {
    return nodes(isChosen).stream().collect(toMap(node -> node.id, valueOf, (a, b) -> a, TreeMap::new));
  }

  private String addresses(Predicate<Node> isChosen, ListenerName listener) {
    return nodes(isChosen).stream().map(node -> "localhost:" + node.port(listener.value())).collect(joining(","));
  }

  private Node broker(int id) {
    return Optional.ofNullable(layout().nodes.get(id)).filter(node -> node.isBroker)
        .orElseThrow(() -> new IllegalArgumentException("there is no broker " + id));
  }

  @Override public Type type() { return isCombined ? Type.CO_KRAFT : Type.KRAFT; }
  @Override public ClusterConfig config() { return config; }
  @Override public String clusterId() { return layout().clusterId; }
  @Override public boolean started() { return isStarted; }
  @Override public boolean stopped() { return isStopped; }
  @Override public ListenerName clientListener() { return config.brokerListenerName(); }
  @Override public ListenerName controllerListenerName() { return config.controllerListenerName(); }
  @Override public String bootstrapServers() { return addresses(node -> node.isBroker, clientListener()); }
  @Override public String bootstrapControllers() { return addresses(node -> node.isController, controllerListenerName()); }
  @Override public Set<Integer> brokerIds() { return byId(node -> node.isBroker, node -> node).keySet(); }
  @Override public Set<Integer> controllerIds() { return byId(node -> node.isController, node -> node).keySet(); }
  @Override public Optional<FaultHandlerException> firstNonFatalException() { throw StandIns.missing("the fault handler"); }

  /** A fatal fault ends a node. */
  @Override
  public Optional<FaultHandlerException> firstFatalException() {
    return nodes(node -> (node.isController || node.isBrokerUp()) && !node.isAlive()).stream().findFirst()
        .map(node -> new FaultHandlerException("node " + node.id + " has ended", null));
  }

  @Override
  public Map<Integer, KafkaBroker> brokers() {
    return byId(node -> node.isBroker, node -> brokers.computeIfAbsent(node, key -> new StandIns(this, node).broker()));
  }

  @Override
  public Map<Integer, ControllerServer> controllers() {
    return byId(node -> node.isController, node -> new StandIns(this, node).controller());
  }

  public Map<String, Object> setClientSslConfig(Map<String, Object> given) {
    if (!Layout.usesTls(config.brokerSecurityProtocol())) return new HashMap<>(given);
    var all = new HashMap<>(layout().tlsOfClients());
    all.put("security.protocol", config.brokerSecurityProtocol().name);
    all.putAll(given);
    return all;
  }

  @Override
  public Set<GroupProtocol> supportedGroupProtocols() {
    Node first = anyBroker();
    ApiVersionsResponse versions = Wait.unchecked(() -> ask(first, new ApiVersionsRequest.Builder().build((short) 3)));
    var level = versions.data().finalizedFeatures().find("group.version");
    var enabled = StandIns.configOf(first).getList("group.coordinator.rebalance.protocols");
    boolean isOn = level != null && level.maxVersionLevel() > 0
        && enabled.stream().anyMatch(GroupType.CONSUMER.toString()::equalsIgnoreCase);
    return isOn ? Set.of(GroupProtocol.CLASSIC, GroupProtocol.CONSUMER) : Set.of(GroupProtocol.CLASSIC);
  }

  @Override
  public void start() {
    if (isStarted) return;
    isStarted = true;
    nodes(node -> true).forEach(Node::start);
    Wait.until("the quorum has a leader", () -> quorum() != null);
    waitForReadyBrokers();
    StandIns.meterUncleanElections(this);
  }

  /** @throws AssertionError if a node has ended by itself */
  @Override
  public void stop() {
    if (isStopped || !isStarted) return;
    isStopped = true;
    try {
      nodes(node -> node.isController || node.isBrokerUp()).forEach(Node::checkAlive);
    } finally {
      nodes(node -> true).forEach(Node::kill);
    }
  }

  public void remove(boolean keepsLogs) throws IOException {
    if (layout == null) return;
    nodes(node -> true).forEach(Node::kill);
    if (keepsLogs) Main.keptFolder = layout.folder;
    else Utils.delete(layout.folder.toFile());
  }

  @Override
  public void shutdownBroker(int id) {
    broker(id).stopBroker();
    if (broker(id).isController) Wait.until("the quorum has a leader", () -> quorum() != null);
  }

  @Override
  public void startBroker(int id) {
    Node node = broker(id);
    if (node.isBrokerUp()) return;
    node.start();
    Wait.until("broker " + id + " is unfenced", () -> metadata(node, List.of()).brokersById().containsKey(id));
    if (nodes(each -> each.isBroker).size() == 1) Wait.forReconnects();
  }

  public void restartBroker(int id, Map<String, Object> changes) {
    shutdownBroker(id);
    changes.forEach((key, value) -> broker(id).config.put(key, Layout.text(value)));
    startBroker(id);
  }

  public void restartBrokersWithSwappedClientListenerPorts(int one, int other) {
    List.of(one, other).forEach(this::shutdownBroker);
    String listener = clientListener().value();
    broker(one).ports.compute(listener, (name, port) -> broker(other).ports.put(listener, port));
    List.of(one, other).forEach(this::startBroker);
  }

  /** @throws AssertionError if the node has ended */
  <T extends AbstractResponse> T ask(Node node, AbstractRequest request) throws IOException {
    node.checkAlive();
    return node.isBrokerUp()
        ? Wire.ask(node.port(clientListener().value()), layout.login(config.brokerSecurityProtocol()), request)
        : askController(node, request);
  }

  <T extends AbstractResponse> T askController(Node node, AbstractRequest request) throws IOException {
    node.checkAlive();
    return Wire.ask(node.port(controllerListenerName().value()), layout.login(config.controllerSecurityProtocol()), request);
  }

  MetadataResponse metadata(Node node, List<String> topics) throws IOException {
    return ask(node, new MetadataRequest.Builder(topics, false).build((short) 12));
  }

  Node node(int id) {
    return layout().nodes.get(id);
  }

  /** @return what the leader says; null if there is none */
  DescribeQuorumResponseData.PartitionData quorum() throws IOException {
    var request = DescribeQuorumRequest.singletonRequest(new TopicPartition("__cluster_metadata", 0));
    for (Node node : nodes(each -> each.isController)) {
      DescribeQuorumResponse answer = askController(node, new DescribeQuorumRequest.Builder(request).build((short) 1));
      for (var topic : answer.data().topics()) {
        var found = topic.partitions().get(0);
        if (found.errorCode() == Errors.NONE.code() && found.highWatermark() > 0) return found;
      }
    }
    return null;
  }

  private interface Check { boolean holdsOn(Node node) throws IOException; }

  private void untilAll(String what, Predicate<Node> isChosen, Check check) {
    for (Node node : nodes(isChosen)) Wait.until(what + " on node " + node.id, () -> check.holdsOn(node));
  }

  @Override
  public void waitForReadyBrokers() {
    var ids = byId(Node::isBrokerUp, node -> node).keySet();
    untilAll("all brokers are known", Node::isBrokerUp, node -> metadata(node, List.of()).brokersById().keySet().containsAll(ids));
  }

  /** @return 0 if the broker does not know the topic */
  int partitionsOn(Node node, String topic) throws IOException {
    return metadata(node, List.of(topic)).topicMetadata().iterator().next().partitionMetadata().size();
  }

  Node anyBroker() {
    return nodes(Node::isBrokerUp).get(0);
  }

  @Override
  public void waitTopicCreation(String topic, int partitions) {
    untilAll(topic + " exists", Node::isBrokerUp, node -> partitionsOn(node, topic) == partitions);
    ensureConsistentMetadata();
  }

  @Override
  public void waitTopicDeletion(String topic) {
    untilAll(topic + " is gone", Node::isBrokerUp, node -> {
      for (String directory : node.config.get("log.dirs").split(",")) {
        try (var entries = Files.list(Path.of(directory))) {
          if (entries.anyMatch(entry -> entry.getFileName().toString().matches("\\Q" + topic + "\\E-0(\\..*-delete)?"))) return false;
        }
      }
      return partitionsOn(node, topic) == 0;
    });
  }

  /** The protocol tells how far a node has fetched the metadata log, but not how far it has applied it. */
  long fetchedBy(Node node) throws IOException {
    var quorum = quorum();
    if (quorum == null) return -1;
    var replicas = new ArrayList<>(quorum.currentVoters());
    replicas.addAll(quorum.observers());
    return replicas.stream().filter(each -> each.replicaId() == node.id).mapToLong(each -> each.logEndOffset()).max().orElse(-1);
  }

  @Override
  public void ensureConsistentMetadata() {
    long end = Wait.unchecked(this::quorum).highWatermark();
    untilAll("the metadata has arrived", Node::isBrokerUp, node -> fetchedBy(node) >= end);
  }

  @Override
  public void ensureConsistentMetadata(Collection<KafkaBroker> brokers, Collection<ControllerServer> controllers) {
    ensureConsistentMetadata();
  }

  @Override
  public void waitAcls(AclBindingFilter filter, Collection<AccessControlEntry> wanted) {
    untilAll("the ACLs are " + wanted, node -> node.isBrokerUp() || node.isController, node -> {
      DescribeAclsResponse answer = ask(node, new DescribeAclsRequest.Builder(filter).build());
      var entries = DescribeAclsResponse.aclBindings(answer.acls()).stream().map(AclBinding::entry);
      return answer.error().isSuccess() && entries.collect(toSet()).equals(new HashSet<>(wanted));
    });
  }
}
