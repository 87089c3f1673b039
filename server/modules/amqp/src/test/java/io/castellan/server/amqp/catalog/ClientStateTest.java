package io.castellan.server.amqp.catalog;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.amqp.protocol.AmqpException;
import io.castellan.amqp.protocol.FieldTable;
import io.castellan.amqp.protocol.ReplyCode;
import io.castellan.server.amqp.catalog.CatalogCluster.Node;
import io.castellan.server.amqp.definition.Change;
import io.castellan.server.amqp.definition.Definition.ClientState;
import io.castellan.server.amqp.definition.Definition.Vhost;
import io.castellan.server.amqp.definition.Definitions;
import io.castellan.server.amqp.wire.FormatLevel;
import io.castellan.server.heap.StateKind;
import io.castellan.server.logs.RecordLog;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The limits and the replication of client state. Node 0 leads first. */
class ClientStateTest {
  private static final int CAP = 1 << 20;

  private CatalogCluster cluster = new CatalogCluster(new Random(0), 6L * CAP);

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

  private Map<String, ClientState> retainedOn(int id) {
    return node(id).definitions.table("v", "retained");
  }

  private CompletableFuture<Boolean> submit(int id, Change change) {
    return node(id).catalog.submit(change);
  }

  private void confirm(Change change) {
    CompletableFuture<Boolean> result = submit(1, change);
    cluster.settle();
    assertTrue(result.getNow(false));
  }

  private void assertRefused(ReplyCode code, String text, Change change) {
    CompletableFuture<Boolean> result = submit(1, change);
    cluster.settle();
    Throwable cause =
        assertThrows(CompletionException.class, () -> result.getNow(false)).getCause();
    assertTrue(
        cause instanceof AmqpException e && e.code() == code && e.detail().contains(text),
        String.valueOf(cause));
  }

  private static Change retain(int topic, int bytes) {
    ClientState state = new ClientState("v", "retained", "t" + topic, 0, new byte[bytes]);
    return new Change.Fenced(state.key(), 0, List.of(), List.of(state));
  }

  private static Change connect(int client, long token, int bytes) {
    ClientState state = new ClientState("v", "session", "c" + client, token + 1, new byte[bytes]);
    return new Change.Fenced(state.key(), token, List.of(), List.of(state));
  }

  @Test
  void floodThroughAllNodesStopsAtTheCapAndLeavesTheWayOutOpen() {
    assertRefused(ReplyCode.RESOURCE_ERROR, "at most 262144 bytes", retain(0, CAP / 2));
    confirm(retain(0, 5000));
    IntStream.range(1, 600).forEach(i -> submit(i % 3, retain(i, 5000)));
    cluster.settle();
    assertEquals(CAP - 3060, (double) node(2).budget.budget().used(StateKind.CLIENT_STATE), 3060);
    assertRefused(ReplyCode.RESOURCE_ERROR, "retained: it has reached", retain(600, 5000));

    confirm(connect(0, 0, 0));
    IntStream.range(1, 1100).forEach(i -> submit(i % 3, connect(i, 0, 0)));
    cluster.settle();
    assertRefused(ReplyCode.RESOURCE_ERROR, "session: it has reached", connect(1100, 0, 0));
    cluster.nodes.forEach(node -> node.budget.open(StateKind.MESSAGES).add(6L * CAP));
    confirm(connect(0, 1, 1200));
    assertRefused(ReplyCode.RESOURCE_LOCKED, "taken over", connect(0, 1, 0));
    confirm(retain(0, 4000));
    confirm(new Change.Delete(Vhost.named("v").key()));
    assertEquals(0, node(2).budget.budget().used(StateKind.CLIENT_STATE));
  }

  @Test
  void vhostThatFillsATableIsNamedBeforehandAndLeavesRoomForTheOthers() {
    ClientStateLimits limits = node(2).catalog.limits();
    assertEquals(15, fill("v", 15));
    assertEquals(List.of(), limits.warnings(node(2).definitions));
    assertEquals(17, fill("v", 17));
    assertTrue(
        limits
            .warnings(node(2).definitions)
            .get(0)
            .startsWith("The store mqtt-retained is 72% full, and vhost 'v' has"));
    assertEquals(23, fill("v", 30));

    confirm(new Change.Create(Vhost.named("w")));
    confirm(new Change.Create(Vhost.named("x")));
    assertEquals(2, fill("w", 30));
    assertEquals(1, fill("x", 30));
    confirm(retainIn("v", 0, 100_000));
    assertRefused(ReplyCode.RESOURCE_ERROR, "has reached", retainIn("v", 0, 102_000));
  }

