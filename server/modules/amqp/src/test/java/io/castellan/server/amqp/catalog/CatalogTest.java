package io.castellan.server.amqp.catalog;

import static io.castellan.server.amqp.catalog.CatalogLoader.KEYS;
import static io.castellan.server.amqp.catalog.CatalogLoader.VALUES;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.rabbitmq.client.AuthenticationFailureException;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.DefaultConsumer;
import com.rabbitmq.client.MessageProperties;
import io.castellan.amqp.protocol.AmqpException;
import io.castellan.server.amqp.MemoryCluster;
import io.castellan.server.amqp.MemoryLog;
import io.castellan.server.amqp.broker.VhostAccess;
import io.castellan.server.amqp.definition.Change;
import io.castellan.server.amqp.definition.ChangeRules.Added;
import io.castellan.server.amqp.definition.ChangeRules.Edit;
import io.castellan.server.amqp.definition.Definition;
import io.castellan.server.amqp.definition.Definition.Exchange;
import io.castellan.server.amqp.definition.Definition.Member;
import io.castellan.server.amqp.definition.Definition.Parameter;
import io.castellan.server.amqp.definition.Definition.Permission;
import io.castellan.server.amqp.definition.Definition.Queue;
import io.castellan.server.amqp.definition.Definition.TopicPermission;
import io.castellan.server.amqp.definition.Definition.User;
import io.castellan.server.amqp.definition.Definition.Vhost;
import io.castellan.server.amqp.definition.Definitions;
import io.castellan.server.amqp.definition.ShardId;
import io.castellan.server.amqp.peer.Link;
import io.castellan.server.amqp.peer.PeerService;
import io.castellan.server.amqp.wire.FormatLevel;
import io.castellan.server.amqp.wire.RecordCodec;
import io.castellan.server.logs.Fragments;
import io.castellan.testing.Await;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The definitions on their way through the writer, the log and the nodes' copies. */
@Timeout(120)
class CatalogTest {
  private static final byte[] UNREADABLE = {0};

  private MemoryCluster cluster;
  private MemoryLog log;

  @BeforeEach
  void start(@TempDir Path root) throws Exception {
    cluster = new MemoryCluster(root);
    log = cluster.log(InternalTopic.DEFINITIONS.topic(), 0);
    cluster.start(0, Map.of());
  }

  @AfterEach
  void stop() {
    cluster.close();
  }

  private Definitions on(int node) {
    return cluster.server(node).broker().definitions();
  }

  private CompletableFuture<Boolean> submit(int node, Change change) {
    return cluster.server(node).broker().catalog().submit(change);
  }

  /** Sends a stale update, which a node ignores once it has applied the sender's earlier ones. */
  private void drainControlLane(int sender, int node) throws Exception {
    Link link = cluster.server(sender).broker().peers().link(node);
    link.call(CatalogWriter.UPDATE, new CatalogWriter.Update(0, false, List.of())).get();
  }

  private void restart(Runnable whileDown) throws Exception {
    cluster.stop(0);
    whileDown.run();
    cluster.start(0, Map.of());
  }

  private static Member asOldNodeReads(Member member) {
    record OldMember(int brokerId, String name, long incarnation) {}
    byte[] untagged =
        new RecordCodec<>(OldMember.class)
            .toBytes(new OldMember(member.brokerId(), member.name(), member.incarnation()));
    return new RecordCodec<>(Member.class).fromBytes(untagged);
  }

  private Queue queueWithMessage() throws Exception {
    try (Connection connection = cluster.connect(0)) {
      Channel channel = connection.createChannel();
      channel.queueDeclare("q", true, false, false, null);
      channel.confirmSelect();
      channel.basicPublish("", "q", MessageProperties.PERSISTENT_BASIC, new byte[1]);
      channel.waitForConfirmsOrDie();
    }
    return requireNonNull(on(0).queue("/", "q"));
  }

