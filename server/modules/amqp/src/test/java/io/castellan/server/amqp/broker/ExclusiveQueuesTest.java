package io.castellan.server.amqp.broker;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import io.castellan.server.amqp.MemoryCluster;
import io.castellan.server.amqp.MemoryLog;
import io.castellan.server.amqp.catalog.InternalTopic;
import io.castellan.server.amqp.definition.Definitions;
import io.castellan.server.amqp.definition.ShardId;
import io.castellan.testing.Await;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** An outage does not make an exclusive queue outlive its connection. */
@Tag("slow")
class ExclusiveQueuesTest {
  @TempDir Path root;

  @Test
  void queueEndsWhileAPublishWaitsForAnotherShard() throws Exception {
    try (MemoryCluster cluster = new MemoryCluster(root)) {
      Definitions definitions = cluster.start(0, Map.of()).broker().definitions();
      Connection connection = cluster.connect(0);
      Channel channel = connection.createChannel();
      channel.queueDeclare("own", false, true, false, null);
      channel.queueDeclare("stuck", true, false, false, null);
      ShardId shard = requireNonNull(definitions.queue("/", "stuck")).shard();
      MemoryLog log = cluster.log(shard.topic(), shard.partition());
      log.hold();
      channel.basicPublish("", "stuck", null, new byte[1]);
      connection.abort(100);

      Await.strictly("the queue's end", () -> definitions.queue("/", "own") == null);
      log.release();
    }
  }

  @Test
  void queueEndsIfItsDeclarationCommitsAfterTheTimeout() throws Exception {
    try (MemoryCluster cluster = new MemoryCluster(root)) {
      AmqpBroker broker = cluster.start(0, Map.of()).broker();
      Channel channel = cluster.connect(0).createChannel();
      MemoryLog log = cluster.log(InternalTopic.DEFINITIONS.topic(), 0);
      log.hold();
      assertThrows(IOException.class, () -> channel.queueDeclare("own", false, true, false, null));
      log.release();
      broker.syncDefinitions().get();

      Await.strictly("the queue's end", () -> broker.definitions().queue("/", "own") == null);
    }
  }
}
