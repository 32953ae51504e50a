package samsa;

import static java.util.stream.Collectors.toMap;

import java.io.IOException;
import java.util.*;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.*;
import org.apache.kafka.common.metadata.RegisterBrokerRecord;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.requests.*;
import org.apache.kafka.metadata.LeaderAndIsr;
import org.apache.kafka.metadata.LeaderRecoveryState;
import org.apache.kafka.metadata.MetadataRecordSerde;

/** What a broker's Java objects would tell, asked over the protocol. */
record Questions(Cluster cluster, Node node) {
  private static final short FETCH_VERSION = 13;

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

  /** Only the metadata log has it. */
  long brokerEpoch() throws IOException {
    var quorum = cluster.quorum();
    var request = fetchAll(new TopicPartition("__cluster_metadata", 0), Uuid.METADATA_TOPIC_ID);
    request.data().topics().get(0).partitions().get(0).setCurrentLeaderEpoch(quorum.leaderEpoch()).setLastFetchedEpoch(0);
    long epoch = -1;
    for (var batch : FetchResponse.recordsOrFail(only(cluster.askController(cluster.node(quorum.leaderId()), request))).batches()) {
      if (batch.isControlBatch()) continue;
      for (var record : batch) {
        var message = MetadataRecordSerde.INSTANCE.read(new ByteBufferAccessor(record.value()), record.valueSize()).message();
        if (message instanceof RegisterBrokerRecord found && found.brokerId() == node.id) epoch = found.brokerEpoch();
      }
    }
    return epoch;
  }
}
