package io.castellan.server.schemas.registry.store;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.castellan.kafka.protocol.record.RecordHeader;
import io.castellan.server.config.SchemaRegistryConfig.Policy;
import io.castellan.server.heap.StateBudget;
import io.castellan.server.json.JsonMappers;
import io.castellan.server.lane.ManualClock;
import io.castellan.server.schemas.registry.core.Deletions;
import io.castellan.server.schemas.registry.core.Modes;
import io.castellan.server.schemas.registry.core.Proposal;
import io.castellan.server.schemas.registry.core.RegistryChange;
import io.castellan.server.schemas.registry.core.RegistryException;
import io.castellan.server.schemas.registry.core.RegistryJson;
import io.castellan.server.schemas.registry.core.RegistryState;
import io.castellan.testing.Seeds;
import io.netty.buffer.ByteBuf;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

class SchemaStoreTest {
  private final FakeLeader leader = new FakeLeader();
  private final ManualClock clock = new ManualClock();
  private final StateBudget budget = new StateBudget(100_000);
  private final SchemaStore first =
      new SchemaStore("_schemas", "group", Policy.DEFAULT, leader.local(), budget, clock);
  private final SchemaStore second =
      new SchemaStore("_schemas", "group", Policy.DEFAULT, leader.local(), budget, clock);

  private <T> T run(SchemaStore store, Function<RegistryState, RegistryChange<T>> decide) {
    return store.run(decide, clock.monotonicMs());
  }

  private int register(SchemaStore store, String name) {
    ObjectNode request =
        JsonMappers.object()
            .put("schema", "{\"type\":\"fixed\",\"size\":1,\"name\":\"" + name + "\"}");
    return run(store, state -> new Proposal(state, "s" + name.length(), request, false).register())
        .id();
  }

  private static void assertRefused(String reason, Executable request) {
    String message = assertThrows(RegistryException.class, request).toString();
    assertTrue(message.contains(reason), message);
  }

  @Test
  void writerThatWasOvertakenDecidesAgain() {
    checkOvertakenWriter();
  }

  private void checkOvertakenWriter() {
    assertEquals(1, register(first, "A"));
    leader.beforeAppend = () -> assertEquals(2, register(second, "BB"));

    assertEquals(3, register(first, "CCC"));
  }

  @Test
  void deletionWhoseResponseIsLostSucceedsOnce() {
    register(first, "A");
    int before = leader.batches.size();
    leader.losesResponse = true;

    assertEquals(List.of(1), run(first, state -> new Deletions(state).subject("s1", false)));
    assertEquals(before + 1, leader.batches.size());
  }

  @Test
  void truncatedLogIsLoadedAgainEvenIfItHasRegrown() {
    register(first, "A");
    assertEquals(2, register(first, "BB"));
    leader.electUncleanly();
    run(second, state -> new Modes(state).update("", "READWRITE", false));

    assertEquals(List.of(), run(first, state -> RegistryChange.none(state.versions("s2"))));
    assertEquals(3, register(first, "CCC"));
  }

  @Test
  void lostIdsAreNotUsedAgainAfterARestartNorByAnotherNode(@TempDir Path directory) {
    leader.directories = List.of(directory);
    register(first, "A");
    register(first, "BB");
    leader.batches.clear();
    new SchemaStore("_schemas", "group", Policy.DEFAULT, leader.local(), budget, clock).refresh();

    leader.directories = List.of();
    assertEquals(3, register(second, "CCC"));
  }

  @Test
  void logThatIsShortenedWithinAnEpochIsLoadedAgain() {
    register(first, "A");
    register(first, "BB");
    leader.batches.remove(leader.batches.size() - 1);
    assertEquals(List.of(), run(first, state -> RegistryChange.none(state.versions("s2"))));
    assertEquals(3, register(first, "CCC"));
  }

