package io.castellan.server.stomp;

import static io.castellan.server.stomp.RawStompClient.frame;
import static io.castellan.server.stomp.RawStompClient.text;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.server.amqp.MemoryCluster;
import io.castellan.server.amqp.config.Plugins;
import io.castellan.server.amqp.definition.Definition.Queue;
import io.castellan.server.amqp.frontend.ClientKind;
import io.castellan.testing.Await;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Clients of a node that stops responding. */
@Tag("slow")
class StompClusterTest {
  private MemoryCluster cluster;

  @BeforeEach
  void start(@TempDir Path root) throws Exception {
    cluster = new MemoryCluster(root).withFrontEnds((plugin, broker) -> new StompFrontEnd(broker));
    for (int node = 0; node < 2; node++) {
      cluster.start(
          node,
          Map.of(
              "RABBITMQ_ENABLED_PLUGINS",
              Plugins.STOMP,
              "stomp.listeners.tcp.default",
              "127.0.0.1:0"));
    }
  }

  @AfterEach
  void stop() {
    cluster.close();
  }

  @Test
  void onlyASubscriberThatIsPromisedNothingIsNotWaitedFor() throws Exception {
    try (RawStompClient sender = connect(0);
        RawStompClient watcher = connect(1)) {
      watcher.call("SUBSCRIBE id:1 destination:/topic/other ack:client");
      watcher.call("SUBSCRIBE id:2 destination:/topic/other x-queue-name:named");
      watcher.call("SUBSCRIBE id:3 destination:/topic/other durable:true auto-delete:false");
      assertEquals(
          List.of(),
          cluster
              .server(0)
              .broker()
              .definitions()
              .all(Queue.class)
              .filter(Queue::atMostOnce)
              .toList());
      watcher.call("SUBSCRIBE id:4 destination:/topic/t");
      cluster.holdLinks(true);
      sender.call("SEND destination:/topic/t", "late");
      cluster.holdLinks(false);
      assertEquals("late", text(watcher.expect("MESSAGE")));
    }
  }

  @Test
  void aNodeThatWakesDiscardsTheFramesOfAClientThatHasLeft() throws Exception {
    try (RawStompClient watcher = connect(1)) {
      watcher.call("SUBSCRIBE id:1 destination:/topic/door");
      try (RawStompClient door = connect(1)) {
        cluster.pause(1);
        cluster.skip(4000);
        door.write(frame("SEND destination:/topic/door", "open"));
      }
      Await.strictly(
          "the door has left", () -> cluster.server(1).connections().describe().join().size() == 1);
      cluster.resume(1);
      watcher.send("SEND destination:/topic/door");
      assertEquals("", text(watcher.expect("MESSAGE")));
    }
  }

  private RawStompClient connect(int node) throws IOException {
    RawStompClient client =
        new RawStompClient(cluster.server(node).addresses(ClientKind.STOMP).get(0));
    client.send("CONNECT accept-version:1.2").expect("CONNECTED");
    return client;
  }
}
