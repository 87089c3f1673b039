package io.castellan.server.kafka.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.castellan.testing.FreePorts;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests a broker with an IPv4 and an IPv6 listener. */
class DualStackListenersTest {
  @TempDir Path dir;

  @Test
  void ipv4AndIpv6ClientsShareTopic() throws Exception {
    byte[] loopback = new byte[16];
    loopback[15] = 1;
    assumeTrue(
        NetworkInterface.getByInetAddress(InetAddress.getByAddress(loopback)) != null,
        "this machine has no IPv6");
    int ipv4Port = FreePorts.free();
    int ipv6Port = FreePorts.free();
    try (SingleBrokerTestCluster broker =
        new SingleBrokerTestCluster(
            dir,
            Map.of(
                "listeners",
                "FOUR://127.0.0.1:" + ipv4Port + ",SIX://[::1]:" + ipv6Port,
                "listener.security.protocol.map",
                "FOUR:PLAINTEXT,SIX:PLAINTEXT",
                "inter.broker.listener.name",
                "FOUR"))) {
      String ipv6Bootstrap = "[::1]:" + ipv6Port;
      try (Admin admin = Admin.create(Map.of("bootstrap.servers", ipv6Bootstrap))) {
        admin
            .createTopics(List.of(new NewTopic("t", 1, (short) 1)))
            .all()
            .get(20, TimeUnit.SECONDS);
        assertEquals("::1", admin.describeCluster().controller().get(20, TimeUnit.SECONDS).host());
      }
      for (String bootstrap : List.of(ipv6Bootstrap, "127.0.0.1:" + ipv4Port)) {
        try (KafkaProducer<String, String> producer =
            new KafkaProducer<>(
                Map.of("bootstrap.servers", bootstrap),
                new StringSerializer(),
                new StringSerializer())) {
          producer.send(new ProducerRecord<>("t", "by " + bootstrap)).get(20, TimeUnit.SECONDS);
        }
      }
      broker.restart();
      assertEquals(2, read(ipv6Bootstrap));
      assertEquals(2, read("127.0.0.1:" + ipv4Port));
    }
  }

  private static int read(String bootstrap) {
    try (KafkaConsumer<String, String> consumer =
        new KafkaConsumer<>(
            Map.of(
                "bootstrap.servers",
                bootstrap,
                "group.id",
                "readers of " + bootstrap.length(),
                "auto.offset.reset",
                "earliest"),
            new StringDeserializer(),
            new StringDeserializer())) {
      consumer.subscribe(List.of("t"));
      int count = 0;
      for (int i = 0; i < 60 && count < 2; i++) {
        ConsumerRecords<String, String> records = consumer.poll(Duration.ofSeconds(1));
        count += records.count();
      }
      return count;
    }
  }
}
