package io.castellan.server.kafka.zk.channel;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.schema.Codecs;
import io.castellan.server.config.BrokerConfig;
import io.castellan.server.config.InterBrokerVersion;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.controller.core.ControllerEventSideEffects;
import io.castellan.server.kafka.controller.core.ControllerToBrokerQueue;
import io.castellan.server.kafka.controller.core.EarlyFailover;
import io.castellan.server.kafka.controller.core.LeaderAndIsrUpdate;
import io.castellan.server.kafka.interbroker.BrokerLivenessProbeTest;
import io.castellan.server.kafka.interbroker.ControllerRpcVersions;
import io.castellan.server.kafka.interbroker.PeerNetwork;
import io.castellan.server.kafka.metadata.BrokerEndpoint;
import io.castellan.server.kafka.metadata.BrokerImage;
import io.castellan.server.kafkaclient.BrokerClient;
import io.castellan.server.kafkaclient.BrokerClientConfig;
import io.castellan.server.lane.Clock;
import io.castellan.server.lane.Lane;
import io.castellan.server.net.NettyTransport;
import io.castellan.testing.FreePorts;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/**
 * Tests when the controller's channel reports a broker as down or up after the broker changes its
 * address.
 */
class BrokerChannelTest {
  private final BlockingQueue<String> events = new LinkedBlockingQueue<>();

  private final class RecordingListener implements ControllerChannelManager.ResponseListener {
    @Override
    public void onLeaderAndIsrResponse(
        int brokerId, List<LeaderAndIsrUpdate> updates, Map<TopicPartition, ErrorCode> errors) {}

    @Override
    public void onStopReplicaResponse(
        int brokerId,
        List<ControllerEventSideEffects.StopReplica> stops,
        Map<TopicPartition, ErrorCode> errors) {}

    @Override
    public void onLivenessChanged(int brokerId, boolean down) {
      events.add(brokerId + (down ? " gone" : " back"));
    }
  }

  @Test
  void reportsUnreachableBrokerAsUpAfterConnectingToItsNewEndpoint() throws Exception {
    Lane lane = new Lane("peer", 1000, Clock.SYSTEM, (failed, cause) -> cause.printStackTrace());
    lane.start();
    try (NettyTransport transport = NettyTransport.open("peer-test", 1);
        ServerSocket newEndpoint =
            new ServerSocket(FreePorts.free(), 5, InetAddress.getLoopbackAddress())) {
      int closedPort = FreePorts.free();
      BrokerImage broker =
          new BrokerImage(
              2,
              1,
              List.of(new BrokerEndpoint("PLAINTEXT", "PLAINTEXT", "127.0.0.1", closedPort)),
              null);
      RecordingListener listener = new RecordingListener();
      EarlyFailover failover =
          new PeerNetwork(
                  BrokerConfig.of(Map.of("zookeeper.connect", "unused:2181")), transport, lane)
              .newFailover(dead -> listener.onLivenessChanged(dead.id(), true));
      lane.execute(() -> failover.setPeers(List.of(broker)));
      BrokerClient unreachable = newClient(transport, closedPort);
      BrokerClient moved = newClient(transport, newEndpoint.getLocalPort());
      ControllerRequestBuilder requestBuilder =
          new ControllerRequestBuilder(
              1, 1, ControllerRpcVersions.of(InterBrokerVersion.of("3.9")), "PLAINTEXT");
      CompletableFuture<BrokerChannel> created = new CompletableFuture<>();
      lane.execute(() ->
          created.complete(
              new BrokerChannel(
                  broker,
                  new ControllerToBrokerQueue(),
                  unreachable,
                  requestBuilder,
                  Map::of,
                  listener,
                  failover,
                  lane,
                  0)));
      BrokerChannel channel = created.get(60, TimeUnit.SECONDS);
      assertEquals("2 gone", events.poll(60, TimeUnit.SECONDS));
      lane.execute(() -> channel.onEndpointChanged(broker, moved));
      BrokerLivenessProbeTest.respondToApiVersions(newEndpoint.accept());
      assertEquals("2 back", events.poll(60, TimeUnit.SECONDS));
      lane.execute(channel::close);
      lane.close();
    }
  }

  private static BrokerClient newClient(NettyTransport transport, int port) {
    return new BrokerClient(
        transport.eventLoops().next(),
        transport,
        Codecs.interpreted(),
        "127.0.0.1",
        port,
        new BrokerClientConfig("test", 2_000, 60_000, 1 << 20));
  }
}
