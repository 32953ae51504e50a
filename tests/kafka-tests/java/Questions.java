package samsa;

import static java.util.stream.Collectors.toMap;

import java.io.IOException;
import java.net.InetAddress;
import java.util.*;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.*;
import org.apache.kafka.common.metadata.PartitionChangeRecord;
import org.apache.kafka.common.metadata.RegisterBrokerRecord;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.quota.*;
import org.apache.kafka.common.record.internal.FileRecords.TimestampAndOffset;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.requests.*;
import org.apache.kafka.metadata.LeaderAndIsr;
import org.apache.kafka.metadata.LeaderRecoveryState;
import org.apache.kafka.metadata.MetadataRecordSerde;

/** What a broker's Java objects would tell, asked over the protocol. */
record Questions(Cluster cluster, Node node) {
  private static final short FETCH_VERSION = 13;
  private static final int TIMEOUT_MS = 10_000;

  List<org.apache.kafka.common.Node> brokers() throws IOException {
    return List.copyOf(cluster.metadata(node, List.of()).brokers());
  }

  Map<String, Uuid> topicIds() throws IOException {
    cluster.ensureConsistentMetadata();
    return cluster.metadata(node, null).topicMetadata().stream().collect(toMap(each -> each.topic(), each -> each.topicId()));
  }

  /** Metadata has no partition epoch. */
  Optional<LeaderAndIsr> partition(TopicPartition asked) throws IOException {
    return cluster.metadata(node, List.of(asked.topic())).data().topics().find(asked.topic()).partitions().stream()
        .filter(each -> each.partitionIndex() == asked.partition())
        .map(each -> new LeaderAndIsr(each.leaderId(), each.leaderEpoch(), each.isrNodes(), LeaderRecoveryState.RECOVERED, 0))
        .findFirst();
  }

  boolean hasLog(TopicPartition asked, boolean isFuture) throws IOException {
    if (!node.isBrokerUp()) return false;
    var request = new DescribeLogDirsRequest.Builder(new DescribeLogDirsRequestData().setTopics(null));
    DescribeLogDirsResponse answer = cluster.ask(node, request.build((short) 4));
    return answer.data().results().stream().flatMap(folder -> folder.topics().stream())
        .filter(topic -> topic.name().equals(asked.topic())).flatMap(topic -> topic.partitions().stream())
        .anyMatch(each -> each.partitionIndex() == asked.partition() && each.isFutureKey() == isFuture);
  }

  String config(String name) throws IOException {
    var resource = new DescribeConfigsRequestData.DescribeConfigsResource().setResourceType(ConfigResource.Type.BROKER.id())
        .setResourceName(String.valueOf(node.id)).setConfigurationKeys(List.of(name));
    var request = new DescribeConfigsRequest.Builder(new DescribeConfigsRequestData().setResources(List.of(resource)));
    return cluster.<DescribeConfigsResponse>ask(node, request.build()).data().results().get(0).configs().get(0).value();
  }

  private static FetchRequest fetchAll(TopicPartition partition, Uuid topicId) {
    var from = new FetchRequest.PartitionData(topicId, 0, -1, 1 << 20, Optional.empty());
    return FetchRequest.Builder.forConsumer(FETCH_VERSION, 0, 0, Map.of(partition, from)).build(FETCH_VERSION);
  }

  private static FetchResponseData.PartitionData only(FetchResponse answer) {
    return answer.data().responses().get(0).partitions().get(0);
  }

  /** A follower answers a consumer with its own high watermark. */
  long highWatermark(TopicPartition partition) throws IOException {
    return only(cluster.ask(node, fetchAll(partition, topicIds().get(partition.topic())))).highWatermark();
  }

  boolean leads(TopicPartition asked) throws IOException {
    return partition(asked).filter(found -> found.leader() == node.id).isPresent();
  }

  private static void check(short errorCode) {
    Errors.forCode(errorCode).maybeThrow();
  }

