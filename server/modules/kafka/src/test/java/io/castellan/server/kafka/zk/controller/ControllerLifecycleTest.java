package io.castellan.server.kafka.zk.controller;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.kafka.protocol.schema.Codecs;
import io.castellan.server.kafka.interbroker.InterBrokerClientFactory;
import io.castellan.server.kafka.interbroker.PeerNetwork;
import io.castellan.server.kafka.metadata.ClusterImage;
import io.castellan.server.kafka.partition.PartitionReplicationStats;
import io.castellan.server.kafka.zk.store.BrokerZnodeAclPolicy;
import io.castellan.server.kafka.zk.store.RetryingZkClient;
import io.castellan.server.zkclient.ZkClient;
import io.castellan.server.zkclient.ZkClientConnectionConfig;
import io.castellan.server.zkclient.ZkClientSettings;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** Tests a broker that is re-elected as controller. */
final class ControllerLifecycleTest extends BrokerMembershipTestBase {
  /**
   * ZooKeeper writes from an earlier controller epoch can still be in flight after a re-election,
   * for example while a large topic is deleted.
   */
  @Test
  void reelectedControllerIgnoresFailedWriteFromItsPreviousEpoch() throws Exception {
    put("/controller_epoch", "2");
    BlockingQueue<String> events = new LinkedBlockingQueue<>();
    try (ZkClient client =
        ZkClient.start(
            ZkClientConnectionConfig.tcp(transport, List.of(zookeeper.address())),
            new ZkClientSettings("", 5000),
            lane,
            new NoOpSessionListener())) {
      RetryingZkClient znodes = new RetryingZkClient(client, new BrokerZnodeAclPolicy(false));
      lane.execute(() -> elect(newLifecycle(znodes, events), events));
      assertEquals("current epoch write succeeded", events.poll(60, TimeUnit.SECONDS));
      assertEquals("resigns", events.poll(60, TimeUnit.SECONDS));
    }
  }

  private static void elect(ControllerLifecycle lifecycle, BlockingQueue<String> events) {
    int staleEpochVersion = 9;
    lifecycle.onElected(1, staleEpochVersion);
    FencedZkWriter firstEpochWriter = lifecycle.fencedWriter(1, staleEpochVersion);
    lifecycle.onElected(2, 0);
    firstEpochWriter.write(List.of(), result -> events.add("not fenced"));
    lifecycle
        .fencedWriter(2, 0)
        .write(List.of(), result -> events.add("current epoch write succeeded"));
    lifecycle
        .fencedWriter(2, staleEpochVersion)
        .write(List.of(), result -> events.add("not fenced"));
  }

  private ControllerLifecycle newLifecycle(RetryingZkClient znodes, BlockingQueue<String> events) {
    BrokerMembershipConfig settings = settings("");
    return new ControllerLifecycle(
        settings,
        settings.format(),
        znodes,
        new LocalBrokerChannel(
            BROKER, stateChangeApplier, () -> ClusterImage.empty("c"), delta -> {}, lane),
        new PartitionReplicationStats(),
        new InterBrokerClientFactory(transport, Codecs.interpreted()),
        new PeerNetwork(settings.config(), transport, lane),
        lane,
        () -> events.add("resigns"),
        () -> events.add("hands over"));
  }
}
