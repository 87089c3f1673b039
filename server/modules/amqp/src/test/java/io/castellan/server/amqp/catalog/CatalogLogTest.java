package io.castellan.server.amqp.catalog;

import static io.castellan.server.amqp.catalog.CatalogLoader.KEYS;
import static io.castellan.server.amqp.catalog.CatalogLoader.VALUES;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.amqp.protocol.FieldTable;
import io.castellan.server.amqp.catalog.CatalogCluster.Node;
import io.castellan.server.amqp.definition.Change;
import io.castellan.server.amqp.definition.Definition;
import io.castellan.server.amqp.definition.Definition.Binding;
import io.castellan.server.amqp.definition.Definition.Parameter;
import io.castellan.server.amqp.definition.Definition.Queue;
import io.castellan.server.amqp.definition.Definition.TopicLink;
import io.castellan.server.amqp.definition.Definition.User;
import io.castellan.server.amqp.definition.Definition.Vhost;
import io.castellan.server.amqp.definition.Definitions;
import io.castellan.server.amqp.definition.LostRecords;
import io.castellan.server.amqp.definition.QueueType;
import io.castellan.server.amqp.definition.ShardId;
import io.castellan.server.amqp.wire.FormatLevel;
import io.castellan.server.logs.RecordLog;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What the definitions' log has and lacks: snapshots and unlogged periods. Node 0 leads first. */
class CatalogLogTest {
  private static final Binding BINDING =
      new Binding("v", "amq.fanout", "q", true, "", FieldTable.EMPTY);

  private final CatalogCluster cluster = new CatalogCluster(new Random(0));

  @BeforeEach
  void createVhost() {
    confirm(new Change.Create(Vhost.named("v")));
  }

  @AfterEach
  void stop() {
    cluster.close();
  }

  private Node node(int id) {
    return cluster.nodes.get(id);
  }

  private CompletableFuture<Boolean> submit(int id, Change change) {
    CompletableFuture<Boolean> result = node(id).catalog.submit(change);
    cluster.settle();
    return result;
  }

  private void confirm(Change change) {
    assertTrue(submit(2, change).getNow(false));
  }

  private Change exclusive(String name, int id) {
    ShardId shard = ShardId.local(id, node(id).self.incarnation(), 0);
    return new Change.Create(
        new Queue(
            "v",
            name,
            0,
            QueueType.CLASSIC,
            false,
            false,
            node(id).self.name(),
            FieldTable.EMPTY,
            shard));
  }

  private void declareAndBind() {
    confirm(exclusive("q", 2));
    confirm(new Change.Create(BINDING));
  }

  private void churn() {
    for (int i = 0; i < 30; i++) {
      Parameter parameter = new Parameter("", "", "p" + i, "x".repeat(800));
      confirm(new Change.Put(parameter));
      confirm(new Change.Delete(parameter.key()));
    }
  }

  private Optional<RecordLog.Entry> logged(Definition.Key key) {
    return cluster.log.descendingMap().values().stream()
        .filter(entry -> Arrays.equals(entry.key(), KEYS.toBytes(key)))
        .findFirst();
  }

  private void failOver(int leader) {
    cluster.elect(leader);
    cluster.pass(2);
  }

  @Test
  void exclusiveQueuesAndTheirBindingsWriteNothing() {
    confirm(exclusive("first", 2));
    long end = cluster.endOffset;
    declareAndBind();
    assertEquals(BINDING, node(1).definitions.get(BINDING.key()));
    confirm(new Change.Delete(Queue.key("v", "q")));
    assertNull(node(1).definitions.get(BINDING.key()));
    assertEquals(end, cluster.endOffset);
  }

  @Test
  void restartedWriterRecallsThemFromAnyMember() {
    declareAndBind();
    node(2).paused = true;
    cluster.restart(0, FormatLevel.CURRENT);
    cluster.pass(15);
    assertEquals(BINDING, node(0).definitions.get(BINDING.key()));
    node(2).paused = false;
    cluster.pass(1);
    assertFalse(node(2).lostExclusives);
  }

