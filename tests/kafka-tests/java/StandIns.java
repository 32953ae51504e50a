package samsa;

import com.yammer.metrics.core.Meter;
import com.yammer.metrics.core.Metric;
import com.yammer.metrics.core.MetricName;
import com.yammer.metrics.core.MetricsRegistry;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.*;
import java.util.concurrent.CompletableFuture;
import kafka.cluster.Partition;
import kafka.server.BrokerServer;
import kafka.server.ControllerServer;
import kafka.server.KafkaConfig;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.network.ListenerName;
import org.apache.kafka.metadata.BrokerState;
import org.apache.kafka.metadata.LeaderAndIsr;
import org.apache.kafka.raft.LeaderAndEpoch;
import org.apache.kafka.raft.LogOffsetMetadata;
import org.apache.kafka.server.common.OffsetAndEpoch;
import org.apache.kafka.server.metrics.KafkaYammerMetrics;
import org.apache.kafka.snapshot.FileRawSnapshotReader;
import org.apache.kafka.snapshot.Snapshots;
import org.apache.kafka.storage.internals.log.LogConfig;
import org.mockito.Mockito;
import org.mockito.invocation.InvocationOnMock;
import org.mockito.stubbing.Answer;
import scala.jdk.javaapi.CollectionConverters;

/**
 * Stands in for the Java objects of a node. It answers what the configuration, the protocol or the
 * node's files can tell, and any other call ends the test.
 */
record StandIns(Cluster cluster, Node node) {
  /** Kafka's wait loops swallow exceptions, but not this error. */
  static Error missing(String what) {
    Main.missingObject = what;
    return new NoSuchMethodError("needs " + what);
  }

  static KafkaConfig configOf(Node node) {
    return new KafkaConfig(node.properties(), false);
  }

  /** @param answers by the name of the method */
  static <T> T of(Class<T> type, Map<String, Answer<?>> answers) {
    return Mockito.mock(type, Mockito.withSettings().stubOnly().defaultAnswer(call -> {
      String name = call.getMethod().getName();
      if (name.equals("toString")) return type.getSimpleName();
      if (answers.containsKey(name)) return answers.get(name).answer(call);
      throw missing(type.getSimpleName() + "." + name);
    }));
  }

  /** A method that returns a further stand-in. */
  private static Answer<?> with(Map<String, Answer<?>> answers) {
    return call -> of(call.getMethod().getReturnType(), answers);
  }

  private Map<String, Answer<?>> common() {
    return new HashMap<>(Map.of(
        "config", call -> config(),
        "clusterId", call -> cluster.clusterId(),
        "socketServer", with(Map.of(
            "config", call -> config(),
            "boundPort", call -> node.port(call.<ListenerName>getArgument(0).value()),
            "connectionQuotas", with(Map.of(
                "connectionRateForIp", call -> new Questions(cluster, node).connectionRate(call.getArgument(0)))))),
        "raftManager", raftManager(),
        "sharedServer", with(Map.of(
            "raftManager", raftManager(),
            "loader", with(Map.of("lastAppliedOffset", call -> cluster.fetchedBy(node) - 1))))));
  }

  private Answer<?> raftManager() {
    Path folder = Path.of(node.config.get("metadata.log.dir"), "__cluster_metadata-0");
    return with(Map.of(
        "client", with(Map.of("leaderAndEpoch", call -> leader())),
        "raftLog", with(Map.of(
            "endOffset", call -> new LogOffsetMetadata(cluster.fetchedBy(node)),
            "latestSnapshotId", call -> latestSnapshot(folder),
            "latestSnapshot", call -> latestSnapshot(folder).map(id -> FileRawSnapshotReader.open(folder, id))))));
  }

  /** The snapshot at offset 0 is the formatter's, not the node's. */
  private static Optional<OffsetAndEpoch> latestSnapshot(Path folder) throws IOException {
    try (var files = Files.list(folder)) {
      return files.filter(file -> file.toString().endsWith(".checkpoint")).flatMap(file -> Snapshots.parse(file).stream())
          .map(found -> found.snapshotId()).filter(id -> id.offset() > 0).max(Comparator.naturalOrder());
    }
  }

  /** Tests read this number from a meter in their own JVM. Here it is counted in the metadata log. */
  static void meterUncleanElections(Cluster cluster) {
    var name = new MetricName("kafka.controller", "ControllerStats", "UncleanLeaderElectionsPerSec");
    var meter = of(Meter.class, Map.of(
        "count", call -> new Questions(cluster, null).uncleanElections(),
        "processWith", call -> null,
        "stop", call -> null));
    KafkaYammerMetrics.defaultRegistry().removeMetric(name);
    Wait.unchecked(() -> {
      var add = MetricsRegistry.class.getDeclaredMethod("getOrAdd", MetricName.class, Metric.class);
      add.setAccessible(true);
      return add.invoke(KafkaYammerMetrics.defaultRegistry(), name, meter);
    });
  }

  /** Tests watch dynamic changes with `getInt`. */
  private KafkaConfig config() {
    var ofFile = configOf(node);
    return Mockito.mock(KafkaConfig.class, Mockito.withSettings().stubOnly().defaultAnswer(call ->
        call.getMethod().getName().equals("getInt") && node.isBrokerUp()
            ? Integer.valueOf(new Questions(cluster, node).config(call.getArgument(0)))
            : call.getMethod().invoke(ofFile, call.getRawArguments())));
  }

