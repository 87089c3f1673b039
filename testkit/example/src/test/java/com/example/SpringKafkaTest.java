package com.example;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.testkit.CastellanExtension;
import io.castellan.testkit.EmbeddedCastellan;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.SpringBootConfiguration;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.test.annotation.DirtiesContext;
import org.springframework.test.context.DynamicPropertyRegistry;
import org.springframework.test.context.DynamicPropertySource;

@SpringBootTest(properties = "spring.kafka.consumer.auto-offset-reset=earliest")
@DirtiesContext // Closes Spring's Kafka clients before the server stops.
class SpringKafkaTest {
  @RegisterExtension
  static final CastellanExtension castellan =
      new CastellanExtension(EmbeddedCastellan.builder().topic("orders", 3));

  @DynamicPropertySource
  static void kafka(DynamicPropertyRegistry registry) {
    registry.add("spring.kafka.bootstrap-servers", castellan::bootstrapServers);
  }

  @SpringBootConfiguration
  @EnableAutoConfiguration
  static class OrderListener {
    final BlockingQueue<String> received = new LinkedBlockingQueue<>();

    @KafkaListener(topics = "orders", groupId = "billing")
    void onOrder(String order) {
      received.add(order);
    }
  }

  @Autowired KafkaTemplate<String, String> template;
  @Autowired OrderListener listener;

  @Test
  void listenerReceivesWhatTheTemplateSends() throws Exception {
    template.send("orders", "order-1");

    assertEquals("order-1", listener.received.poll(60, TimeUnit.SECONDS));
  }
}