  @Test
  void aChangeIsNotSentOnceItIsNoLongerWanted() throws Exception {
    Catalog catalog = cluster.server(0).broker().catalog();
    var late = catalog.submit(new Change.Create(Vhost.named("late")), () -> false);

    assertTrue(
        assertThrows(ExecutionException.class, late::get).toString().contains("no longer wanted"));
    assertTrue(submit(0, new Change.Create(Vhost.named("late"))).get());
  }

  @Test
  void changesAndRefusalsReachAnotherNode() throws Exception {
    submit(0, new Change.Create(Vhost.named("early"))).get();
    cluster.start(1, Map.of());
    assertNotNull(on(1).exchange("early", "amq.topic"));

    assertFalse(submit(1, new Change.Create(Vhost.named("early"))).get());
    submit(1, new Change.Delete(Vhost.named("early").key())).get();
    assertNull(on(1).exchange("early", "amq.topic"));
    Await.strictly("the other copy", () -> on(0).vhost("early") == null);

    Future<Boolean> refused =
        submit(1, new Change.Put(new Permission("early", "guest", "", "", "")));
    assertEquals(
        "no vhost 'early'",
        assertInstanceOf(
                AmqpException.class,
                assertThrows(ExecutionException.class, refused::get).getCause())
            .detail());
  }

  @Test
  void aDurableAutoDeleteQueueEndsAlthoughItsConsumerWentWithItsLeader() throws Exception {
    try (Connection connection = cluster.connect(0)) {
      Channel channel = connection.createChannel();
      for (String name : List.of("abandoned", "resumed", "unused")) {
        channel.queueDeclare(name, true, false, true, null);
      }
      channel.basicConsume("resumed", new DefaultConsumer(channel));
      // What a leader leaves behind when it is killed with a consumer.
      cluster.server(0).broker().markConsumed(requireNonNull(on(0).queue("/", "abandoned")));
      for (String name : List.of("abandoned", "resumed")) {
        Await.strictly(name, () -> requireNonNull(on(0).queue("/", name)).consumed());
        ShardId shard = requireNonNull(on(0).queue("/", name)).shard();
        cluster.log(shard.topic(), shard.partition()).beginEpoch();
      }

      Await.strictly(
          "the deletion",
          () -> {
            channel.queueDeclarePassive("resumed");
            cluster.skip(5000);
            return on(0).queue("/", "abandoned") == null;
          });
      assertEquals(1, channel.queueDeclarePassive("resumed").getConsumerCount());
      assertNotNull(on(0).queue("/", "unused"));
    }
  }

  @Test
  void argumentsCannotPassForACopyOfARecord() throws Exception {
    ByteBuf copy = Unpooled.buffer();
    Fragments.end(copy, Fragments.begin(copy, 1));
    try (Connection connection = cluster.connect(0)) {
      Channel channel = connection.createChannel();
      channel.exchangeDeclare(
          "plain", "direct", true, false, Map.of("a", new byte[Fragments.HEADER_BYTES]));
      assertThrows(
          IOException.class,
          () ->
              channel.exchangeDeclare(
                  "forged", "direct", true, false, Map.of("a", ByteBufUtil.getBytes(copy))));
    }
    assertNull(on(0).exchange("/", "forged"));
  }

  @Test
  void uncommittedChangeIsInvisibleAndIsRepeatedToTheNextWriter() throws Exception {
    cluster.start(1, Map.of());
    Await.strictly("a second replica", () -> log.placement().isr().size() == 2);
    int writer = log.placement().leader();
    int other = 1 - writer;
    log.hold();
    Future<Boolean> created = submit(other, new Change.Create(Vhost.named("v")));
    byte[] key = KEYS.toBytes(Vhost.named("v").key());
    Await.strictly(
        "the append",
        () -> log.records().stream().anyMatch(entry -> Arrays.equals(key, entry.key())));
    // The task that appends, and then any update that it has sent.
    drainControlLane(writer, writer);
    drainControlLane(writer, writer);
    drainControlLane(writer, other);
    assertNull(on(writer).vhost("v"));
    assertNull(on(other).vhost("v"));
    assertFalse(created.isDone());

    cluster.stop(writer);
    log.release();
    created.get();
    assertNotNull(on(other).vhost("v"));
  }

