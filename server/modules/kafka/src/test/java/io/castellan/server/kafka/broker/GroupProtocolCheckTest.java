package io.castellan.server.kafka.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.schema.Codecs;
import io.castellan.server.kafka.interbroker.PerBrokerClientCache;
import io.castellan.server.kafka.metadata.BrokerEndpoint;
import io.castellan.server.kafka.metadata.BrokerImage;
import io.castellan.server.kafka.metadata.ClusterImage;
import io.castellan.server.kafka.metadata.ClusterMetadataDelta;
import io.castellan.server.kafka.metadata.PartitionImage;
import io.castellan.server.kafka.metadata.TopicImage;
import io.castellan.server.kafkaclient.BrokerClientConfig;
import io.castellan.server.lane.Clock;
import io.castellan.server.lane.Lane;
import io.castellan.server.net.NettyTransport;
import io.castellan.testing.Await;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/**
 * Tests the check that allows the new group protocols only if the other brokers support them. A
 * fake broker starts, reports its API versions and stops.
 */
class GroupProtocolCheckTest {
  private static final short UPDATE_METADATA = 6;
  private static final int VERSION_IN_2_7 = 6;
  private static final int VERSION_IN_3_9 = 8;

  private final NettyTransport transport = NettyTransport.open("offer-test", 1);
  private final Lane lane = new Lane("offer-test", 100, Clock.SYSTEM, (failed, error) -> {});
  private volatile ClusterImage image = ClusterImage.empty("c");
  private GroupProtocolCheck compatibilityCheck;
  private ServerSocket peer;

  @BeforeEach
  void start() throws IOException {
    peer = new ServerSocket(0, 5, InetAddress.getLoopbackAddress());
    peer.setSoTimeout(60_000);
    compatibilityCheck =
        new GroupProtocolCheck(
            lane,
            () -> 0,
            () -> image,
            new PerBrokerClientCache<>(
                transport,
                Codecs.interpreted(),
                new BrokerClientConfig("test", 2_000, 2_000, 1 << 20),
                "PLAINTEXT",
                (link, loop) -> link));
    lane.start();
    compatibilityCheck.start();
  }

  @AfterEach
  void stop() throws IOException {
    compatibilityCheck.close();
    peer.close();
    lane.close();
    transport.close();
  }

  @Test
  void singleBrokerClusterAllowsKip848GroupCreation() {
    assertEquals(ErrorCode.NONE, compatibilityCheck.checkNewGroup());
  }

  @Test
  void retriesApiVersionsRequestWhenBrokerClosesConnection() throws Exception {
    setLiveBrokers(1, 7);
    peer.accept().close();

    try (Socket retry = peer.accept()) {
      assertTrue(retry.isConnected());
    }
  }

  @Test
  void kafka27BrokerBlocksKip848GroupCreationEvenWhileOffline() throws Exception {
    setOffsetsReplicas(0, 1);
    setLiveBrokers(1, 7);
    respondAndAwait(VERSION_IN_2_7, ErrorCode.UNSUPPORTED_VERSION);

    setLiveBrokers(0, 0);
    assertEquals(ErrorCode.UNSUPPORTED_VERSION, drainAndCheckNewGroup());

    setLiveBrokers(1, 8); // Broker 1 comes back upgraded, with a new broker epoch.
    respondAndAwait(VERSION_IN_3_9, ErrorCode.NONE);
    setLiveBrokers(0, 0);
    assertEquals(ErrorCode.NONE, drainAndCheckNewGroup());
  }

  @Test
  void offlineBrokerThatCannotBeCoordinatorDoesNotBlockGroupCreation() throws Exception {
    setOffsetsReplicas(0, 1);
    // Broker 1 has never been probed, so its version is unknown.
    assertEquals(ErrorCode.COORDINATOR_LOAD_IN_PROGRESS, drainAndCheckNewGroup());

    setOffsetsReplicas(0);
    assertEquals(ErrorCode.NONE, drainAndCheckNewGroup());
  }

  @Test
  void warnsOnceAboutBrokerThatDoesNotSupportShareGroups() throws Exception {
    Logger logger = (Logger) LoggerFactory.getLogger(GroupProtocolCheck.class);
    ListAppender<ILoggingEvent> appender = new ListAppender<>();
    appender.start();
    logger.addAppender(appender);
    try {
      setLiveBrokers(1, 7);
      respondAndAwait(VERSION_IN_3_9, ErrorCode.NONE);
      assertEquals(List.of(), shareSupportWarnings(appender));

      setReplicas("__share_group_state", 0, 1);
      setReplicas("__share_group_state", 1, 0);
      assertEquals(List.of("brokers=[1]"), shareSupportWarnings(appender));
    } finally {
      logger.detachAppender(appender);
    }
  }

  private List<String> shareSupportWarnings(ListAppender<ILoggingEvent> appender)
      throws InterruptedException {
    assertEquals(ErrorCode.NONE, drainAndCheckNewGroup());
    return appender.list.stream()
        .map(ILoggingEvent::getFormattedMessage)
        .filter(line -> line.startsWith("Some brokers do not support share groups"))
        .map(line -> line.substring(line.indexOf("brokers=")))
        .toList();
  }

  /**
   * Acts as the other broker: drops the first ApiVersions connection and responds on the second.
   * Then waits until {@code checkNewGroup} returns the expected error code.
   */
  private void respondAndAwait(int updateMetadata, ErrorCode expected) throws Exception {
    assertEquals(ErrorCode.COORDINATOR_LOAD_IN_PROGRESS, drainAndCheckNewGroup());
    peer.accept().close();
    try (Socket socket = peer.accept()) {
      DataInputStream in = new DataInputStream(socket.getInputStream());
      byte[] request = new byte[in.readInt()];
      in.readFully(request);
      DataOutputStream out = new DataOutputStream(socket.getOutputStream());
      out.writeInt(16);
      out.write(request, 4, 4); // Echo the request's correlation id.
      out.writeShort(0);
      out.writeInt(1);
      out.writeShort(UPDATE_METADATA);
      out.writeShort(0);
      out.writeShort(updateMetadata);
      out.flush();
      Await.strictly(expected.name(), () -> compatibilityCheck.checkNewGroup() == expected);
    }
  }

  private ErrorCode drainAndCheckNewGroup() throws InterruptedException {
    CountDownLatch done = new CountDownLatch(1);
    lane.execute(done::countDown);
    done.await();
    return compatibilityCheck.checkNewGroup();
  }

  /**
   * Sets the live brokers to broker 0 and the broker with ID {@code other}. Passing 0 leaves only
   * broker 0.
   */
  private void setLiveBrokers(int other, long epoch) {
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
    ClusterMetadataDelta delta = new ClusterMetadataDelta();
    delta.setBrokers(brokers);
    change(delta);
  }

  private void setOffsetsReplicas(Integer... ids) {
    setReplicas("__consumer_offsets", ids);
  }

  private void setReplicas(String topic, Integer... ids) {
    ClusterMetadataDelta delta = new ClusterMetadataDelta();
    delta.putTopic(
        new TopicImage(
            topic,
            new Uuid(1, 1),
            List.of(new PartitionImage(0, 0, 0, List.of(ids), List.of(0), 0))));
    change(delta);
  }

  private void change(ClusterMetadataDelta delta) {
    image = image.apply(delta);
    compatibilityCheck.onImage();
  }
}