  @ParameterizedTest
  @ValueSource(strings = {"queue", "binding", "nothing"})
  void ownerIsToldOfItsLossIfAllOthersHaveRestartedWhileItWasSilent(String lost) {
    confirm(exclusive("q", 2));
    failOver(0);
    confirm(
        lost.equals("binding")
            ? new Change.Create(BINDING)
            : exclusive("unlogged", lost.equals("queue") ? 2 : 1));
    node(2).paused = true;
    cluster.restart(0, FormatLevel.CURRENT);
    cluster.restart(1, FormatLevel.CURRENT);
    cluster.pass(12);
    assertTrue(node(0).joined);
    node(2).paused = false;
    cluster.pass(1);
    assertEquals(!lost.equals("nothing"), node(2).lostExclusives);
  }

  @Test
  void replacedWriterConfirmsNothingAfterTheRecall() {
    declareAndBind();
    cluster.elect(1);
    node(1).tick();
    cluster.settle();
    CompletableFuture<Boolean> late = submit(0, exclusive("late", 0));
    assertFalse(late.isDone());
    cluster.pass(2);
    assertTrue(late.isDone());
    assertNotNull(node(1).definitions.queue("v", "late"));
  }

  @Test
  void writerThatHasMissedATermDoesNotAnswerForIt() {
    node(0).paused = true;
    cluster.elect(1);
    cluster.pass(5);
    confirm(new Change.Delete(Vhost.named("v").key()));
    cluster.elect(0);
    node(0).paused = false;
    node(2).tick();
    CompletableFuture<Boolean> created =
        node(2).catalog.submit(new Change.Create(Vhost.named("v")));
    cluster.settle();
    cluster.pass(2);
    assertTrue(created.getNow(false));
  }

  @Test
  void newWriterWaitsForTheRunningMembersButNotForLong() {
    node(1).paused = true;
    failOver(0);
    CompletableFuture<Boolean> declared = submit(2, exclusive("q", 2));
    assertFalse(declared.isDone());
    cluster.pass(2);
    assertTrue(declared.isDone());
    assertTrue(logged(Queue.key("v", "q")).isPresent());
  }

  @Test
  void declarationOfAnEarlierRunIsRefused() {
    Change late = exclusive("q", 1);
    cluster.restart(1, FormatLevel.CURRENT);
    cluster.pass(1);
    assertTrue(submit(2, late).isCompletedExceptionally());
  }

  @Test
  void olderMemberFindsEverythingInTheLogWhichShrinksAfterItsUpgrade() {
    declareAndBind();
    cluster.restart(1, FormatLevel.TAGGED);
    cluster.pass(2);
    confirm(exclusive("later", 2));
    churn();
    assertTrue(logged(BINDING.key()).isPresent());
    assertTrue(logged(Queue.key("v", "later")).isPresent());
    assertEquals(0, cluster.startOffset);

    cluster.restart(1, FormatLevel.CURRENT);
    cluster.pass(2);
    assertTrue(cluster.logBytes() < 10_000);
  }

  @Test
  void startDoesNotWaitForAPeriodThatHasLongBeenEmpty() {
    declareAndBind();
    confirm(new Change.Delete(Queue.key("v", "q")));
    cluster.pass(61);
    node(2).paused = true;
    cluster.restart(0, FormatLevel.CURRENT);
    cluster.restart(1, FormatLevel.CURRENT);
    cluster.pass(2);
    assertTrue(node(0).joined);
  }

  @Test
  void endOfAPeriodWritesLittleHoweverManyQueuesThereAre() {
    cluster.diskFree = 0;
    declareAndBind();
    for (int i = 0; i < 100; i++) {
      confirm(exclusive("q" + i, 2));
    }
    long before = cluster.logBytes();
    failOver(1);
    assertTrue(cluster.logBytes() - before < 2 * CatalogCluster.SLACK_BYTES);
    assertEquals(101, node(1).definitions.queueCount("v"));
    assertEquals(BINDING, node(1).definitions.get(BINDING.key()));
  }