  @Test
  void levelIsThatOfTheOldestMemberAndIsRestatedAfterAnOldWriter() throws Exception {
    Member self = cluster.start(1, Map.of()).broker().self();
    submit(0, new Change.Put(asOldNodeReads(self))).get();
    Await.strictly("the restated member", () -> on(0).level() == FormatLevel.CURRENT);
    assertEquals(self, on(0).member(1));

    submit(0, new Change.Put(asOldNodeReads(new Member(2, "old", 1)))).get();
    assertEquals(FormatLevel.BASE, on(0).level());
  }

  @Test
  void exclusiveQueueKeepsItsMessagesAndBindingsWhenTheWriterChanges() throws Exception {
    cluster.start(1, Map.of());
    Await.strictly("a second replica", () -> log.placement().isr().size() == 2);
    int writer = log.placement().leader();
    int other = 1 - writer;
    try (Connection connection = cluster.connect(other)) {
      Channel channel = connection.createChannel();
      channel.queueDeclare("own", false, true, false, null);
      channel.queueBind("own", "amq.fanout", "");
      channel.basicPublish("amq.fanout", "", null, new byte[1]);
      cluster.stop(writer);
      cluster.start(writer, Map.of());
      try (Connection publisher = cluster.connect(writer)) {
        publisher.createChannel().basicPublish("amq.fanout", "", null, new byte[1]);
      }
      Await.strictly("both messages", () -> channel.messageCount("own") == 2);
    }
    assertNull(on(writer).queue("/", "own"));
  }

  @Test
  void writerOfAnOlderReleaseThatLacksExclusiveQueuesClosesTheirOwners() throws Exception {
    Connection bystander = cluster.connect(0);
    Connection connection = cluster.connect(0);
    connection.createChannel().queueDeclare("own", false, true, false, null);
    List<Edit> logged =
        on(0).all().stream()
            .filter(kept -> !(kept instanceof Queue))
            .<Edit>map(Added::new)
            .toList();
    Link link = cluster.server(0).broker().peers().link(0);
    link.call(CatalogWriter.UPDATE, new CatalogWriter.Update(on(0).version() + 1, true, logged))
        .get();
    Await.strictly("the closed connection", () -> !connection.isOpen());
    bystander.createChannel().exchangeDeclarePassive("amq.topic");
  }

  @Test
  void publishWaitsUntilTheQueuesNodeHasItsUnloggedDeclaration() throws Exception {
    cluster.start(1, Map.of());
    Await.strictly("a second replica", () -> log.placement().isr().size() == 2);
    Channel owner = cluster.connect(0).createChannel();
    Channel publisher = cluster.connect(1).createChannel();
    publisher.confirmSelect();
    owner.queueDeclare("own", false, true, false, null);
    Queue own = requireNonNull(on(0).queue("/", "own"));
    Queue late =
        new Queue(
            "/",
            "late",
            own.id() + 1,
            own.type(),
            false,
            false,
            own.owner(),
            own.arguments(),
            own.shard());
    var update =
        new CatalogWriter.Update(
            on(0).version(),
            false,
            List.of(new Added(late)),
            on(0).sequence() + 1,
            on(0).revision(),
            CatalogMark.PERIOD.in(on(0)));
    var peers = cluster.server(0).broker().peers();

    assertTrue(peers.link(1).call(CatalogWriter.UPDATE, update).get());
    publisher.basicPublish("", "late", null, new byte[1]);
    assertThrows(TimeoutException.class, () -> publisher.waitForConfirms(500));
    assertTrue(peers.link(0).call(CatalogWriter.UPDATE, update).get());
    publisher.waitForConfirmsOrDie();
    assertEquals(1, owner.messageCount("late"));
  }

