package io.castellan.server.amqp;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.rabbitmq.client.AuthenticationFailureException;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.MessageProperties;
import io.castellan.server.amqp.broker.AmqpBroker;
import io.castellan.server.amqp.definition.Change;
import io.castellan.server.amqp.definition.Definitions;
import io.castellan.server.amqp.definition.LostRecords;
import io.castellan.testing.Await;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Damage to the only replica of the definitions. */
@Tag("slow")
class DamagedDefinitionsTest {
  @Test
  void damageCostsAtMostTheRecordsThatItCovers(@TempDir Path directory) throws Exception {
    try (AmqpTestCluster cluster = new AmqpTestCluster(directory, 1, Map.of())) {
      try (Connection connection = cluster.connect(0)) {
        Channel channel = connection.createChannel();
        channel.queueDeclare("orders", true, false, false, null);
        channel.confirmSelect();
        channel.basicPublish("", "orders", MessageProperties.PERSISTENT_BASIC, new byte[1]);
        channel.waitForConfirmsOrDie();
        channel.exchangeDeclare("deleted", "direct", true);
        channel.exchangeDelete("deleted");
      }

      Definitions intact =
          restart(
                  cluster,
                  log ->
                      log.replaceFirst("guest", "gXXst")
                          .replaceFirst("(?s)^(.*)deleted", "$1delXted"))
              .definitions();
      assertNull(intact.exchange("/", "deleted"));
      cluster.connect(0).close();

      AmqpBroker broker =
          restart(
              cluster, log -> log.replace("amq.match", "amq.mXtch").replace("orders", "ordXrs"));
      assertNull(broker.definitions().queue("/", "orders"));
      assertNotNull(broker.definitions().exchange("/", "amq.topic"));
      assertThrows(AuthenticationFailureException.class, () -> cluster.connect(0));
      broker.catalog().submit(new Change.Delete(LostRecords.LOCK.key())).get();
      try (Connection connection = cluster.connect(0)) {
        Channel channel = connection.createChannel();
        channel.queueDeclare("orders", true, false, false, null);
        Await.strictly("the kept message", () -> channel.messageCount("orders") == 1);
      }
    }
  }

  private static AmqpBroker restart(AmqpTestCluster cluster, UnaryOperator<String> damage)
      throws Exception {
    cluster.stop(0);
    Path file = cluster.logDir(0).resolve("__amqp_definitions-0/" + "0".repeat(20) + ".log");
    Files.writeString(file, damage.apply(Files.readString(file, ISO_8859_1)), ISO_8859_1);
    cluster.start(0);
    return cluster.server(0).broker();
  }
}