  Optional<TimestampAndOffset> offsetAt(TopicPartition partition, long timestamp) throws IOException {
    var asked = new ListOffsetsRequestData.ListOffsetsPartition().setPartitionIndex(partition.partition()).setTimestamp(timestamp);
    var request = ListOffsetsRequest.Builder.forConsumer(true, IsolationLevel.READ_UNCOMMITTED)
        .setTargetTimes(ListOffsetsRequest.toListOffsetsTopics(Map.of(partition, asked)));
    var found = cluster.<ListOffsetsResponse>ask(node, request.build((short) 7)).topics().get(0).partitions().get(0);
    check(found.errorCode());
    if (found.offset() < 0) return Optional.empty();
    return Optional.of(new TimestampAndOffset(found.timestamp(), found.offset(), Optional.of(found.leaderEpoch())));
  }

  void produce(TopicPartition partition, MemoryRecords records) throws IOException {
    Wait.until("broker " + node.id + " leads " + partition, () -> leads(partition));
    var data = new ProduceRequestData().setAcks((short) -1).setTimeoutMs(TIMEOUT_MS);
    data.topicData().add(new ProduceRequestData.TopicProduceData().setName(partition.topic())
        .setPartitionData(List.of(new ProduceRequestData.PartitionProduceData().setIndex(partition.partition()).setRecords(records))));
    ProduceResponse answer = cluster.ask(node, ProduceRequest.builder(data).build((short) 12));
    answer.errorCounts().keySet().forEach(Errors::maybeThrow);
  }

  /** @return whether the log starts at this offset now */
  boolean deleteRecords(TopicPartition partition, long offset) throws Exception {
    try (var admin = cluster.admin()) {
      var result = admin.deleteRecords(Map.of(partition, RecordsToDelete.beforeOffset(offset)));
      return result.lowWatermarks().get(partition).get().lowWatermark() == offset;
    }
  }

  /** The quota of the address, or else the default one. */
  int connectionRate(InetAddress address) throws IOException {
    var filter = ClientQuotaFilter.containsOnly(List.of(ClientQuotaFilterComponent.ofEntityType("ip")));
    DescribeClientQuotasResponse answer = cluster.ask(node, new DescribeClientQuotasRequest.Builder(filter).build());
    var rates = new HashMap<String, Integer>();
    for (var each : answer.data().entries()) rates.put(each.entity().get(0).entityName(), (int) each.values().get(0).value());
    return rates.getOrDefault(address.getHostAddress(), rates.getOrDefault(null, Integer.MAX_VALUE));
  }

  long brokerEpoch() throws IOException {
    return metadataLog(RegisterBrokerRecord.class).filter(each -> each.brokerId() == node.id)
        .mapToLong(each -> each.brokerEpoch()).max().orElse(-1);
  }

  /** Only an unclean election makes a leader recover. */
  long uncleanElections() throws IOException {
    return metadataLog(PartitionChangeRecord.class)
        .filter(each -> each.leaderRecoveryState() == LeaderRecoveryState.RECOVERING.value()).count();
  }

  private <T> Stream<T> metadataLog(Class<T> type) throws IOException {
    var quorum = cluster.quorum();
    var request = fetchAll(new TopicPartition("__cluster_metadata", 0), Uuid.METADATA_TOPIC_ID);
    request.data().topics().get(0).partitions().get(0).setCurrentLeaderEpoch(quorum.leaderEpoch()).setLastFetchedEpoch(0);
    var found = only(cluster.askController(cluster.node(quorum.leaderId()), request));
    check(found.errorCode());
    var messages = new ArrayList<Object>();
    for (var batch : FetchResponse.recordsOrFail(found).batches()) {
      if (batch.isControlBatch()) continue;
      for (var record : batch) {
        messages.add(MetadataRecordSerde.INSTANCE.read(new ByteBufferAccessor(record.value()), record.valueSize()).message());
      }
    }
    return messages.stream().filter(type::isInstance).map(type::cast);
  }
}
