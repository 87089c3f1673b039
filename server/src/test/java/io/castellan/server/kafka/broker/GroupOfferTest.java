package io.castellan.server.kafka.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.schema.Codecs;
import io.castellan.server.kafka.cluster.BrokerImage;
import io.castellan.server.kafka.cluster.ClusterDelta;
import io.castellan.server.kafka.cluster.ClusterImage;
import io.castellan.server.kafka.cluster.PartitionImage;
import io.castellan.server.kafka.cluster.TopicImage;
import io.castellan.server.kafka.interbroker.LinkSettings;
import io.castellan.server.kafka.interbroker.PerBroker;
import io.castellan.server.kafka.znodes.BrokerEndpoint;
import io.castellan.server.lane.Clock;
import io.castellan.server.lane.Lane;
import io.castellan.server.net.Transport;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/**
 * Tests whether new groups are allowed as another broker starts, reports its API versions and
 * stops.
 */
class GroupOfferTest {
  private static final short UPDATE_METADATA = 6;
  private static final int OF_2_7 = 6;
  private static final int OF_3_9 = 8;

  private final Transport transport = Transport.open("offer-test", 1);
  private final Lane lane = new Lane("offer-test", 100, Clock.SYSTEM, (failed, error) -> {});
  private volatile ClusterImage image = ClusterImage.empty("c");
  private GroupOffer offer;
  private ServerSocket peer;

  @BeforeEach
  void start() throws IOException {
    peer = new ServerSocket(0, 5, InetAddress.getLoopbackAddress());
    peer.setSoTimeout(60_000);
    offer =
        new GroupOffer(
            lane,
            () -> 0,
            () -> image,
            new PerBroker<>(
                transport,
                Codecs.interpreted(),
                new LinkSettings("test", 2_000, 2_000, 1 << 20),
                "PLAINTEXT",
                (link, loop) -> link));
    lane.start();
    offer.begin();
  }

  @AfterEach
  void stop() throws IOException {
    offer.close();
    peer.close();
    lane.close();
    transport.close();
  }

  @Test
  void singleBrokerAllowsNewGroups() {
    assertEquals(ErrorCode.NONE, offer.admission());
  }

  @Test
  void retriesProbeOfUnresponsiveBroker() throws Exception {
    live(1, 7);
    peer.accept().close();

    try (Socket again = peer.accept()) {
      assertTrue(again.isConnected());
    }
  }

  @Test
  void oldBrokerBlocksNewGroupsEvenWhileDown() throws Exception {
    replicas(0, 1);
    live(1, 7);
    awaitAnswer(OF_2_7, ErrorCode.UNSUPPORTED_VERSION);

    live(0, 0);
    assertEquals(ErrorCode.UNSUPPORTED_VERSION, settled());

    live(1, 8); // the broker has been upgraded
    awaitAnswer(OF_3_9, ErrorCode.NONE);
    live(0, 0);
    assertEquals(ErrorCode.NONE, settled());
  }

  @Test
  void downBrokerWithoutReplicasNoLongerBlocksNewGroups() throws Exception {
    replicas(0, 1);
    // its version is unknown
    assertEquals(ErrorCode.COORDINATOR_LOAD_IN_PROGRESS, settled());

    replicas(0);
    assertEquals(ErrorCode.NONE, settled());
  }

  @Test
  void logsBrokerWithoutShareSupportOnceWhenShareGroupsExist() throws Exception {
    Logger logger = (Logger) LoggerFactory.getLogger(GroupOffer.class);
    ListAppender<ILoggingEvent> said = new ListAppender<>();
    said.start();
    logger.addAppender(said);
    try {
      live(1, 7);
      awaitAnswer(OF_3_9, ErrorCode.NONE);
      assertEquals(List.of(), namedForShares(said));

      replicasOf("__share_group_state", 0, 1);
      replicasOf("__share_group_state", 1, 0);
      assertEquals(List.of("brokers=[1]"), namedForShares(said));
    } finally {
      logger.detachAppender(said);
    }
  }

  private List<String> namedForShares(ListAppender<ILoggingEvent> said)
      throws InterruptedException {
    assertEquals(ErrorCode.NONE, settled());
    return said.list.stream()
        .map(ILoggingEvent::getFormattedMessage)
        .filter(line -> line.startsWith("Share groups cannot consume"))
        .map(line -> line.substring(line.indexOf("brokers=")))
        .toList();
  }

  /** Drops the first probe, responds to the second, and waits for the expected admission result. */
  private void awaitAnswer(int updateMetadata, ErrorCode expected) throws Exception {
    assertEquals(ErrorCode.COORDINATOR_LOAD_IN_PROGRESS, settled());
    peer.accept().close();
    try (Socket socket = peer.accept()) {
      DataInputStream in = new DataInputStream(socket.getInputStream());
      byte[] request = new byte[in.readInt()];
      in.readFully(request);
      DataOutputStream out = new DataOutputStream(socket.getOutputStream());
      out.writeInt(16);
      out.write(request, 4, 4); // the correlation id
      out.writeShort(0);
      out.writeInt(1);
      out.writeShort(UPDATE_METADATA);
      out.writeShort(0);
      out.writeShort(updateMetadata);
      out.flush();
      long untilNanos = System.nanoTime() + TimeUnit.SECONDS.toNanos(60);
      while (offer.admission() != expected && System.nanoTime() < untilNanos) {
        Thread.onSpinWait();
      }
      assertEquals(expected, offer.admission());
    }
  }

  private ErrorCode settled() throws InterruptedException {
    CountDownLatch done = new CountDownLatch(1);
    lane.execute(done::countDown);
    done.await();
    return offer.admission();
  }

  /** Marks broker 0 as live, and also the other broker unless its ID is 0. */
  private void live(int other, long epoch) {
    TreeMap<Integer, BrokerImage> brokers = new TreeMap<>();
    for (int id : new int[] {0, other}) {
      brokers.put(
          id,
          new BrokerImage(
              id,
              epoch,
              List.of(
                  new BrokerEndpoint("PLAINTEXT", "PLAINTEXT", "127.0.0.1", peer.getLocalPort())),
              null));
    }
    ClusterDelta delta = new ClusterDelta();
    delta.setBrokers(brokers);
    change(delta);
  }

  private void replicas(Integer... ids) {
    replicasOf("__consumer_offsets", ids);
  }

  private void replicasOf(String topic, Integer... ids) {
    ClusterDelta delta = new ClusterDelta();
    delta.putTopic(
        new TopicImage(
            topic,
            new Uuid(1, 1),
            List.of(new PartitionImage(0, 0, 0, List.of(ids), List.of(0), 0))));
    change(delta);
  }

  private void change(ClusterDelta delta) {
    image = image.apply(delta);
    offer.onImage();
  }
}