  @Test
  void unreadableCallFailsAlone() throws Exception {
    Link link = cluster.start(1, Map.of()).broker().peers().link(0);
    Future<Boolean> call =
        link.call(PeerService.of("change", String.class, Boolean.class), "Newer");
    assertTrue(
        assertThrows(ExecutionException.class, call::get)
            .toString()
            .contains("does not know Newer"));
    assertTrue(link.isOpen());
  }

  @Test
  void unknownRecordsAreSkippedAndKept() throws Exception {
    byte[] key = KEYS.toBytes(new Definition.Key("shovel", List.of("/", "s")));
    restart(() -> {
      log.add(key, new RecordCodec<>(String.class).toBytes("Shovel"));
      log.add(UNREADABLE, null);
      log.add(KEYS.toBytes(Vhost.named("later").key()), VALUES.toBytes(Vhost.named("later")));
    });
    assertNotNull(on(0).vhost("later"));
    cluster.connect(0).close();
    assertEquals(
        1, log.records().stream().filter(entry -> Arrays.equals(key, entry.key())).count());
  }

  @Test
  void unreadableRecordsGrantNothing() throws Exception {
    submit(0, new Change.Put(new User("u", "", "", List.of()))).get();
    submit(0, new Change.Put(new Permission("/", "u", ".*", ".*", ".*"))).get();
    submit(0, new Change.Delete(User.key("guest"))).get();
    restart(() ->
        Stream.of(
                Permission.key("/", "u"),
                TopicPermission.key("/", "u", "amq.topic"),
                Parameter.key("", "", Parameter.CLUSTER_ID))
            .forEach(key -> log.add(KEYS.toBytes(key), UNREADABLE)));

    VhostAccess access = new VhostAccess(on(0), "/", "u", InetAddress.getLoopbackAddress());
    Exchange topic = requireNonNull(on(0).exchange("/", "amq.topic"));
    assertThrows(AmqpException.class, () -> access.checkQueue(VhostAccess.Right.READ, "q"));
    assertThrows(AmqpException.class, () -> access.checkTopic(VhostAccess.Right.WRITE, topic, ""));
    assertNull(on(0).user("guest"));
  }

  @Test
  void queueKeepsItsMessagesUntilItsRecordIsReadable() throws Exception {
    Queue queue = queueWithMessage();
    byte[] key = KEYS.toBytes(queue.key());
    restart(() -> log.replace(queue.id() - 1, key, UNREADABLE));
    assertNull(on(0).queue("/", "q"));
    assertFalse(on(0).isDeleted(queue.id()));

    restart(() -> log.replace(queue.id() - 1, key, VALUES.toBytes(queue)));
    try (Connection connection = cluster.connect(0)) {
      assertEquals(1, connection.createChannel().queueDelete("q").getMessageCount());
    }
    Await.strictly("the deletion", () -> on(0).isDeleted(queue.id()));
  }

  @Test
  void destroyedRecordsLockLoginsUntilTheOperatorHasLooked() throws Exception {
    long offset = queueWithMessage().id() - 1;
    restart(() -> log.replace(offset, ("lost " + offset).getBytes(UTF_8), UNREADABLE));
    assertThrows(AuthenticationFailureException.class, () -> cluster.connect(0));

    submit(0, new Change.Delete(Parameter.key("", "", "logins_locked"))).get();
    restart(() -> {});
    assertFalse(on(0).isDeleted(offset + 1));
    cluster.connect(0).close();
  }

  @Test
  void copyThatIsAheadOfTheLogIsReplacedAndItsIdsAreNotUsedAgain() throws Exception {
    long kept = on(0).version();
    submit(0, new Change.Create(Vhost.named("v"))).get();
    Queue lost = queueWithMessage();
    log.truncate(kept);

    Await.strictly(
        "the shorter history", () -> on(0).vhost("v") == null && on(0).queue("/", "q") == null);
    assertFalse(on(0).isDeleted(lost.id()));
    assertTrue(queueWithMessage().id() > lost.id());
  }
}
