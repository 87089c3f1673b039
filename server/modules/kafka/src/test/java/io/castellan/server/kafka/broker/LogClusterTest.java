package io.castellan.server.kafka.broker;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.logs.LogCluster;
import io.castellan.server.logs.RecordLog;
import io.castellan.server.logs.RecordLog.Entry;
import io.castellan.testing.Await;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.SimpleChannelInboundHandler;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.ListTopicsOptions;
import org.apache.kafka.clients.admin.NewPartitionReassignment;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicCollection;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** What the AMQP server gets from three brokers. Each test has its own partition or topic. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Timeout(90)
class LogClusterTest {
  private static final String TOPIC = "__amqp_quorum";
  private static final int SEGMENT_BYTES = 1 << 20;

  private ThreeBrokerTestCluster cluster;

  @BeforeAll
  void start(@TempDir Path dir) throws Exception {
    cluster =
        new ThreeBrokerTestCluster(
            dir,
            Map.of(
                "replica.high.watermark.checkpoint.interval.ms", "100",
                "replica.fetch.backoff.ms", "20",
                "replica.fetch.wait.max.ms", "50",
                "replica.fetch.response.max.bytes", "1048576",
                "socket.request.max.bytes", "1048576",
                "compression.type", "gzip"));
    List<List<Integer>> replicas = List.of(List.of(0, 1, 2), List.of(1, 2, 0), List.of(2, 0, 1));
    Map<String, String> config =
        Map.of("flush.messages", "1", "segment.bytes", String.valueOf(SEGMENT_BYTES));
    assertTrue(logs(0).createTopic(TOPIC, replicas, config).get());
    assertFalse(logs(1).createTopic(TOPIC, replicas, config).get());
  }

  @AfterAll
  void stop() throws IOException {
    cluster.close();
  }

  @Test
  void appendsCommitInOrderAndFollowersReadThem() throws Exception {
    RecordLog leader = logs(0).log(TOPIC, 0);
    int epoch = awaitLeading(leader);
    List<CompletableFuture<Boolean>> appends = new ArrayList<>();
    for (int offset = 0; offset < 200; offset++) {
      appends.add(append(leader, epoch, offset, new byte[] {(byte) offset}));
    }
    for (CompletableFuture<Boolean> append : appends) {
      assertTrue(append.get());
    }
    assertFalse(append(leader, epoch, 199, new byte[1]).get());
    assertFalse(append(leader, epoch, 201, new byte[1]).get());
    assertFalse(append(leader, epoch + 1, 200, new byte[1]).get());
    assertEquals(new RecordLog.State(epoch, 0, 200, 200), leader.state());

    RecordLog follower = logs(2).log(TOPIC, 0);
    assertFalse(append(follower, epoch, 200, new byte[1]).get());
    Await.strictly(
        () -> new RecordLog.State(RecordLog.FOLLOWER, 0, 200, 200).equals(follower.state()));
    List<Entry> read = follower.read(5, 8, 1 << 16);
    assertEquals(List.of(5L, 6L, 7L), read.stream().map(Entry::offset).toList());
    assertArrayEquals(new byte[] {7}, read.get(2).value());
    assertEquals(1, follower.read(5, 8, 1).size());
    assertEquals(List.of(), follower.read(200, 300, 1));
  }

  @Test
  void aRecordAboveEverySizeLimitReplicatesAndItsSegmentIsDeletedSoon() throws Exception {
    RecordLog leader = logs(1).log(TOPIC, 1);
    int epoch = awaitLeading(leader);
    byte[] large = new byte[3 * SEGMENT_BYTES];
    large[large.length - 1] = 42;
    assertTrue(append(leader, epoch, 0, large).get());
    assertTrue(append(leader, epoch, 1, new byte[1]).get());
    RecordLog follower = logs(0).log(TOPIC, 1);
    assertArrayEquals(large, follower.read(0, 1, 100).get(0).value());

    leader.deleteBefore(1);
    for (int id = 0; id < 3; id++) {
      Path directory = cluster.directory(id).resolve(TOPIC + "-1");
      Await.strictly(() -> {
        try (Stream<Path> files = Files.list(directory)) {
          return files.noneMatch(file -> file.toString().contains("0".repeat(20) + ".log"));
        }
      });
    }
    assertThrows(IOException.class, () -> follower.read(0, 1, 100));
  }