  @Test
  void firstWritesOutwaitASlowCreationOfTheTopic() {
    leader.exists = false;
    leader.onCreate = () -> clock.advanceMs(20_000);
    long arrivalMs = clock.monotonicMs();
    assertEquals(1, register(first, "A"));
    assertEquals(
        "READONLY", first.run(state -> new Modes(state).update("", "READONLY", false), arrivalMs));
  }

  @Test
  void refreshAddsTheRecordThatAContextLacks() {
    ObjectNode request = JsonMappers.object().put("schema", "\"int\"");
    run(
        first,
        state ->
            new RegistryChange<>(
                new Proposal(state, ":.c:s", request, false).register().records().subList(1, 2),
                true,
                true));
    int before = leader.batches.size();
    second.refresh();
    first.refresh();
    second.refresh();
    assertEquals(before + 1, leader.batches.size());
    assertTrue(leader.batches.get(before).toString(UTF_8).contains("CONTEXT"));
  }

  @Test
  void mistypedTopicIsNotCreated(@TempDir Path directory) {
    leader.directories = List.of(directory);
    register(first, "A");
    SchemaStore mistyped =
        new SchemaStore("_shemas", "group", Policy.DEFAULT, leader.local(), budget, clock);
    assertRefused("schemas are in _schemas", () -> register(mistyped, "BB"));
  }

  @Test
  void writesResumeOnceAnotherRegistryHasBeenQuiet() {
    register(first, "A");
    leader.beforeAppend = leader::appendForeign;

    assertRefused("another registry", () -> register(first, "BB"));
    assertEquals(1, register(first, "A"));
    clock.advanceMs(30_000);
    assertEquals(2, register(first, "BB"));
  }

  @Test
  void writerThatWasOvertakenOnApacheKafkaDecidesAgain() {
    leader.isApache = true;
    checkOvertakenWriter();
  }

  @Test
  void writeThatAnotherRegistryOvertookOnApacheKafkaIsNotAcknowledged() {
    leader.isApache = true;
    register(first, "A");
    leader.beforeAppend = leader::appendForeign;

    assertRefused("at the same time", () -> register(first, "BB"));
    assertRefused("in the last 30 seconds", () -> register(first, "CCC"));
  }

  private SchemaStore standalone() {
    return new SchemaStore("_schemas", "group", Policy.DEFAULT, leader.remote(), budget, clock);
  }

  @Test
  void mirrorOfAStandaloneRegistryCanBeWrittenAtOnce() {
    first.refresh();
    leader.appendWithoutProducer(RegistryChange.SEQUENCE, List.of());
    assertEquals(1, register(first, "A"));
  }

  @Test
  void onlyAStandaloneRegistryStandsBackForAnOlderRelease() {
    SchemaStore standalone = standalone();
    register(standalone, "A");
    first.refresh();
    leader.appendWithoutProducer(
        RegistryChange.NOOP,
        List.of(new RecordHeader(SchemasTopic.WRITER_HEADER, SchemasTopic.START)));

    assertEquals(2, register(first, "BB"));
    assertRefused("in the last 30 seconds", () -> register(standalone, "CCC"));
  }

  @Test
  void sequenceBeginsAgainIfOnlyTheLeaderRemembersIt() {
    for (int round = 0; round < 3; round++) {
      SchemaStore restarted = standalone();
      run(
          restarted,
          state -> {
            clock.advanceMs(1_000);
            return new RegistryChange<>(List.of(RegistryChange.NOOP), false, true);
          });
      assertEquals(1, register(restarted, "A"));
      leader.batches.clear();
    }
  }

  @Test
  void sequenceRecordIsAPlainNoopThatOthersDoNotCompactAway() {
    byte[] key = RegistryChange.SEQUENCE.key();
    assertEquals(RegistryJson.parse(RegistryChange.NOOP.key()), RegistryJson.parse(key));
    assertFalse(Arrays.equals(RegistryChange.NOOP.key(), key));

    register(standalone(), "A");
    String batch = leader.batches.get(leader.batches.size() - 1).toString(UTF_8);
    assertTrue(batch.contains("{\"name\":\"castellan.write.sequence\",\"version\":1}"), batch);
    first.refresh();
    assertEquals(0, first.skippedRecords());
  }