  /** Tries to retain so many messages of about 100 kB, and returns how many the vhost then has. */
  private int fill(String vhost, int count) {
    IntStream.range(0, count).forEach(i -> submit(1, retainIn(vhost, i, 99_000)));
    cluster.settle();
    return node(2).definitions.table(vhost, ClientState.RETAINED).size();
  }

  private static Change retainIn(String vhost, int topic, int bytes) {
    ClientState state =
        new ClientState(vhost, ClientState.RETAINED, "t" + topic, 0, new byte[bytes]);
    return new Change.Fenced(state.key(), 0, List.of(), List.of(state));
  }

  @Test
  void responseWaitsForARunningNodeWhoseLinkHasBroken() {
    cluster.cutLinksOf(2);
    CompletableFuture<Boolean> arrived =
        submit(1, retain(0, 1)).thenApply(changed -> retainedOn(2).containsKey("t0"));
    cluster.pass(2);
    assertTrue(arrived.getNow(false));

    cluster.cutLinksOf(2);
    cluster.settle();
    node(2).paused = true;
    CompletableFuture<Boolean> without = submit(1, retain(1, 1));
    cluster.pass(4);
    assertTrue(without.getNow(false), "but not for longer than its timeout");
  }

  private static Change reading(int value, boolean deferrable) {
    ClientState state =
        new ClientState("v", ClientState.RETAINED, "t", 0, new byte[] {(byte) value});
    return new Change.Fenced(
        ClientState.key("v", "session", "none"), 0, List.of(), List.of(state), false, deferrable);
  }

  private void assertReading(int value) {
    for (Node node : cluster.nodes) {
      assertEquals(
          value,
          requireNonNull(node.definitions.table("v", ClientState.RETAINED).get("t")).value()[0]);
    }
  }

  private void crashAll() {
    cluster.nodes.forEach(node -> cluster.restart(node.self.brokerId(), FormatLevel.CURRENT));
    cluster.pass(10);
  }

  @Test
  void unacknowledgedValuesReachTheNodesAtOnceAndTheLogTogether() {
    confirm(reading(0, true));
    confirm(reading(1, true));
    long endOffset = cluster.endOffset;
    for (int value = 2; value <= 20; value++) {
      confirm(reading(value, true));
      assertReading(value);
    }
    assertEquals(endOffset, cluster.endOffset);

    cluster.pass(3);
    crashAll();
    assertReading(20);
  }

  @Test
  void deferredValueIsLoggedBeforeALaterChangeAndOvertakesNone() {
    confirm(reading(0, true));
    confirm(reading(1, true));
    confirm(connect(0, 0, 1));
    crashAll();
    assertReading(1);

    confirm(reading(2, true));
    confirm(reading(3, false));
    crashAll();
    assertReading(3);
  }

  @Test
  void deferredValueSurvivesItsWriter() {
    confirm(reading(0, true));
    confirm(reading(1, true));
    cluster.elect(2);
    cluster.restart(0, FormatLevel.CURRENT);
    cluster.pass(10);
    assertReading(1);
    crashAll();
    assertReading(1);
  }

  @Test
  void restoredStateYieldsToAChangeThatOvertakesIt() {
    ClientState old = new ClientState("v", "retained", "t0", 0, new byte[1]);
    submit(0, retain(0, 2));
    CompletableFuture<Boolean> restored =
        submit(1, new Change.Fenced(old.key(), 0, List.of(), List.of(old), true, false));
    cluster.settle();
    assertFalse(restored.getNow(true));
    assertEquals(2, requireNonNull(retainedOn(2).get("t0")).value().length);
  }

  @Test
  void damageToABulkyValueLosesOnlyThatValue() {
    confirm(connect(0, 0, 500));
    confirm(retain(0, 1));
    confirm(retain(1, 1));
    confirm(retain(1, 5000));
    cluster.log.replaceAll((offset, entry) ->
        entry.bulky() ? new RecordLog.Entry(offset, entry.key(), new byte[1]) : entry);
    cluster.elect(1);
    cluster.pass(2);
    assertEquals(Set.of("t0"), retainedOn(2).keySet());
    assertFalse(node(2).definitions.hasLostRecords());
    confirm(connect(0, 1, 0));
  }