  @Test
  void aLeaderThatCannotReadItsLogGivesWay(@TempDir Path dir) throws Exception {
    try (ThreeBrokerTestCluster own = new ThreeBrokerTestCluster(dir, Map.of())) {
      LogCluster logs = own.broker(0).logCluster();
      logs.createTopic(TOPIC, List.of(List.of(0, 1)), Map.of("flush.messages", "1")).get();
      RecordLog leader = logs.log(TOPIC, 0);
      assertTrue(append(leader, awaitLeading(leader), 0, new byte[1]).get());
      // An interrupt closes the file, so this read and all later ones fail.
      Thread.currentThread().interrupt();
      assertThrows(IOException.class, () -> leader.read(0, 1, 1));
      assertTrue(Thread.interrupted());
      RecordLog successor = own.broker(1).logCluster().log(TOPIC, 0);
      awaitLeading(successor);
      assertEquals(1, successor.read(0, 1, 1).size());
      assertEquals(1, logs.directories().size(), "the disk stays online");
    }
  }

  @Test
  void aPartitionGrowsAndItsNewLeaderIsToldWithoutPolling() throws Exception {
    String topic = "__amqp_definitions";
    assertTrue(logs(0).createTopic(topic, List.of(List.of(0)), Map.of()).get());
    RecordLog first = logs(0).log(topic, 0);
    assertTrue(append(first, awaitLeading(first), 0, new byte[] {1}).get());
    RecordLog second = logs(1).log(topic, 0);
    CompletableFuture<RecordLog.State> leading = new CompletableFuture<>();
    logs(1)
        .onChange(() -> {
          RecordLog.State state = second.state();
          if (state != null && state.leaderEpoch() != RecordLog.FOLLOWER) {
            leading.complete(state);
          }
        });

    logs(2).reassign(topic, Map.of(0, List.of(1, 0))).get();
    Await.strictly(
        () -> logs(2).partitions(topic).stream().anyMatch(state -> state.isr().size() == 2));
    logs(2).electPreferred(topic, List.of(0)).get();

    assertEquals(1, leading.get().endOffset());
    ExecutionException refused =
        assertThrows(
            ExecutionException.class, () -> logs(2).reassign(topic, Map.of(0, List.of(9))).get());
    assertEquals(
        "Cannot reassign topic '__amqp_definitions': INVALID_REPLICA_ASSIGNMENT",
        requireNonNull(refused.getCause()).getMessage());
  }

  @Test
  void anOrdinaryTopicWithThePrefixIsCreatedConfiguredAndDeleted() throws Exception {
    String topic = "__amqp_mine";
    assertTrue(
        logs(1).createTopic(topic, List.of(List.of(1)), Map.of("retention.ms", "5000000")).get());
    logs(2).configure(topic, Map.of("retention.ms", "", "retention.bytes", "7000000")).get();
    Await.strictly(() ->
        Map.of("retention.bytes", "7000000")
            .equals(cluster.broker(1).lifecycle().metadataCache().image().topicConfig(topic)));
    assertThrows(
        ExecutionException.class,
        () -> logs(2).configure(topic, Map.of("retention.ms", "soon")).get());
    try (Admin admin = cluster.admin()) {
      Await.strictly(() -> admin.listTopics().names().get().contains(topic));
    }
    logs(0).deleteTopic(topic, logs(1).topicId(topic)).get();
    Await.strictly(() -> logs(1).partitions(topic).isEmpty());
  }

