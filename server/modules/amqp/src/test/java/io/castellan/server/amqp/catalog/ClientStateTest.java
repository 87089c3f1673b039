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
  void damageToABulkyValueLosesOnlyThatValue() {
    confirm(connect(0, 0, 500));
    confirm(retain(0, 1));
    confirm(retain(1, 1));
    confirm(retain(1, 5000));
    cluster.log.replaceAll(
        (offset, entry) ->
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
      var unused = submit(1, connect(second, 0, 0));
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