  ControllerServer controller() {
    var answers = common();
    answers.put("controller", with(Map.of(
        "findAllTopicIds", call -> CompletableFuture.completedFuture(new Questions(cluster, cluster.anyBroker()).topicIds()))));
    return of(ControllerServer.class, answers);
  }

  BrokerServer broker() {
    var asked = new Questions(cluster, node);
    var answers = common();
    answers.put("shutdown", doing(() -> cluster.shutdownBroker(node.id)));
    answers.put("awaitShutdown", doing(() -> Wait.until("broker " + node.id + " has stopped", () -> !node.isBrokerUp())));
    answers.put("startup", doing(() -> cluster.startBroker(node.id)));
    answers.put("isShutdown", call -> !node.isBrokerUp());
    // A broker of Kafka stays in this state after it has stopped.
    answers.put("brokerState", call -> node.isBrokerUp() ? BrokerState.RUNNING : BrokerState.SHUTTING_DOWN);
    answers.put("boundPort", call -> node.port(call.<ListenerName>getArgument(0).value()));
    answers.put("lifecycleManager", with(Map.of("brokerEpoch", call -> asked.brokerEpoch())));
    answers.put("dataPlaneRequestProcessor", with(Map.of("brokerId", call -> node.id)));
    answers.put("groupCoordinator", with(Map.of("groupMetadataTopicConfigs", call -> offsetsTopicConfig())));
    answers.put("metadataCache", with(Map.of(
        "hasAliveBroker", call -> asked.brokers().stream().anyMatch(each -> each.id() == call.<Integer>getArgument(0)),
        "getAliveBrokerNodes", call -> asked.brokers(),
        "contains", call -> call.getArgument(0) instanceof TopicPartition partition
            ? asked.partition(partition).isPresent() : cluster.partitionsOn(node, call.getArgument(0)) > 0,
        "numPartitions", call -> Optional.of(cluster.partitionsOn(node, call.getArgument(0))).filter(count -> count > 0),
        "getLeaderAndIsr", call -> asked.partition(new TopicPartition(call.getArgument(0), call.getArgument(1))))));
    answers.put("logManager", logManager(asked));
    answers.put("replicaManager", with(Map.of(
        "logManager", logManager(asked),
        "metadataCache", answers.get("metadataCache"),
        "localLog", call -> log(asked, call),
        "onlinePartition", call -> optional(call, replica(asked, call.getArgument(0))))));
    return of(BrokerServer.class, answers);
  }

  static Answer<?> doing(Runnable work) {
    return call -> {
      work.run();
      return null;
    };
  }

  /** Kafka's methods change from Scala's types to Java's, one release after the other. */
  private static Object optional(InvocationOnMock call, Object value) {
    return call.getMethod().getReturnType() == Optional.class ? Optional.ofNullable(value) : scala.Option.apply(value);
  }

  private Answer<?> logManager(Questions asked) {
    return with(Map.of(
        "getLog", call -> log(asked, call),
        "getOrCreateLog", call -> {
          Wait.until("the log exists", () -> asked.hasLog(call.getArgument(0), false));
          return new LogStandIn(cluster, node, call.getArgument(0)).log();
        },
        "cleaner", with(Map.of(
            "awaitCleaned", call -> new LogStandIn(cluster, node, call.getArgument(0)).awaitCleaned(call.getArgument(1)))),
        "initialDefaultConfig", call -> new LogConfig(Map.of("min.insync.replicas", asked.config("min.insync.replicas"))),
        "liveLogDirs", call -> {
          var folders = configOf(node).logDirs().stream().map(File::new).toList();
          return call.getMethod().getReturnType().isInstance(folders) ? folders : CollectionConverters.asScala(folders).toSeq();
        },
        "producerStateManagerConfig", with(Map.of(
            "producerIdExpirationMs", call -> Integer.valueOf(asked.config("producer.id.expiration.ms"))))));
  }

  private Object log(Questions asked, InvocationOnMock call) throws IOException {
    TopicPartition partition = call.getArgument(0);
    boolean isFuture = call.getArguments().length > 1 && call.<Boolean>getArgument(1);
    return optional(call, asked.hasLog(partition, isFuture) ? new LogStandIn(cluster, node, partition).log() : null);
  }

  private Partition replica(Questions asked, TopicPartition partition) throws IOException {
    if (!asked.hasLog(partition, false)) return null;
    return of(Partition.class, Map.of(
        "leaderIdIfLocal", call -> optional(call, asked.leads(partition) ? node.id : null),
        "leaderLogIfLocal", call -> optional(call, asked.leads(partition) ? new LogStandIn(cluster, node, partition).log() : null)));
  }

  /** Tests create __consumer_offsets themselves, with these settings. */
  private Properties offsetsTopicConfig() {
    var config = new Properties();
    config.put("cleanup.policy", "compact");
    config.put("compression.type", "producer");
    config.put("segment.bytes", configOf(node).getInt("offsets.topic.segment.bytes").toString());
    return config;
  }

  private LeaderAndEpoch leader() throws IOException {
    var quorum = cluster.quorum();
    return quorum == null ? LeaderAndEpoch.UNKNOWN : new LeaderAndEpoch(OptionalInt.of(quorum.leaderId()), quorum.leaderEpoch());
  }
}