  @Test
  void kafkaClientsCannotUseAPrivateTopic() throws Exception {
    for (int id = 0; id < 3; id++) {
      LogCluster logs = logs(id);
      Await.strictly(() -> logs.partitions(TOPIC).size() == 3);
    }
    var id =
        requireNonNull(cluster.broker(0).lifecycle().metadataCache().image().topic(TOPIC)).id();
    TopicPartition partition = new TopicPartition(TOPIC, 2);
    ConfigResource config = new ConfigResource(ConfigResource.Type.TOPIC, TOPIC);
    AlterConfigOp shorten =
        new AlterConfigOp(new ConfigEntry("retention.ms", "1"), AlterConfigOp.OpType.SET);
    try (Admin admin = cluster.admin();
        KafkaProducer<Integer, Integer> producer = cluster.producer()) {
      Set<String> listed =
          admin.listTopics(new ListTopicsOptions().listInternal(true)).names().get();
      assertFalse(listed.contains(TOPIC));
      for (Future<?> denied :
          List.<Future<?>>of(
              producer.send(new ProducerRecord<>(TOPIC, 1)),
              admin.describeTopics(List.of(TOPIC)).allTopicNames(),
              admin.createTopics(List.of(new NewTopic("__amqp_classic", 1, (short) 1))).all(),
              admin.deleteTopics(List.of(TOPIC)).all(),
              admin
                  .deleteTopics(TopicCollection.ofTopicIds(List.of(Uuid.fromString(id.toString()))))
                  .all(),
              admin.createPartitions(Map.of(TOPIC, NewPartitions.increaseTo(9))).all(),
              admin.describeConfigs(List.of(config)).all(),
              admin.incrementalAlterConfigs(Map.of(config, List.of(shorten))).all(),
              admin.deleteRecords(Map.of(partition, RecordsToDelete.beforeOffset(0))).all(),
              admin
                  .alterPartitionReassignments(
                      Map.of(partition, Optional.of(new NewPartitionReassignment(List.of(1)))))
                  .all())) {
        assertInstanceOf(
            TopicAuthorizationException.class,
            assertThrows(ExecutionException.class, denied::get).getCause());
      }
      // Disk usage stays accounted for.
      Await.strictly(() ->
          requireNonNull(admin.describeLogDirs(List.of(2)).allDescriptions().get().get(2))
              .values()
              .stream()
              .anyMatch(directory -> directory.replicaInfos().containsKey(partition)));
    }
  }

  @Test
  void aPeerConnectionIsARawStream() throws Exception {
    assertThrows(ExecutionException.class, () -> logs(0).connectPeer(2, channel -> {}).get());
    assertThrows(ExecutionException.class, () -> logs(0).connectPeer(7, channel -> {}).get());
    logs(1)
        .acceptPeers(channel -> {
          channel.writeAndFlush(Unpooled.copiedBuffer("hello ", UTF_8));
          channel
              .pipeline()
              .addLast(
                  new ChannelInboundHandlerAdapter() {
                    @Override
                    public void channelRead(ChannelHandlerContext ctx, Object bytes) {
                      ctx.writeAndFlush(bytes);
                    }
                  });
        });
    ByteArrayOutputStream received = new ByteArrayOutputStream();
    var collector =
        new SimpleChannelInboundHandler<ByteBuf>() {
          @Override
          protected void channelRead0(ChannelHandlerContext ctx, ByteBuf bytes) {
            received.writeBytes(ByteBufUtil.getBytes(bytes));
          }
        };
    Channel peer = logs(0).connectPeer(1, channel -> channel.pipeline().addLast(collector)).get();
    String text = "not a Kafka frame".repeat(100_000);
    peer.writeAndFlush(Unpooled.copiedBuffer(text, UTF_8));
    Await.strictly(() -> received.size() == 6 + text.length());
    assertEquals("hello " + text, received.toString(UTF_8));
    peer.close().sync();
  }

  private LogCluster logs(int id) {
    return cluster.broker(id).logCluster();
  }

  private static int awaitLeading(RecordLog log) throws Exception {
    Await.strictly(() -> log.state() != null && requireNonNull(log.state()).leaderEpoch() >= 0);
    return requireNonNull(log.state()).leaderEpoch();
  }

  private static CompletableFuture<Boolean> append(
      RecordLog log, int epoch, long offset, byte[] value) {
    CompletableFuture<Boolean> done = new CompletableFuture<>();
    log.append(epoch, List.of(new Entry(offset, new byte[1], value)), done::complete);
    return done;
  }
}
