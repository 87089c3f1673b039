package io.castellan.server.kafka.fetcher;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.Fetch;
import io.castellan.server.kafka.TopicPartition;
import java.util.List;
import org.junit.jupiter.api.Test;

class SentSessionTest {
  private static final Uuid ID = new Uuid(1, 2);

  private final SentSession session = new SentSession();
  private List<TopicPartition> asked = List.of();

  @Test
  void incrementalRequestListsOnlyChangedPartitions() {
    SentSession.Part first = next(List.of(wanted("a", 0, 10), wanted("b", 0, 5)), true);
    assertEquals("0/0 a@10 b@5 gone:[]", text(first));
    assertTrue(session.onAnswer(ErrorCode.NONE, 77));

    assertEquals(
        "77/1 a@12 gone:[]", text(next(List.of(wanted("a", 0, 12), wanted("b", 0, 5)), true)));
    assertTrue(session.onAnswer(ErrorCode.NONE, 77));
    assertEquals("77/2 gone:[b]", text(next(List.of(wanted("a", 0, 12)), true)));
    assertTrue(session.onAnswer(ErrorCode.NONE, 77));
    assertEquals(
        "77/3 b@5 gone:[]", text(next(List.of(wanted("a", 0, 12), wanted("b", 0, 5)), true)));
  }

  @Test
  void sendsFullFetchAfterSessionIsLost() {
    next(List.of(wanted("a", 0, 10)), true);
    assertTrue(session.onAnswer(ErrorCode.NONE, 0));
    assertEquals("0/0 a@10 gone:[]", text(next(List.of(wanted("a", 0, 10)), true)));
    assertTrue(session.onAnswer(ErrorCode.NONE, 5));
    assertEquals("5/1 gone:[]", text(next(List.of(wanted("a", 0, 10)), true)));
    assertFalse(session.onAnswer(ErrorCode.FETCH_SESSION_ID_NOT_FOUND, 0));
    assertEquals("0/0 a@10 gone:[]", text(next(List.of(wanted("a", 0, 10)), true)));
    assertTrue(session.onAnswer(ErrorCode.NONE, 6));
    next(List.of(wanted("a", 0, 11)), true);
    session.onFailure();
    assertEquals("6/0 a@11 gone:[]", text(next(List.of(wanted("a", 0, 11)), true)));
  }

  @Test
  void doesNotForgetRecreatedTopicWhenFetchingByName() {
    next(List.of(wanted("a", 0, 1)), false);
    assertTrue(session.onAnswer(ErrorCode.NONE, 5));
    SentSession.Wanted another =
        new SentSession.Wanted(new TopicPartition("a", 0), new Uuid(3, 4), partition(0, 0));
    assertEquals("5/1 a@0 gone:[]", text(next(List.of(another), false)));
  }

  @Test
  void usesTopicNamesWhenAnyTopicHasNoId() {
    assertTrue(next(List.of(wanted("a", 0, 1)), true).byId());
    assertTrue(session.onAnswer(ErrorCode.NONE, 5));
    SentSession.Wanted old =
        new SentSession.Wanted(new TopicPartition("old", 0), Uuid.ZERO, partition(0, 1));
    SentSession.Part mixed = next(List.of(wanted("a", 0, 1), old), true);
    assertFalse(mixed.byId());
    assertEquals("5/0 a@1 old@1 gone:[]", text(mixed));
  }

  /** Builds the next request after setting the session to exactly these partitions. */
  private SentSession.Part next(List<SentSession.Wanted> all, boolean byIdKnown) {
    for (TopicPartition before : asked) {
      if (all.stream().noneMatch(one -> one.topicPartition().equals(before))) {
        session.leave(before);
      }
    }
    asked = all.stream().map(SentSession.Wanted::topicPartition).toList();
    all.forEach(session::want);
    return session.next(byIdKnown);
  }

  private static SentSession.Wanted wanted(String topic, int partition, long offset) {
    return new SentSession.Wanted(
        new TopicPartition(topic, partition),
        new Uuid(ID.mostSignificantBits(), topic.hashCode()),
        partition(partition, offset));
  }

  private static Fetch.Request.Partition partition(int partition, long offset) {
    return new Fetch.Request.Partition(partition, 1, offset, 1, 0, 1 << 20, Uuid.ZERO, 0);
  }

  private static String text(SentSession.Part part) {
    StringBuilder text = new StringBuilder(part.sessionId() + "/" + part.sessionEpoch());
    for (Fetch.Request.Topic topic : part.topics()) {
      for (Fetch.Request.Partition one : topic.partitions()) {
        text.append(' ').append(name(topic.topic(), topic.topicId()));
        text.append('@').append(one.fetchOffset());
      }
    }
    List<String> gone =
        part.forgotten().stream().map(topic -> name(topic.topic(), topic.topicId())).toList();
    return text + " gone:" + gone;
  }

  private static String name(String topic, Uuid id) {
    return topic.isEmpty() ? String.valueOf((char) id.leastSignificantBits()) : topic;
  }
}
