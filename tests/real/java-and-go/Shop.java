package shop;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.*;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.test.context.*;

/** The application for the manual's Spring recipe, which is appended to this file. */
@SpringBootApplication
class Shop {
    @Autowired
    KafkaTemplate<String, String> kafka;

    @KafkaListener(topics = "orders", groupId = "billing")
    void bill(String order) {
        kafka.send("invoices", "invoice for " + order).join();
    }
}
