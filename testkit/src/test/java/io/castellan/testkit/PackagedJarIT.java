package io.castellan.testkit;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.File;
import java.net.HttpURLConnection;
import java.net.Proxy;
import java.net.URI;
import java.util.List;
import java.util.Map;
import java.util.jar.JarFile;
import jdk.jfr.EventType;
import jdk.jfr.FlightRecorder;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.common.config.ConfigResource;
import org.junit.jupiter.api.Test;

/** Runs against the packaged jar, on a class path like that of a user's project. */
@CastellanTest(topics = "orders")
class PackagedJarIT {
  @Test
  void embeddedServerClassesAreHiddenFromApplicationClassLoader() {
    for (String name :
        List.of("io.castellan.server.Node", "io.netty.buffer.ByteBuf", "kotlin.Unit")) {
      assertThrows(ClassNotFoundException.class, () -> Class.forName(name));
    }
    assertNull(
        ClassLoader.getSystemResource("META-INF/services/ch.qos.logback.classic.spi.Configurator"));
  }

  @Test
  void embeddedBrokerServesKafkaClientWithEveryCompressionCodec(EmbeddedCastellan castellan)
      throws Exception {
    String servers = castellan.bootstrapServers();
    List<String> codecs = List.of("none", "gzip", "snappy", "lz4", "zstd");
    for (String codec : codecs) {
      KafkaTestClients.send(
          Map.of("bootstrap.servers", servers, "compression.type", codec), "orders", codec);
    }
    castellan.node(1).restart();

    assertEquals(codecs, KafkaTestClients.receive(servers, "orders", codecs.size()));
  }

  @Test
  @CastellanTest
  @WithAmqp
  @WithMqtt
  @WithStomp
  void embeddedNodeServesAmqpMqttAndStomp(EmbeddedCastellan castellan) throws Exception {
    EmbeddedAmqpTest.assertMqttReachesStomp(castellan);
    EmbeddedAmqpTest.publish(castellan.amqpUri());

    assertArrayEquals(EmbeddedAmqpTest.BODY, EmbeddedAmqpTest.get(castellan.amqpUri()));
  }

  @Test
  @CastellanTest
  @WithSchemaRegistry
  void embeddedRegistryParsesEveryType(EmbeddedCastellan castellan) throws Exception {
    Map<String, String> schemas =
        Map.of("AVRO", "\\\"int\\\"", "PROTOBUF", "message M {}", "JSON", "{}");
    for (Map.Entry<String, String> schema : schemas.entrySet()) {
      URI uri =
          URI.create(castellan.schemaRegistryUrl() + "/subjects/" + schema.getKey() + "/versions");
      var request = (HttpURLConnection) uri.toURL().openConnection(Proxy.NO_PROXY);
      request.setRequestProperty("Connection", "close");
      request.setDoOutput(true);
      String body =
          "{\"schemaType\":\"%s\",\"schema\":\"%s\"}".formatted(schema.getKey(), schema.getValue());
      request.getOutputStream().write(body.getBytes(UTF_8));

      assertEquals(200, request.getResponseCode(), schema.getKey());
    }
  }

  @Test
  void jarHasTheLicensesOfItsLibraries() throws Exception {
    assumeTrue(System.getProperty("skipDist") == null, "-DskipDist gathers no licenses");
    URI location =
        EmbeddedCastellan.class.getProtectionDomain().getCodeSource().getLocation().toURI();
    try (JarFile jar = new JarFile(new File(location))) {
      for (String file :
          List.of("NOTICE", "licenses/com.github.luben.txt", "licenses/io.netty.txt")) {
        assertNotNull(jar.getEntry("META-INF/" + file), file);
      }
    }
  }

  @Test
  void serverRegistersNoFlightRecorderEvents() {
    assertEquals(
        List.of(),
        FlightRecorder.getFlightRecorder().getEventTypes().stream()
            .map(EventType::getName)
            .filter(name -> name.startsWith("io.netty."))
            .toList());
  }

  @Test
  void embeddedBrokerDoesNotListHostApplicationLoggersInDescribeConfigs(EmbeddedCastellan castellan)
      throws Exception {
    ConfigResource loggers = new ConfigResource(ConfigResource.Type.BROKER_LOGGER, "1");
    try (Admin admin = KafkaTestClients.admin(castellan.bootstrapServers())) {
      assertEquals(
          Map.of(loggers, new Config(List.of())),
          admin.describeConfigs(List.of(loggers)).all().get());
    }
  }
}
