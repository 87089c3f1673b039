package io.castellan.server.amqp;

import static io.castellan.server.amqp.ManagementClient.json;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.DefaultConsumer;
import io.castellan.server.amqp.peer.PeerService;
import io.castellan.testing.Await;
import java.net.URLEncoder;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class ManagementClusterTest {
  @Test
  void oneNodeAnswersForAllThatRespond(@TempDir Path directory) throws Exception {
    try (AmqpTestCluster cluster = new AmqpTestCluster(directory, 3, Map.of())) {
      ManagementClient api = ManagementClient.guest(cluster.server(0));
      Connection remote = cluster.connect(1);
      Channel channel = remote.createChannel();
      channel.queueDeclare("local", false, false, false, null);
      channel.queueDeclare("shared", true, false, false, Map.of("x-queue-type", "quorum"));
      channel.basicConsume("shared", false, new DefaultConsumer(channel));
      channel.confirmSelect();
      channel.basicPublish("", "local", null, new byte[1]);
      channel.waitForConfirmsOrDie(60_000);

      assertEquals(
          json("[{'node':'node1@localhost','messages':1}]"),
          api.get("queues?name=local&columns=node,messages"));
      assertEquals(
          List.of("node1@localhost"),
          api.get("queues/%2F/shared").get("consumer_details").findValuesAsText("node"));
      assertEquals(1, api.get("queues/%2F/local/peek").size());
      Await.strictly(
          "three replicas in sync",
          () ->
              api.get("queues/%2F/shared").get("online").size() == 3
                  && api.call("GET", "health/checks/node-is-quorum-critical", "").status() == 200);

      String name = api.get("connections").get(0).get("name").asText();
      api.expect(
          204, "DELETE", "connections/" + URLEncoder.encode(name, UTF_8).replace("+", "%20"), "");
      Await.strictly("the connection to close", () -> !remote.isOpen());
      Await.strictly(
          "its traffic", () -> api.get("overview").at("/message_stats/publish").asInt() == 1);

      // A node that is alive but does not answer.
      cluster
          .server(2)
          .broker()
          .peers()
          .serve(
              PeerService.oneWay("report-node", Boolean.class),
              (link, request) -> new CompletableFuture<>());
      assertEquals(List.of("true", "true", "false"), api.get("nodes").findValuesAsText("running"));

      cluster.crash(1);
      Await.strictly(
          "the queue to have a new owner",
          () -> api.get("queues?name=shared").get(0).get("state").asText().equals("running"));
      Await.strictly(
          "the node to be missed",
          () -> api.call("GET", "health/checks/node-is-quorum-critical", "").status() == 503);
      assertEquals(1, api.get("overview").at("/message_stats/publish").asInt());
    }
  }
}
