package io.castellan.server.amqp.queue;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.amqp.protocol.FieldTable;
import io.castellan.amqp.protocol.FieldValue;
import io.castellan.server.amqp.definition.Definition.Queue;
import io.castellan.server.amqp.definition.Definitions;
import io.castellan.server.amqp.definition.QueueSettings;
import io.castellan.server.amqp.definition.QueueType;
import io.castellan.server.amqp.definition.ShardId;
import io.castellan.server.amqp.message.DeathReason;
import io.castellan.server.amqp.message.Message;
import io.castellan.server.amqp.queue.MessageIndex.Entry;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongPredicate;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Transcripts of a queue. A message is known by its location, which is its number here. */
class QueueStateTest implements QueueState.Owner, QueueSession {
  private final Backlog backlog = new Backlog();
  private final List<String> transcript = new ArrayList<>();
  private final Map<Long, Long> ids = new HashMap<>();
  private long downtimeMs;
  private QueueState queue = queue(QueueType.CLASSIC, Map.of());
  private long nowMs;
  private boolean routed = true;
  private int retryingQueues = 1;

  private QueueState queue(QueueType type, Map<String, FieldValue> arguments) {
    Queue definition =
        new Queue("/", "q", 1, type, true, false, "", FieldTable.of(arguments), ShardId.NONE);
    return new QueueState(
        definition, QueueSettings.of(new Definitions(), definition), backlog, this, 0, 0);
  }

  private void publishOne(long number, int priority, long ttlMs) {
    Entry entry =
        queue.newEntry(
            new Message("", "", List.of(), new byte[2], new byte[1], true, priority, ttlMs),
            number,
            nowMs);
    ids.put(number, entry.id());
    queue.enqueue(backlog.add(entry), false, nowMs);
    queue.advance(nowMs);
  }

  private void publish(long... numbers) {
    Arrays.stream(numbers).forEach(number -> publishOne(number, -1, Message.NO_TTL));
  }

  private void apply(Op.OnQueue op) {
    queue.apply(this, 0, op, nowMs);
    queue.advance(nowMs);
  }

  private void consume(long consumer, int prefetch, int priority) {
    apply(new Op.Consume(1, consumer, prefetch, priority, false, false));
  }

  private void settle(long number, Outcome outcome) {
    apply(new Op.Settle(1, requireNonNull(ids.get(number)), outcome));
  }

  private void expect(String... lines) {
    assertEquals(List.of(lines), transcript);
    transcript.clear();
  }

  @Test
  void consumersTakeTurnsWithinTheHighestPriorityThatHasRoom() {
    consume(1, 0, 0);
    consume(2, 1, 5);
    consume(3, 2, 5);
    publish(1, 2, 3, 4);
    expect("1 to 2", "2 to 3", "3 to 3", "4 to 1");
    settle(1, Outcome.ACK);
    publish(5);
    expect("5 to 2");
  }

  @Test
  void classicQueuePutsARequeuedMessageInItsPlaceAndAQuorumQueueAtTheFront() {
    for (QueueType type : List.of(QueueType.CLASSIC, QueueType.QUORUM)) {
      queue = queue(type, Map.of());
      consume(1, 2, 0);
      publish(1, 2, 3);
      apply(new Op.Cancel(1, 1, false));
      settle(2, Outcome.REQUEUE);
      settle(1, Outcome.REQUEUE);
      transcript.clear();
      consume(2, 0, 0);
      expect(
          type == QueueType.CLASSIC ? "1 to 2 again" : "2 to 2 again",
          type == QueueType.CLASSIC ? "2 to 2 again" : "1 to 2 again",
          "3 to 2");
      IntStream.rangeClosed(1, 3).forEach(number -> settle(number, Outcome.ACK));
    }
  }

  @Test
  void quorumQueueServesTwoUrgentMessagesForEachOlderNormalOne() {
    queue = queue(QueueType.QUORUM, Map.of());
    publish(1, 2);
    IntStream.rangeClosed(3, 7).forEach(number -> publishOne(number, 9, Message.NO_TTL));
    consume(1, 0, 0);
    expect("3 to 1", "4 to 1", "1 to 1", "5 to 1", "6 to 1", "2 to 1", "7 to 1");
  }

