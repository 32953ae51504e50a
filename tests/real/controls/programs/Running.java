import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.time.Duration;
import java.util.*;
import java.util.concurrent.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.*;
import org.apache.kafka.streams.*;
import org.apache.kafka.streams.errors.StreamsUncaughtExceptionHandler.StreamThreadExceptionResponse;
import org.apache.kafka.streams.processor.api.*;
import org.apache.kafka.streams.state.*;

/** Java's clients and Kafka Streams. `../libraries.ts` describes the lines. */
public class Running {
  static final Map<String, Producer<String, String>> producers = new ConcurrentHashMap<>();

  static void tell(String name, String event, Object detail) {
    System.out.println(name + " " + event + " " + String.valueOf(detail).replace('\n', ' '));
  }

  static Properties common(String name) {
    var config = new Properties();
    config.put("bootstrap.servers", System.getenv("KAFKA_BROKERS"));
    config.put("client.id", name);
    return config;
  }

  static void openProducer(String name, String kind) {
    var config = common(name);
    config.put("enable.idempotence", !kind.equals("plain"));
    if (kind.equals("transactional")) config.put("transactional.id", name);
    var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer());
    var former = producers.put(name, producer);
    if (former != null) former.close(Duration.ZERO);
    if (kind.equals("transactional")) producer.initTransactions();
  }

  static void consume(String name, String kind) {
    var config = common(name);
    config.put("group.id", name);
    config.put("auto.offset.reset", "earliest");
    config.put("auto.commit.interval.ms", 500);
    if (kind.equals("kip848")) {
      config.put("group.protocol", "consumer");
    } else {
      var assignor = kind.equals("eager") ? RangeAssignor.class : CooperativeStickyAssignor.class;
      config.put("partition.assignment.strategy", assignor.getName());
      config.put("heartbeat.interval.ms", 1000);
    }
    var consumer = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer());
    consumer.subscribe(List.of(name), new ConsumerRebalanceListener() {
      public void onPartitionsAssigned(Collection<TopicPartition> all) {
        all.forEach(each -> tell(name, "assigned", each.partition()));
      }

      public void onPartitionsRevoked(Collection<TopicPartition> all) {
        all.forEach(each -> tell(name, "revoked", each.partition()));
      }
    });
    try {
      while (true) consumer.poll(Duration.ofMillis(200)).forEach(each -> tell(name, "read", each.value()));
    } catch (KafkaException why) {
      tell(name, "ended", why);
    }
  }

  /** Counts the records of its partition in RocksDB, and adds the count to each. */
  static class Counter extends ContextualProcessor<String, String, String, String> {
    public void init(ProcessorContext<String, String> context) {
      super.init(context);
      tell(context.applicationId(), "assigned", context.taskId().partition());
    }

    public void process(org.apache.kafka.streams.processor.api.Record<String, String> record) {
      KeyValueStore<String, Long> store = context().getStateStore("counts");
      long count = Objects.requireNonNullElse(store.get("all"), 0L) + 1;
      store.put("all", count);
      context().forward(record.withValue(record.value() + " " + count));
    }

    public void close() {
      tell(context().applicationId(), "revoked", context().taskId().partition());
    }
  }

  static void openStreams(String name, String kind) {
    var config = common(name);
    config.put("application.id", name);
    config.put("state.dir", System.getenv("STATE_DIR"));
    config.put("processing.guarantee", "exactly_once_v2");
    // A frozen broker can outlast the default of 10 s. As in Kafka, the late commit would end the application.
    config.put("transaction.timeout.ms", 60_000);
    if (kind.equals("kip1071")) config.put("group.protocol", "streams");
    else config.put("heartbeat.interval.ms", 1000);
    var store = Stores.keyValueStoreBuilder(Stores.persistentKeyValueStore("counts"), Serdes.String(), Serdes.Long());
    var topology = new Topology()
        .addSource("in", new StringDeserializer(), new StringDeserializer(), name)
        .addProcessor("count", Counter::new, "in")
        .addStateStore(store, "count")
        .addSink("out", name + "-out", new StringSerializer(), new StringSerializer(), "count");
    var streams = new KafkaStreams(topology, config);
    streams.setUncaughtExceptionHandler(why -> {
      tell(name, "ended", why + ": " + why.getCause());
      return StreamThreadExceptionResponse.SHUTDOWN_CLIENT;
    });
    streams.start();
  }

  static void obey(String name, String command, List<String> words) throws Exception {
    var producer = producers.get(name);
    switch (command) {
      case "producer" -> openProducer(name, words.get(0));
      case "consumer" -> new Thread(() -> consume(name, words.get(0))).start();
      case "streams" -> openStreams(name, words.get(0));
      case "begin" -> producer.beginTransaction();
      case "commit" -> producer.commitTransaction();
      case "abort" -> producer.abortTransaction();
      case "write" -> {
        var sent = new ArrayList<Future<?>>();
        for (var value : words) sent.add(producer.send(new ProducerRecord<>(name, sent.size(), null, value)));
        for (var each : sent) each.get();
      }
      default -> throw new IllegalArgumentException(command);
    }
  }

  public static void main(String[] args) {
    new BufferedReader(new InputStreamReader(System.in)).lines().forEach(line -> new Thread(() -> {
      var words = List.of(line.split(" "));
      try {
        obey(words.get(0), words.get(1), words.subList(2, words.size()));
        tell(words.get(0), "answer", "ok");
      } catch (Exception why) {
        tell(words.get(0), "answer", why + ": " + why.getCause());
      }
    }).start());
    System.exit(0);
  }
}
