import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.*;
import java.util.function.BiConsumer;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.*;
import org.apache.kafka.streams.*;
import org.apache.kafka.streams.kstream.*;
import org.apache.kafka.streams.state.Stores;

/** Billing services with Kafka's own clients. The first argument names the variant. */
public class Billing {
  static final String BROKERS = System.getenv("KAFKA_BROKERS");
  static volatile boolean running = true;

  public static void main(String[] args) throws Exception {
    switch (args[0]) {
      case "offsets-outside" -> transactions(false);
      case "offsets-inside" -> transactions(true);
      case "pipelined" -> unbatched(Map.of("enable.idempotence", false));
      // Idempotence alone is not enough: a partition takes any sequence from a producer that it does not know yet.
      case "in-order" -> unbatched(Map.of("enable.idempotence", true, "max.in.flight.requests.per.connection", 1));
      case "skip-billed" -> skipBilled();
      case "streams" -> streams(Path.of(args[1]));
      default -> throw new IllegalArgumentException("unknown variant " + args[0]);
    }
  }

  /** Each process has its own transactional id, and the group fences a zombie (KIP-447). */
  static void transactions(boolean offsetsInside) {
    try (var producer = producer(Map.of("transactional.id", "billing-" + UUID.randomUUID()))) {
      producer.initTransactions();
      eachPoll((consumer, orders) -> {
        producer.beginTransaction();
        for (var order : orders) producer.send(invoiceOf(order));
        if (offsetsInside) producer.sendOffsetsToTransaction(orders.nextOffsets(), consumer.groupMetadata());
        producer.commitTransaction();
        if (!offsetsInside) consumer.commitSync();
      });
    }
  }

  /** Sends each invoice in a batch of its own, as it would if invoices were large. */
  static void unbatched(Map<String, Object> settings) {
    var config = new HashMap<>(settings);
    config.put("batch.size", 1);
    try (var producer = producer(config)) {
      eachPoll((consumer, orders) -> {
        for (var order : orders) producer.send(invoiceOf(order), Billing::haltOnError);
        producer.flush();
        consumer.commitSync();
      });
    }
  }

  /** Skips the orders that have an invoice. That helps after a crash, but not when the producer retries. */
  static void skipBilled() {
    try (var producer = producer(Map.of("enable.idempotence", false))) {
      eachPoll((consumer, orders) -> {
        var written = writtenInvoices();
        for (var order : orders) {
          var invoice = invoiceOf(order);
          if (!written.contains(invoice.value())) producer.send(invoice, Billing::haltOnError);
        }
        producer.flush();
        consumer.commitSync();
      });
    }
  }

  static Set<String> writtenInvoices() {
    try (var reader = consumer(Map.of("fetch.max.wait.ms", 50))) {
      var partitions = reader.partitionsFor("invoices").stream()
          .map(info -> new TopicPartition(info.topic(), info.partition())).toList();
      reader.assign(partitions);
      var ends = reader.endOffsets(partitions);
      var written = new HashSet<String>();
      while (partitions.stream().anyMatch(partition -> reader.position(partition) < ends.get(partition))) {
        reader.poll(Duration.ofMillis(200)).forEach(invoice -> written.add(invoice.value()));
      }
      return written;
    }
  }

  static void streams(Path folder) throws Exception {
    var builder = new StreamsBuilder();
    var orders = builder.stream("orders", Consumed.with(Serdes.String(), Serdes.String()));
    orders.mapValues(order -> invoiceText(order)).to("invoices", Produced.with(Serdes.String(), Serdes.String()));
    // A cache would merge counts, and which ones depends on when Streams commits.
    var counts = Materialized.<String, Long>as(Stores.inMemoryKeyValueStore("counts")).withCachingDisabled();
    orders.groupByKey().count(counts).toStream()
        .mapValues(count -> "{\"orders\":" + count + "}")
        .to("order-counts", Produced.with(Serdes.String(), Serdes.String()));

    var streams = new KafkaStreams(builder.build(), new StreamsConfig(Map.of(
        "bootstrap.servers", BROKERS,
        "application.id", "billing",
        "processing.guarantee", "exactly_once_v2",
        "state.dir", Files.createTempDirectory(folder, "state").toString())));
    streams.setStateListener((state, before) -> {
      if (state == KafkaStreams.State.ERROR) Runtime.getRuntime().halt(1);
    });
    Runtime.getRuntime().addShutdownHook(new Thread(streams::close));
    streams.start();
  }

  /** Hands over the orders of each poll, until SIGTERM. An exception ends the process with the code 1. */
  static void eachPoll(BiConsumer<Consumer<String, String>, ConsumerRecords<String, String>> bill) {
    var main = Thread.currentThread();
    Runtime.getRuntime().addShutdownHook(new Thread(() -> {
      running = false;
      try {
        main.join();
      } catch (InterruptedException interrupted) {
        Thread.currentThread().interrupt();
      }
    }));
    try (var consumer = consumer(Map.of("group.id", "billing", "isolation.level", "read_committed"))) {
      consumer.subscribe(List.of("orders"));
      while (running) {
        var orders = consumer.poll(Duration.ofMillis(200));
        if (!orders.isEmpty()) bill.accept(consumer, orders);
      }
    }
  }

  /** Halts at once, because an orderly close would send the invoices behind the failed one. */
  static void haltOnError(RecordMetadata stored, Exception error) {
    if (error == null) return;
    error.printStackTrace();
    Runtime.getRuntime().halt(1);
  }

  static String invoiceText(String order) {
    return "{\"order\":" + order + ",\"currency\":\"EUR\"}";
  }

  static ProducerRecord<String, String> invoiceOf(ConsumerRecord<String, String> order) {
    return new ProducerRecord<>("invoices", order.key(), invoiceText(order.value()));
  }

  static Producer<String, String> producer(Map<String, Object> settings) {
    var config = new HashMap<>(settings);
    config.put("bootstrap.servers", BROKERS);
    return new KafkaProducer<>(config, new StringSerializer(), new StringSerializer());
  }

  static Consumer<String, String> consumer(Map<String, Object> settings) {
    var config = new HashMap<>(settings);
    config.putAll(Map.of("bootstrap.servers", BROKERS, "auto.offset.reset", "earliest", "enable.auto.commit", false));
    return new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer());
  }
}