  @Test
  void restoredSegmentsBeforeTheSnapshotAreIgnored() {
    Map<Long, RecordLog.Entry> backup = Map.copyOf(cluster.log);
    confirm(new Change.Delete(Vhost.named("v").key()));
    churn();
    cluster.log.putAll(backup);
    cluster.startOffset = 0;
    failOver(1);
    assertNull(node(2).definitions.vhost("v"));
    assertFalse(node(2).definitions.areLoginsLocked());
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void missingChangeLocksLoginsUntilTheOperatorHasLooked(boolean deletion) {
    cluster.diskFree = 0;
    User user = new User("u", "old", "", List.of());
    confirm(new Change.Put(user));
    confirm(
        deletion
            ? new Change.Delete(user.key())
            : new Change.Put(new User("u", "new", "", List.of())));
    churn();
    cluster.log.remove(logged(user.key()).orElseThrow().offset());
    failOver(1);
    assertTrue(node(2).definitions.areLoginsLocked());
    confirm(new Change.Delete(LostRecords.LOCK.key()));
    failOver(2);
    assertFalse(node(2).definitions.areLoginsLocked());
  }

  @Test
  void olderWriterNeedNotKeepTheChecksum() {
    churn();
    cluster.elect(1);
    Vhost vhost = Vhost.named("later");
    long offset = cluster.endOffset++;
    cluster.log.put(
        offset, new RecordLog.Entry(offset, KEYS.toBytes(vhost.key()), VALUES.toBytes(vhost)));
    cluster.pass(2);
    assertEquals(vhost, node(2).definitions.vhost("later"));
    assertFalse(node(2).definitions.areLoginsLocked());
  }

  @Test
  void snapshotWaitsForRoom() {
    cluster.diskFree = 1000;
    churn();
    assertEquals(0, cluster.startOffset);
    cluster.diskFree = 100_000;
    cluster.pass(1);
    assertTrue(cluster.logBytes() < 10_000);
  }

  @Test
  void snapshotKeepsWhatANewerReleaseHasStored() {
    Vhost vhost = Vhost.named("v").withProtection(true);
    byte[] unknownTag = VALUES.toBytes(vhost);
    unknownTag[VALUES.toBytes(Vhost.named("v")).length + Integer.BYTES] = 1;
    Map<Definition.Key, byte[]> stored =
        Map.of(vhost.key(), unknownTag, new Definition.Key("new", List.of()), new byte[1]);
    cluster.elect(1);
    stored.forEach((key, value) -> {
      long offset = cluster.endOffset++;
      cluster.log.put(offset, new RecordLog.Entry(offset, KEYS.toBytes(key), value));
    });
    cluster.pass(2);
    churn();
    assertTrue(cluster.startOffset > 0);
    assertEquals(Vhost.named("v"), node(2).definitions.vhost("v"));
    stored.forEach((key, value) -> assertArrayEquals(value, logged(key).orElseThrow().value()));
  }

  @ParameterizedTest
  @ValueSource(strings = {"unreadable", "destroyed", "incomplete", "missing"})
  void streamThatASnapshotLacksIsNotDeleted(String damage) {
    Queue stream =
        new Queue("v", "s", 0, QueueType.STREAM, true, false, "", FieldTable.EMPTY, ShardId.NONE);
    confirm(new Change.Create(stream));
    long id = requireNonNull(node(2).definitions.queue("v", "s")).id();
    confirm(new Change.Create(new TopicLink(id, "s", "id", true, "", "", List.of(), false)));
    churn();
    RecordLog.Entry copy = logged(stream.key()).orElseThrow();
    assertTrue(copy.offset() > id);
    byte[] key =
        damage.equals("destroyed") ? ("lost " + copy.offset()).getBytes(UTF_8) : copy.key();
    cluster.log.put(copy.offset(), new RecordLog.Entry(copy.offset(), key, new byte[1]));
    if (damage.equals("missing")) {
      cluster.log.remove(copy.offset());
    } else if (damage.equals("incomplete")) {
      cluster.log.remove(copy.offset());
      cluster.log.remove(logged(CatalogMark.SNAPSHOT.key()).orElseThrow().offset());
    }
    Set<Integer> sizes = new HashSet<>();
    for (int leader : List.of(1, 2)) {
      failOver(leader);
      Definitions definitions = node(2).definitions;
      assertNull(definitions.queue(id));
      assertFalse(definitions.isDeleted(id));
      assertEquals(!damage.equals("unreadable"), definitions.areLoginsLocked());
      churn();
      sizes.add(definitions.all().size());
    }
    assertEquals(1, sizes.size(), "the notes of loss add up");
  }
}
