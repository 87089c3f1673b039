package io.castellan.server.amqp;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.MessageProperties;
import io.castellan.server.amqp.catalog.ClusterMembership;
import io.castellan.server.amqp.catalog.core.TopicView;
import io.castellan.server.kafka.log.dir.ReplicaFlag;
import io.castellan.testing.Await;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.function.BiPredicate;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Nodes that stop one after the other leave the last one as the only in-sync replica. */
@Tag("slow")
class AmqpMajorityTest {
  private static final List<String> TYPES = List.of("classic", "quorum", "stream");

  @Test
  void aMajorityServesEverythingAndOneNodeDoesByForce(@TempDir Path directory) throws Exception {
    try (AmqpTestCluster cluster = new AmqpTestCluster(directory, 3, Map.of())) {
      awaitInSync(cluster, 0, 3);
      ManagementClient api = ManagementClient.guest(cluster.server(0));
      Await.strictly("a node to be spare", () -> checkQuorum(api) == 200);
      cluster.stopApp(1);
      assertEquals(503, checkQuorum(api), "the cluster would stop, although it has no queue");
      cluster.start(1);
      publish(cluster, 0, 1);
      awaitInSync(cluster, 0, 3);

      cluster.stop(1);
      publish(cluster, 0, 2);
      cluster.stop(2);
      cluster.stop(0);
      Future<?> behind = launch(() -> cluster.start(1));
      cluster.start(2);
      behind.get();
      awaitInSync(cluster, 1, 2);
      publish(cluster, 1, 3);

      cluster.stop(1);
      cluster.stop(2);
      CompletableFuture<ClusterMembership> joining = new CompletableFuture<>();
      Future<?> alone = launch(() -> cluster.start(1, joining::complete));
      ClusterMembership membership = joining.get();
      Await.strictly(
          "the metadata",
          () -> membership.unavailable().equals(List.of("the definitions, and so any queue")));
      membership.forceRecovery().get();
      alone.get();
      membership.forget("node0@localhost", true).get();
      membership.forget("node2@localhost", true).get();
      Await.strictly("clients to be admitted", () -> !cluster.server(1).connections().isIsolated());
      publish(cluster, 1, 4);
    }
  }

  private static int checkQuorum(ManagementClient api) throws Exception {
    return api.call("GET", "health/checks/node-is-quorum-critical", "").status();
  }

  private static Future<?> launch(AutoCloseable start) {
    FutureTask<Boolean> task =
        new FutureTask<>(() -> {
          start.close();
          return true;
        });
    new Thread(task).start();
    return task;
  }

  /** Adds a message to each queue, which must then have this many. */
  private static void publish(AmqpTestCluster cluster, int node, int total) throws Exception {
    try (Connection connection = cluster.connect(node)) {
      Channel channel = connection.createChannel();
      channel.confirmSelect();
      for (String type : TYPES) {
        channel.queueDeclare(type, true, false, false, Map.of("x-queue-type", type));
        channel.basicPublish("", type, MessageProperties.PERSISTENT_BASIC, new byte[1]);
        channel.waitForConfirmsOrDie(60_000);
        Await.strictly(total + " messages in " + type, () -> channel.messageCount(type) == total);
      }
    }
  }

  private static void awaitInSync(AmqpTestCluster cluster, int node, int replicas)
      throws Exception {
    BiPredicate<TopicView, Integer> inSync =
        (topic, partition) ->
            topic.minInSync() == 2
                && replicas
                    == topic.partitions().get(partition).isr().stream()
                        .map(id -> cluster.logDir(id).resolve(topic.name() + "-" + partition))
                        .filter(ReplicaFlag.INTACT::isSet)
                        .count();
    Await.strictly(
        replicas + " replicas in sync",
        () ->
            cluster.server(node).broker().membership().topics().select(inSync.negate()).isEmpty());
  }
}