  /**
   * No id or version is given twice or lost, and a reader that applies every record, as Confluent's
   * does, finds exactly the acknowledged ones.
   */
  @Test
  void randomHistoriesLeaveOnlyAcknowledgedSchemasInTheLog() {
    for (int seed = 0; seed < Seeds.count(100); seed++) {
      History history = new History(new Random(seed));
      assertDoesNotThrow(history::play, "seed " + seed);
      assertEquals(history.acknowledged, history.stored(), "seed " + seed);
    }
  }

  /** Writers that overtake each other, on a leader that is now Apache's and now Castellan's. */
  private final class History {
    final Random random;
    final FakeLeader broker = new FakeLeader();
    final List<SchemaStore> idle = new ArrayList<>();
    final Map<Integer, String> acknowledged = new TreeMap<>();
    int names;

    History(Random random) {
      this.random = random;
    }

    void play() {
      broker.refusesUnknownProducers = random.nextBoolean();
      for (int step = 0; step < 20; step++) {
        switch (random.nextInt(8)) {
          case 0 -> broker.isApache = !broker.isApache;
          case 1 -> broker.compact();
          case 2 -> broker.forgetProducers();
          case 3 -> idle.clear();
          default -> write(0);
        }
      }
    }

    void write(int depth) {
      SchemaStore store =
          idle.size() > 1
              ? idle.remove(random.nextInt(idle.size()))
              : new SchemaStore(
                  "_schemas",
                  "group",
                  new Policy("NONE", false, true, true),
                  random.nextBoolean() ? broker.local() : broker.remote(),
                  new StateBudget(1 << 20),
                  clock);
      // Up to seven, because a leader remembers the last five batches.
      int rivals = depth > 1 ? 0 : random.nextInt(10) == 0 ? 7 : random.nextInt(2);
      broker.beforeAppend = () -> IntStream.range(0, rivals).forEach(i -> write(depth + 1));
      broker.losesResponse = random.nextInt(8) == 0;
      broker.delaysRequest = random.nextInt(8) == 0;
      String text = "{\"type\":\"fixed\",\"name\":\"N" + names++ + "\",\"size\":1}";
      String subject = random.nextBoolean() ? "s" : ":.c" + random.nextInt(9) + ":s";
      var version =
          run(
              store,
              state ->
                  new Proposal(state, subject, JsonMappers.object().put("schema", text), false)
                      .register());
      assertNull(acknowledged.put(version.id(), subject + version.number() + text));
      if (random.nextBoolean()) {
        broker.deliverDelayed();
      }
      idle.add(store);
    }

    Map<Integer, String> stored() {
      Map<Integer, String> stored = new TreeMap<>();
      Set<String> versions = new HashSet<>();
      for (ByteBuf batch : broker.batches) {
        for (RegistryChange.Entry record : FakeLeader.records(batch)) {
          String type = RegistryJson.parse(record.key()).path("keytype").asText();
          assertTrue(type.matches("SCHEMA|CONTEXT|NOOP"), type);
          if (type.equals("SCHEMA")) {
            ObjectNode value = RegistryJson.parse(Objects.requireNonNull(record.value()));
            String version = value.path("subject").asText() + value.path("version").asInt();
            assertTrue(versions.add(version), version);
            assertNull(
                stored.put(value.path("id").asInt(), version + value.path("schema").asText()));
          }
        }
      }
      return stored;
    }
  }

  @Test
  void fullBudgetRefusesSchemasButNotDeletions() {
    register(first, "A".repeat(60_000));

    assertRefused("no room", () -> register(first, "B".repeat(50_000)));
    run(first, state -> new Deletions(state).subject("s60000", false));
    run(first, state -> new Deletions(state).subject("s60000", true));
    assertEquals(2, register(first, "B".repeat(50_000)));
  }
}
