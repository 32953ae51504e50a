package billing;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.springframework.boot.ApplicationArguments;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.annotation.Bean;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.kafka.listener.DefaultErrorHandler;
import org.springframework.util.backoff.FixedBackOff;
import tools.jackson.databind.json.JsonMapper;

/** A billing service with Spring Boot. Its argument is "no-join" or "join". */
@SpringBootApplication
public class Billing {
  record Order(String id, int cents) {}

  record Invoice(String order, int cents) {}

  private final KafkaTemplate<String, String> kafka;
  private final JsonMapper json;
  private final boolean joins;

  Billing(KafkaTemplate<String, String> kafka, JsonMapper json, ApplicationArguments arguments) {
    this.kafka = kafka;
    this.json = json;
    this.joins = arguments.getNonOptionArgs().contains("join");
  }

  @KafkaListener(topics = "orders")
  void bill(ConsumerRecord<String, String> record) {
    var order = json.readValue(record.value(), Order.class);
    var invoice = json.writeValueAsString(new Invoice(order.id(), order.cents()));
    var sent = kafka.send("invoices", record.key(), invoice);
    if (joins) sent.join();
  }

  /** By default, Spring skips a record after ten attempts. */
  @Bean
  static DefaultErrorHandler errorHandler() {
    return new DefaultErrorHandler(new FixedBackOff(1000, FixedBackOff.UNLIMITED_ATTEMPTS));
  }

  public static void main(String[] arguments) {
    SpringApplication.run(Billing.class, arguments);
  }
}
