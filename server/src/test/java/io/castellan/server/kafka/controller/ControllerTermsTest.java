package io.castellan.server.kafka.controller;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.kafka.protocol.schema.Codecs;
import io.castellan.server.kafka.cluster.ClusterImage;
import io.castellan.server.kafka.interbroker.BrokerLinks;
import io.castellan.server.kafka.partition.ReplicationCounts;
import io.castellan.server.zkclient.ZkClient;
import io.castellan.server.zkclient.ZkServers;
import io.castellan.server.zkclient.ZkSettings;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** Tests a broker that is re-elected as controller. */
final class ControllerTermsTest extends MemberFixture {
  /**
   * Writes from an earlier epoch can still be in flight, for example while a large topic is
   * deleted.
   */
  @Test
  void fencedWriteFromEarlierEpochDoesNotCauseResignation() throws Exception {
    put("/controller_epoch", "2");
    BlockingQueue<String> fenced = new LinkedBlockingQueue<>();
    try (ZkClient client =
        ZkClient.start(
            ZkServers.tcp(transport, List.of(zookeeper.address())),
            new ZkSettings("", 5000),
            lane,
            new Silent())) {
      Znodes znodes = new Znodes(client, new ZnodeAccess(false));
      lane.execute(() -> elect(terms(znodes, fenced), fenced));
      assertEquals("current epoch write succeeded", fenced.poll(60, TimeUnit.SECONDS));
      assertEquals("resigns", fenced.poll(60, TimeUnit.SECONDS));
    }
  }

  private static void elect(ControllerTerms terms, BlockingQueue<String> fenced) {
    int another = 9;
    terms.onElected(1, another);
    FencedWrites ofTheFirst = terms.writes(1, another);
    terms.onElected(2, 0);
    ofTheFirst.write(List.of(), unfenced -> fenced.add("not fenced"));
    terms.writes(2, 0).write(List.of(), unfenced -> fenced.add("current epoch write succeeded"));
    terms.writes(2, another).write(List.of(), unfenced -> fenced.add("not fenced"));
  }

  private ControllerTerms terms(Znodes znodes, BlockingQueue<String> fenced) {
    MemberSettings settings = settings("");
    return new ControllerTerms(
        BROKER,
        settings,
        settings.format(),
        znodes,
        new Announcements(host, () -> ClusterImage.empty("c"), delta -> {}, lane),
        host,
        new ReplicationCounts(),
        new BrokerLinks(transport, Codecs.interpreted()),
        lane,
        () -> ClusterImage.empty("c"),
        delta -> {},
        () -> fenced.add("resigns"));
  }
}
