package io.castellan.server.kafka.replication.fetcher;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertIterableEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.Fetch;
import io.castellan.server.kafka.common.TopicPartition;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class FollowerFetchSessionTest {
  private static final Uuid ID = new Uuid(1, 2);

  private final FollowerFetchSession session = new FollowerFetchSession();
  private List<TopicPartition> previousPartitions = List.of();

  @Test
  void incrementalRequestListsOnlyChangedPartitions() {
    FollowerFetchSession.RequestData first =
        next(List.of(entry("a", 0, 10), entry("b", 0, 5)), true);
    assertEquals("0/0 a@10 b@5 gone:[]", describe(first));
    assertTrue(session.handleResponse(ErrorCode.NONE, 77));

    assertEquals(
        "77/1 a@12 gone:[]", describe(next(List.of(entry("a", 0, 12), entry("b", 0, 5)), true)));
    assertTrue(session.handleResponse(ErrorCode.NONE, 77));
    assertEquals("77/2 gone:[b]", describe(next(List.of(entry("a", 0, 12)), true)));
    assertTrue(session.handleResponse(ErrorCode.NONE, 77));
    assertEquals(
        "77/3 b@5 gone:[]", describe(next(List.of(entry("a", 0, 12), entry("b", 0, 5)), true)));
  }

  @Test
  void sendsFullFetchAfterSessionIsLost() {
    next(List.of(entry("a", 0, 10)), true);
    assertTrue(session.handleResponse(ErrorCode.NONE, 0));
    assertEquals("0/0 a@10 gone:[]", describe(next(List.of(entry("a", 0, 10)), true)));
    assertTrue(session.handleResponse(ErrorCode.NONE, 5));
    assertEquals("5/1 gone:[]", describe(next(List.of(entry("a", 0, 10)), true)));
    assertFalse(session.handleResponse(ErrorCode.FETCH_SESSION_ID_NOT_FOUND, 0));
    assertEquals("0/0 a@10 gone:[]", describe(next(List.of(entry("a", 0, 10)), true)));
    assertTrue(session.handleResponse(ErrorCode.NONE, 6));
    next(List.of(entry("a", 0, 11)), true);
    session.onFailure();
    assertEquals("6/0 a@11 gone:[]", describe(next(List.of(entry("a", 0, 11)), true)));
  }

  @Test
  void recreatedTopicStaysInFetchSessionThatUsesTopicNames() {
    next(List.of(entry("a", 0, 1)), false);
    assertTrue(session.handleResponse(ErrorCode.NONE, 5));
    FollowerFetchSession.Entry recreated =
        new FollowerFetchSession.Entry(new TopicPartition("a", 0), new Uuid(3, 4), partition(0, 0));
    assertEquals("5/1 a@0 gone:[]", describe(next(List.of(recreated), false)));
  }

  @Test
  void usesTopicNamesWhenAnyTopicHasNoId() {
    assertTrue(next(List.of(entry("a", 0, 1)), true).usesTopicIds());
    assertTrue(session.handleResponse(ErrorCode.NONE, 5));
    FollowerFetchSession.Entry old =
        new FollowerFetchSession.Entry(new TopicPartition("old", 0), Uuid.ZERO, partition(0, 1));
    FollowerFetchSession.RequestData mixed = next(List.of(entry("a", 0, 1), old), true);
    assertFalse(mixed.usesTopicIds());
    assertEquals("5/0 a@1 old@1 gone:[]", describe(mixed));
  }

  /**
   * Invariant: a leader that applies each request has exactly the follower's partitions, and is
   * sent none that it has already.
   */
  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3, 4})
  void leaderHasTheFollowersPartitionsAfterEveryRequest(long seed) {
    Random random = new Random(seed);
    Map<TopicPartition, FollowerFetchSession.Entry> wanted = new LinkedHashMap<>();
    Map<String, Fetch.Request.Partition> leader = new LinkedHashMap<>();
    for (int round = 0; round < 1000; round++) {
      for (int changes = random.nextInt(5); changes > 0; changes--) {
        int topic = random.nextInt(5);
        TopicPartition partition = new TopicPartition("t" + topic, 0);
        wanted.remove(partition);
        if (random.nextBoolean()) {
          session.remove(partition);
        } else {
          Uuid id = random.nextInt(20) == 0 ? Uuid.ZERO : new Uuid(1 + random.nextInt(2), topic);
          var entry =
              new FollowerFetchSession.Entry(partition, id, partition(0, random.nextInt(2)));
          wanted.put(partition, entry);
          session.put(entry);
        }
        assertEquals(wanted.isEmpty(), session.isEmpty());
      }

      FollowerFetchSession.RequestData request = session.next(true);
      apply(request, leader);

      boolean byId = wanted.values().stream().noneMatch(entry -> entry.topicId().isZero());
      assertEquals(byId, request.usesTopicIds());
      Map<String, Fetch.Request.Partition> expected = new LinkedHashMap<>();
      wanted.forEach((partition, entry) ->
          expected.put(
              byId ? entry.topicId().toString() : partition.topic() + Uuid.ZERO,
              entry.partition()));
      assertEquals(expected, leader, "round " + round);
      if (request.sessionEpoch() == 0) {
        assertIterableEquals(expected.keySet(), leader.keySet(), "the last updated comes last");
      }
      if (random.nextInt(5) > 0) {
        session.handleResponse(ErrorCode.NONE, 7);
      } else {
        leader.clear();
        switch (random.nextInt(3)) {
          case 0 -> session.onFailure();
          case 1 -> session.handleResponse(ErrorCode.NONE, 0);
          default -> session.handleResponse(ErrorCode.FETCH_SESSION_ID_NOT_FOUND, 0);
        }
      }
    }
  }

  /** Applies a request to a leader's session of topics with one partition, in Apache's order. */
  private static void apply(
      FollowerFetchSession.RequestData request, Map<String, Fetch.Request.Partition> leader) {
    if (request.sessionEpoch() == 0) {
      leader.clear();
    }
    for (Fetch.Request.Topic topic : request.topics()) {
      for (Fetch.Request.Partition sent : topic.partitions()) {
        Fetch.Request.Partition known = leader.put(topic.topic() + topic.topicId(), sent);
        // By name, a recreated topic can look unchanged.
        assertFalse(request.usesTopicIds() && sent.equals(known));
      }
    }
    request
        .forgotten()
        .forEach(gone -> assertNotNull(leader.remove(gone.topic() + gone.topicId())));
  }

  /**
   * Updates the fetch session to contain exactly these partitions, and builds its next Fetch
   * request.
   */
  private FollowerFetchSession.RequestData next(
      List<FollowerFetchSession.Entry> all, boolean topicIdsSupported) {
    for (TopicPartition before : previousPartitions) {
      if (all.stream().noneMatch(entry -> entry.topicPartition().equals(before))) {
        session.remove(before);
      }
    }
    previousPartitions = all.stream().map(FollowerFetchSession.Entry::topicPartition).toList();
    all.forEach(session::put);
    return session.next(topicIdsSupported);
  }

  private static FollowerFetchSession.Entry entry(String topic, int partition, long offset) {
    return new FollowerFetchSession.Entry(
        new TopicPartition(topic, partition),
        new Uuid(ID.mostSignificantBits(), topic.hashCode()),
        partition(partition, offset));
  }

  private static Fetch.Request.Partition partition(int partition, long offset) {
    return new Fetch.Request.Partition(partition, 1, offset, 1, 0, 1 << 20, Uuid.ZERO, 0);
  }

  private static String describe(FollowerFetchSession.RequestData request) {
    StringBuilder text = new StringBuilder(request.sessionId() + "/" + request.sessionEpoch());
    for (Fetch.Request.Topic topic : request.topics()) {
      for (Fetch.Request.Partition entry : topic.partitions()) {
        text.append(' ').append(name(topic.topic(), topic.topicId()));
        text.append('@').append(entry.fetchOffset());
      }
    }
    List<String> forgotten =
        request.forgotten().stream().map(topic -> name(topic.topic(), topic.topicId())).toList();
    return text + " gone:" + forgotten;
  }

  private static String name(String topic, Uuid id) {
    return topic.isEmpty() ? String.valueOf((char) id.leastSignificantBits()) : topic;
  }
}
