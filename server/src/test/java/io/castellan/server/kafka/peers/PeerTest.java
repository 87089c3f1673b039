package io.castellan.server.kafka.peers;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.schema.Codecs;
import io.castellan.server.Ports;
import io.castellan.server.config.InterBrokerVersion;
import io.castellan.server.kafka.TopicPartition;
import io.castellan.server.kafka.cluster.BrokerImage;
import io.castellan.server.kafka.cluster.ControllerOutput;
import io.castellan.server.kafka.cluster.Outbox;
import io.castellan.server.kafka.cluster.PartitionDecision;
import io.castellan.server.kafka.interbroker.BrokerLink;
import io.castellan.server.kafka.interbroker.ControlVersions;
import io.castellan.server.kafka.interbroker.LinkSettings;
import io.castellan.server.lane.Clock;
import io.castellan.server.lane.Lane;
import io.castellan.server.net.Transport;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** Tests the liveness reports for a broker that changes its address. */
class PeerTest {
  private static final BrokerImage BROKER = new BrokerImage(2, 1, List.of(), null);

  private final BlockingQueue<String> told = new LinkedBlockingQueue<>();

  private final class Told implements Peers.Outcomes {
    @Override
    public void onRoles(
        int brokerId, List<PartitionDecision> decisions, Map<TopicPartition, ErrorCode> errors) {}

    @Override
    public void onStopped(
        int brokerId,
        List<ControllerOutput.StopReplica> stops,
        Map<TopicPartition, ErrorCode> errors) {}

    @Override
    public void onPulse(int brokerId, boolean gone) {
      told.add(brokerId + (gone ? " gone" : " back"));
    }
  }

  @Test
  void reportsRecoveryWhenEndpointChanges() throws Exception {
    Lane lane = new Lane("peer", 1000, Clock.SYSTEM, (failed, cause) -> cause.printStackTrace());
    lane.start();
    try (Transport transport = Transport.open("peer-test", 1);
        ServerSocket there = new ServerSocket(Ports.free(), 5, InetAddress.getLoopbackAddress())) {
      BrokerLink nobody = link(transport, Ports.free());
      BrokerLink moved = link(transport, there.getLocalPort());
      ControlRequests requests =
          new ControlRequests(1, 1, ControlVersions.of(InterBrokerVersion.of("3.9")), "PLAINTEXT");
      CompletableFuture<Peer> made = new CompletableFuture<>();
      lane.execute(
          () ->
              made.complete(
                  new Peer(BROKER, new Outbox(), nobody, requests, Map::of, new Told(), lane, 0)));
      Peer peer = made.get(60, TimeUnit.SECONDS);
      assertEquals("2 gone", told.poll(60, TimeUnit.SECONDS));
      lane.execute(() -> peer.onMoved(BROKER, moved));
      assertEquals("2 back", told.poll(60, TimeUnit.SECONDS));
      lane.execute(peer::close);
      lane.close();
    }
  }

  private static BrokerLink link(Transport transport, int port) {
    return new BrokerLink(
        transport.eventLoops().next(),
        transport,
        Codecs.interpreted(),
        "127.0.0.1",
        port,
        new LinkSettings("test", 2_000, 60_000, 1 << 20));
  }
}