  @Test
  void messagesExpireAtTheHeadAndStayUntilTheirDeadLettersAreStored() {
    queue = queue(QueueType.CLASSIC, Map.of("x-dead-letter-exchange", FieldValue.of("x")));
    publishOne(1, 0, 100);
    publishOne(2, 0, 10);
    assertEquals(100, queue.deadlineMs());
    queue.advance(100);
    expect("1 expired", "2 expired");
    assertEquals(2, backlog.count());
    queue.onForwarded(requireNonNull(ids.get(1L)), false, true, 100);
    queue.onForwarded(requireNonNull(ids.get(2L)), true, true, 100);
    queue.advance(queue.deadlineMs());
    expect("2 expired");
    assertEquals(1, backlog.count());
  }

  @Test
  void higherSingleActiveConsumerOfAQuorumQueueWaitsForTheAcksOfTheFirst() {
    queue = queue(QueueType.QUORUM, Map.of("x-single-active-consumer", FieldValue.of(true)));
    consume(1, 0, 0);
    publish(1);
    consume(2, 0, 5);
    publish(2);
    expect("1 to 1");
    settle(1, Outcome.ACK);
    expect("2 to 2");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aSilentConsumerKeepsItsQueueForAWhile(boolean autoDelete) {
    FieldTable arguments =
        autoDelete ? FieldTable.EMPTY : FieldTable.EMPTY.with("x-expires", FieldValue.of(1000));
    queue.configure(
        QueueSettings.of(
            new Definitions(),
            new Queue(
                "/", "q", 1, QueueType.CLASSIC, true, autoDelete, "", arguments, ShardId.NONE)),
        0);
    consume(1, 0, 0);
    queue.detach(this, 0);
    queue.advance(15_000);
    expect();
    assertEquals(QueueState.SILENCE_MS, queue.deadlineMs());
    queue.advance(QueueState.SILENCE_MS);
    expect("deleted");
  }

  @Test
  void detachedSessionCanClaimItsMessagesBeforeOthersGetThem() {
    consume(1, 2, 0);
    publish(1, 2);
    transcript.clear();
    queue.detach(this, 0);
    consume(2, 0, 0);
    apply(new Op.Claim(1, 0, List.of(requireNonNull(ids.get(1L)))));
    expect();
    queue.advance(queue.deadlineMs());
    expect("2 to 2 again");
  }

  @Test
  void refusedDeadLettersDoNotKeepConsumersFromTheMessagesBehindThem() {
    queue = queue(QueueType.QUORUM, Map.of("x-dead-letter-exchange", FieldValue.of("x")));
    publishOne(0, 0, 0);
    queue.onForwarded(requireNonNull(ids.get(0L)), true, true, 0);
    IntStream.rangeClosed(1, 5000).forEach(number -> publishOne(number, 0, 0));
    publish(9999);
    transcript.clear();
    nowMs = 1;
    consume(1, 0, 0);
    expect("9999 to 1");
  }

  /** Answers each offer of a dead letter for some time, and returns their numbers. */
  private List<Long> offersWithin(long durationMs, LongPredicate refused) {
    List<Long> offers = new ArrayList<>();
    for (long endMs = nowMs + durationMs; !transcript.isEmpty() || queue.deadlineMs() <= endMs; ) {
      if (transcript.isEmpty()) {
        nowMs = queue.deadlineMs();
      } else {
        long number = Long.parseLong(transcript.remove(0).replace(" expired", ""));
        offers.add(number);
        queue.onForwarded(requireNonNull(ids.get(number)), refused.test(number), routed, nowMs);
      }
      queue.advance(nowMs);
    }
    return offers;
  }

  private List<Long> refuseDeadLetters(int count) {
    queue = queue(QueueType.QUORUM, Map.of("x-dead-letter-exchange", FieldValue.of("x")));
    IntStream.range(0, count).forEach(number -> publishOne(number, 0, 0));
    return offersWithin(0, number -> true);
  }

  @Test
  void stuckDeadLettersCostOneOfferASecondAndLeaveInOrder() {
    List<Long> all = refuseDeadLetters(500);
    assertEquals(Collections.nCopies(60, 0L), offersWithin(60_000, number -> true));
    assertEquals(all, offersWithin(1000, number -> false));
    assertEquals(0, backlog.count());
  }

  @Test
  void manyQueuesWithoutARouteOfferRarelyUntilTheTopologyChanges() {
    routed = false;
    retryingQueues = 200;
    refuseDeadLetters(500);
    offersWithin(100_000, number -> true);
    assertEquals(Collections.nCopies(20, 0L), offersWithin(600_000, number -> true));

    queue.onTopologyChanged(nowMs);
    offersWithin(1000, number -> number == 0);
    assertEquals(1, backlog.count());
  }

  @Test
  void aStuckDeadLetterHoldsUpNoNewOneAndARefusedOneForThreeMinutes() {
    refuseDeadLetters(500);
    offersWithin(5000, number -> true);
    publishOne(500, 0, 0);
    assertEquals(List.of(500L), offersWithin(0, number -> false));
    offersWithin(180_000, number -> number == 0);
    assertEquals(1, backlog.count());
  }

  @Test
  void aLateAckOfTheFirstRefusedDeadLetterStrandsNoOther() {
    refuseDeadLetters(3);
    settle(0, Outcome.ACK);
    assertEquals(List.of(1L, 2L), offersWithin(1000, number -> false));
  }

  @Test
  void messageWithZeroTtlExpiresWhenRequeuedWithinTheSameMillisecond() {
    queue = queue(QueueType.CLASSIC, Map.of("x-dead-letter-exchange", FieldValue.of("x")));
    consume(1, 0, 0);
    publishOne(1, 0, 0);
    settle(1, Outcome.REQUEUE);
    expect("1 to 1", "1 expired");
  }

  @Test
  void withoutADeliveryLimitOnlyARefusedMessageGoesToTheBack() {
    queue = queue(QueueType.QUORUM, Map.of("x-delivery-limit", FieldValue.of(-1)));
    consume(1, 2, 0);
    publishOne(1, 7, Message.NO_TTL);
    publish(2, 3);
    apply(new Op.Cancel(1, 1, false));
    settle(1, Outcome.REQUEUE);
    settle(2, Outcome.ABANDON);
    publish(4);
    transcript.clear();
    consume(2, 0, 0);
    expect("2 to 2 again", "3 to 2", "1 to 2 again", "4 to 2");
  }

  @Test
  void priorityDecidesOnlyTheSuccessorOfAClassicQueuesActiveConsumer() {
    queue = queue(QueueType.CLASSIC, Map.of("x-single-active-consumer", FieldValue.of(true)));
    consume(1, 0, 0);
    consume(2, 0, 0);
    consume(3, 0, 5);
    publish(1);
    apply(new Op.Cancel(1, 1, false));
    publish(2);
    expect("1 to 1", "2 to 3");
  }

  @Test
  void successorOfAClosedChannelGetsItsMessagesBeforeLaterOnes() {
    queue = queue(QueueType.CLASSIC, Map.of("x-single-active-consumer", FieldValue.of(true)));
    consume(1, 2, 0);
    consume(2, 0, 0);
    publish(1, 2, 3);
    apply(new Op.Cancel(1, 1, true));
    settle(1, Outcome.ABANDON);
    expect("1 to 1", "2 to 1");
    settle(2, Outcome.ABANDON);
    expect("1 to 2 again", "2 to 2 again", "3 to 2");
  }

  @Test
  void unusedQueueExpires() {
    queue = queue(QueueType.CLASSIC, Map.of("x-expires", FieldValue.of(100)));
    nowMs = 60;
    apply(new Op.Count(1, true));
    queue.advance(159);
    expect();
    queue.advance(queue.deadlineMs());
    expect("deleted");
  }

  private QueueState delayQueue(int ttlMs, int expiresMs) {
    return queue(
        QueueType.CLASSIC,
        Map.of(
            "x-dead-letter-exchange",
            FieldValue.of("x"),
            "x-message-ttl",
            FieldValue.of(ttlMs),
            "x-expires",
            FieldValue.of(expiresMs)));
  }

  @Test
  void aLateTimerForwardsAllThatWasDueBeforeTheQueueAndNothingElse() {
    queue = delayQueue(200, 100);
    IntStream.range(0, 20_000).forEach(number -> publishOne(number, 0, 50));
    publish(20_000);
    queue.advance(1000);
    assertEquals("deleted", transcript.remove(0));
    expect(
        IntStream.range(0, 20_000).mapToObj(number -> number + " expired").toArray(String[]::new));
    assertEquals(20_000, queue.stats().messages());
  }

  @Test
  void downtimePostponesTheEndOfAQueueButLetsNoLaterMessageOvertakeIt() {
    queue = delayQueue(200, 100);
    publishOne(1, 0, 50);
    publish(2);
    downtimeMs = 1000;
    queue.advance(1000);
    expect("1 expired");
    assertEquals(1100, queue.deadlineMs());
    queue.advance(1100);
    expect("deleted");
  }

  @Test
  void anOldMessageDoesNotKeepAQueueWhoseTtlAPolicyHasLowered() {
    publishOne(1, 0, 1_000_000);
    queue.configure(delayQueue(30, 100).settings(), 0);
    queue.advance(100);
    expect("deleted");
  }

  @Test
  void aStallRefusesOnlyPublishersAndAPauseIsNoStall() {
    FieldValue zero = FieldValue.of(0);
    FieldValue exchange = FieldValue.of("x");
    queue =
        queue(QueueType.CLASSIC, Map.of("x-dead-letter-exchange", exchange, "x-max-length", zero));
    Message message = new Message("", "", List.of(), new byte[2], new byte[1], true, 0, 1);
    publish(1);
    downtimeMs = 60_000;
    queue.advance(60_000);
    assertFalse(queue.rejects(message));
    queue.advance(queue.deadlineMs());
    assertTrue(queue.rejects(message));
    assertFalse(queue.rejects(DeathReason.EXPIRED.deadLetter(message, "other", "", null, 0)));
    assertTrue(queue.rejects(message.withHeader("x-delay", FieldValue.of(-5))));
    assertFalse(queue.rejects(message.afterDelay()));
  }

  @Test
  void aPolicysExpiryCountsFromWhenItIsSet() {
    queue.configure(delayQueue(30, 100).settings(), 5000);
    assertEquals(5100, queue.deadlineMs());
  }

  @Test
  void indexTakesLessThanTwentyBytesForAMessageAndFreesThem() {
    for (int i = 0; i < 64_000; i++) {
      backlog.add(new Entry(i, i, 1024, 1100, MessageIndex.NEVER, true, false, 0));
    }
    assertTrue(backlog.heapBytes() < 20 * 64_000);
    apply(new Op.Purge(1));
    assertTrue(backlog.heapBytes() < 2000);
  }

  @Override
  public void deliver(long to, Entry message, long ready) {
    transcript.add(message.location() + " to " + to + (message.delivered() ? " again" : ""));
  }

  @Override
  public void forward(QueueState from, Entry message) {
    transcript.add(message.location() + " " + requireNonNull(message.death()).label());
  }

  @Override
  public int retryingQueues() {
    return retryingQueues;
  }

  @Override
  public long graceMs() {
    return 0;
  }

  @Override
  public long wallClockMs(long timeMs) {
    return timeMs;
  }

  @Override
  public long downtimeMs(boolean anywhere) {
    return downtimeMs;
  }

  @Override
  public void delete(QueueState ended) {
    transcript.add("deleted");
  }

  @Override
  public void send(Event event) {
    transcript.add(event.toString());
  }

  @Override
  public boolean hasRoom(QueueConsumer consumer) {
    return true;
  }

  @Override
  public void countDeath(QueueSettings settings, DeathReason death) {}

  @Override
  public boolean takesDeadLetter(QueueState from) {
    return true;
  }

  @Override
  public void removed(long id, Entry message) {}

  @Override
  public void delivered(long id, long messageId) {}

  @Override
  public void returned(long id, long messageId, int returns) {}

  @Override
  public void died(long id, Entry message, DeathReason death) {}
}