  @Test
  void onlySessionsTakeTheLastOfTheBudget() {
    node(1).budget.open(StateKind.MESSAGES).add(5L * CAP);
    assertRefused(ReplyCode.RESOURCE_ERROR, "no room", retain(0, 200_000));
    confirm(connect(0, 0, 200_000));
    ClientState expiring = new ClientState("v", "retained", "t", 7, new byte[200_000]);
    assertRefused(
        ReplyCode.RESOURCE_ERROR,
        "no room",
        new Change.Fenced(ClientState.key("v", "session", "c0"), 1, List.of(), List.of(expiring)));
  }

  @Test
  void loginOvertakesLargeValuesButChangesUnderOneFenceKeepTheirOrder() {
    IntStream.range(0, 30).forEach(i -> submit(1, retain(0, 200_000 + i)));
    CompletableFuture<Boolean> last = submit(1, retain(0, 1));
    CompletableFuture<Boolean> overtook =
        submit(1, connect(0, 0, 0)).thenApply(changed -> !last.isDone());
    cluster.settle();
    assertTrue(overtook.getNow(false));
    assertEquals(1, requireNonNull(retainedOn(2).get("t0")).value().length);
  }

  @Test
  void slowNodeGetsEverythingOnceInPartsWhileChangesGoOn() {
    IntStream.range(0, 40).forEach(i -> confirm(retain(i, 20_000)));
    cluster.restart(2, FormatLevel.CURRENT);
    for (int second = 1; second <= 15; second++) {
      node(2).receiveLimit = second * 60_000L;
      var _ = submit(1, connect(second, 0, 0));
      cluster.pass(1);
      assertEquals(second >= 14 ? 40 : 0, retainedOn(2).size());
    }
    assertEquals(node(0).definitions.revision(), node(2).definitions.revision());
    assertTrue(cluster.largestFrame < 25_000);

    ClientState held = retainedOn(1).get("t0");
    cluster.elect(0);
    cluster.pass(2);
    assertSame(held, retainedOn(1).get("t0"));
  }

  @Test
  void rolledBackNodeFollowsWithoutTheStateAndGetsItAfterItsUpgrade() {
    confirm(retain(0, 1));
    cluster.restart(2, FormatLevel.TAGGED);
    cluster.pass(2);
    assertRefused(ReplyCode.NOT_IMPLEMENTED, "upgraded: node2", retain(1, 1));
    assertRefused(
        ReplyCode.NOT_IMPLEMENTED, "upgraded: node2", new Change.SetArguments(1, FieldTable.EMPTY));
    // It stands for a change that was accepted just before the node joined.
    confirm(new Change.Put(new ClientState("v", "retained", "late", 0, new byte[0])));
    assertEquals(node(0).definitions.version(), node(2).definitions.version());
    assertEquals(Map.of(), retainedOn(2));

    cluster.restart(2, FormatLevel.CURRENT);
    cluster.pass(2);
    confirm(retain(1, 1));
    assertEquals(Set.of("t0", "t1", "late"), retainedOn(2).keySet());
  }

  @Test
  void stateDoesNotOutliveAVhostThatAnOlderWriterHasDeletedAndCreatedAgain() {
    confirm(retain(0, 1));
    cluster.elect(1);
    byte[] key = CatalogLoader.KEYS.toBytes(Vhost.named("v").key());
    for (byte[] value : Arrays.asList(null, CatalogLoader.VALUES.toBytes(Vhost.named("v")))) {
      cluster.log.put(cluster.endOffset, new RecordLog.Entry(cluster.endOffset, key, value));
      cluster.endOffset++;
    }
    cluster.pass(2);
    confirm(retain(1, 1));
    cluster.elect(2);
    cluster.pass(2);
    assertEquals(Set.of("t1"), retainedOn(0).keySet());
  }

  @Test
  void fifteenThousandLoginsOutlastAFailoverAndHoldUpNoShard() {
    cluster.close();
    cluster = new CatalogCluster(new Random(0));
    createVhost();
    long topology = node(2).definitions.topologyRevision();
    cluster.restart(0, FormatLevel.CURRENT);
    List<CompletableFuture<Boolean>> logins =
        IntStream.range(0, 15_000).mapToObj(i -> submit(1, connect(i, 0, 50))).toList();
    cluster.pass(4);
    assertTrue(logins.stream().allMatch(login -> login.getNow(false)));
    assertEquals(15_000, node(0).definitions.table("v", "session").size());
    assertTrue(Definitions.version(node(2).definitions.topologyRevision() - topology) < 10);
  }
}
