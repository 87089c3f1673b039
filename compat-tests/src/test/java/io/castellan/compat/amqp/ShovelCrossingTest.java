package io.castellan.compat.amqp;

import static io.castellan.compat.amqp.Messages.ready;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.rabbitmq.client.AMQP.BasicProperties;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.GetResponse;
import io.castellan.compat.harness.CliToolResult;
import io.castellan.testing.Await;
import io.castellan.testing.FullMatrix;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Shovels between two server processes. */
@Tag("slow")
class ShovelCrossingTest {
  private static final Duration PATIENCE = Duration.ofMinutes(2);
  private static final Map<String, Object> QUORUM = Map.of("x-queue-type", "quorum");
  private static final String FROM_FIRST = ",'src-consumer-args':{'x-stream-offset':'first'}";
  private static final int COUNT = 1000;

  @TempDir Path root;

  /** The steps of docs/guide/from-rabbitmq.md. */
  @Test
  void theWayBackToRabbitMq() throws Exception {
    AmqpNode castellan = Product.CASTELLAN.shared();
    try (Vhost back = Vhost.create(Product.RABBITMQ.shared());
        Vhost here = Vhost.create(castellan)) {
      Channel channel = here.channel();
      channel.exchangeDeclare("events", "fanout", true);
      channel.queueDeclare("classic one", true, false, false, Map.of("x-max-priority", 5));
      channel.queueDeclare("quorum", true, false, false, QUORUM);
      channel.queueDeclare("stream", true, false, false, Map.of("x-queue-type", "stream"));
      List<String> queues = List.of("classic one", "quorum", "stream");
      for (String queue : queues) {
        channel.queueBind(queue, "events", "");
      }
      BasicProperties properties =
          Messages.properties()
              .deliveryMode(2)
              .priority(1)
              .userId("guest")
              .headers(Map.of("h", 1L))
              .build();
      for (String body : List.of("1", "2", "3")) {
        Messages.publish(channel, "events", "key", properties, body);
      }

      String definitions = castellan.http("GET", "definitions/" + here.name(), "").body();
      assertEquals(
          204, back.node().http("POST", "definitions/" + back.name(), definitions).status());
      for (String queue : queues) {
        String value =
            "{'src-uri':'amqp:///%s','src-queue':'%s','src-delete-after':'queue-length','dest-uri':'%s','dest-queue':'%2$s','dest-predeclared':true%4$s}"
                .formatted(
                    here.name(), queue, back.uri(), queue.equals("stream") ? FROM_FIRST : "");
        CliToolResult set =
            castellan.command(
                "rabbitmqctl",
                "set_parameter",
                "-p",
                here.name(),
                "shovel",
                queue,
                value.replace('\'', '"'));
        assertEquals(0, set.exitCode(), set::toString);
        assertFalse(set.out().contains("guest:guest"), set.out());
      }
      Await.until(
          "the shovels to end",
          PATIENCE,
          () -> !castellan.command("rabbitmqctl", "shovel_status").out().contains(here.name()));

      Channel rabbit = back.channel();
      Messages.publish(rabbit, "events", "", properties, "4");
      Messages.awaitReady(rabbit, "stream", 4);
      for (String queue : queues.subList(0, 2)) {
        GetResponse first = rabbit.basicGet(queue, true);
        assertEquals(
            "1 guest 1",
            Messages.text(first.getBody())
                + " "
                + first.getProps().getUserId()
                + " "
                + Messages.header(first.getProps(), "h"));
        assertEquals(List.of("2", "3", "4"), Messages.drain(rabbit, queue));
        assertEquals(0, ready(channel, queue));
      }
    }
  }

  @Test
  void killsLoseNothing() throws Exception {
    killEach(Product.CASTELLAN);
  }

  @Test
  @FullMatrix
  void killsOfRabbitMqLoseNothing() throws Exception {
    killEach(Product.RABBITMQ);
  }

  /**
   * Messages go to the other server and come back, so a kill there hits a source and a destination.
   */
  private void killEach(Product other) throws Exception {
    try (AmqpNode home = start(Product.CASTELLAN, "home", List.of("rabbitmq_shovel"));
        AmqpNode away = start(other, "away", List.of())) {
      try (Connection connection = home.factory().newConnection()) {
        Channel channel = connection.createChannel();
        channel.queueDeclare("out", true, false, false, QUORUM);
        channel.queueDeclare("in", true, false, false, null);
        channel.confirmSelect();
        for (int i = 0; i < COUNT; i++) {
          byte[] body = ByteBuffer.allocate(i % 200 == 0 ? 1 << 20 : 100).putInt(i).array();
          channel.basicPublish("", "out", Messages.properties().deliveryMode(2).build(), body);
        }
        channel.waitForConfirmsOrDie(AmqpNode.TIMEOUT_MS);
      }
      away.put("users/mover", "{'password':'s3cret','tags':''}");
      away.put("permissions/%2F/mover", "{'configure':'.*','write':'.*','read':'.*'}");
      String uri = "amqp://mover:s3cret@127.0.0.1:" + away.amqpPort();
      String value =
          "{'value':{'src-uri':'%s','src-queue':'%s','dest-uri':'%s','dest-queue':'%s','src-prefetch-count':3,'reconnect-delay':0.2}}";
      home.put("parameters/shovel/%2F/there", value.formatted("amqp://", "out", uri, "via"));
      home.put("parameters/shovel/%2F/back", value.formatted(uri, "via", "amqp://", "in"));

      int arrived = 0;
      for (AmqpNode victim : List.of(away, home)) {
        int before = arrived;
        try (Connection connection = home.factory().newConnection()) {
          Channel channel = connection.createChannel();
          Await.until("progress", PATIENCE, () -> ready(channel, "in") > before + 20);
          assertTrue(ready(channel, "out") > 0, "The kill must come while messages move");
          arrived = ready(channel, "in");
        }
        victim.killAndRestart();
      }

      Set<Integer> seen = ConcurrentHashMap.newKeySet();
      try (Connection connection = home.factory().newConnection()) {
        connection
            .createChannel()
            .basicConsume(
                "in",
                true,
                (tag, message) -> seen.add(ByteBuffer.wrap(message.getBody()).getInt()),
                tag -> {});
        try {
          Await.until("every message", PATIENCE, () -> seen.size() == COUNT);
        } catch (IllegalStateException e) {
          throw new AssertionError(seen.size() + " arrived. " + home.http("GET", "shovels", ""), e);
        }
      }
      String log = Files.readString(root.resolve("home/server.log"));
      assertTrue(log.contains("A shovel failed"));
      assertFalse(log.contains("s3cret"));
    }
  }

  private AmqpNode start(Product product, String name, List<String> plugins) throws Exception {
    return AmqpNode.start(product, Files.createDirectory(root.resolve(name)), plugins, List.of());
  }
}
