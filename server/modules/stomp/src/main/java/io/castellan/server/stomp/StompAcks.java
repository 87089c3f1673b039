package io.castellan.server.stomp;

import io.castellan.amqp.protocol.AmqpException;
import io.castellan.amqp.protocol.ReplyCode;
import io.castellan.server.amqp.frontend.ChannelCounters;
import io.castellan.server.amqp.frontend.ClientChannel;
import io.castellan.server.amqp.queue.Outcome;
import io.castellan.server.amqp.relay.Confirm;
import io.castellan.server.amqp.relay.QueueClient;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A session's deliveries that are not acknowledged yet.
 *
 * <p>Invariant: a delivery stays here until its receipt is settled, which happens once. An ACK in a
 * transaction leaves it here until the COMMIT.
 */
final class StompAcks {
  /** The heap of a delivery here and in its shard's session. */
  private static final int ENTRY_BYTES = 200;

  private static final String SEPARATOR = "@@";
  private static final Pattern MESSAGE_ID = Pattern.compile("(?s)(.*)@@[^@]*@@([0-9]{1,18})");

  enum Mode {
    AUTO,
    CUMULATIVE,
    INDIVIDUAL;

    static Mode of(StompFrame subscribe) {
      return switch (subscribe.headers().getOrDefault("ack", "auto")) {
        case "auto" -> AUTO;
        case "client" -> CUMULATIVE;
        case "client-individual" -> INDIVIDUAL;
        default -> throw StompException.badValue("ack", "auto, client or client-individual");
      };
    }
  }

  /** A delivery, whose ACK also settles its tag's earlier ones from the number {@code from} on. */
  private record Entry(QueueClient.Receipt receipt, long from, long sinceMs, long timeoutMs) {}

  private final StompConnection connection;
  private final ClientChannel channel;
  private final StompLogin login;

  /** By consumer tag and number, without empty maps. Deliveries outlive their subscription. */
  private final Map<String, TreeMap<Long, Entry>> unacked = new HashMap<>();

  private long lastNumber;

  StompAcks(StompConnection connection, ClientChannel channel, StompLogin login) {
    this.connection = connection;
    this.channel = channel;
    this.login = login;
  }

  /** Numbers a delivery, and returns its {@code message-id}. */
  String nextId(String tag) {
    lastNumber++;
    return tag + SEPARATOR + login.session() + SEPARATOR + lastNumber;
  }

  long nextNumber() {
    return lastNumber + 1;
  }

  /**
   * Keeps the delivery that was numbered last.
   *
   * @param firstNumber lower numbers belong to earlier subscriptions, which may have had the same
   *     tag
   */
  void add(String tag, Mode mode, long firstNumber, QueueClient.Receipt receipt, long timeoutMs) {
    long from = mode == Mode.CUMULATIVE ? firstNumber : lastNumber;
    unacked
        .computeIfAbsent(tag, _ -> new TreeMap<>())
        .put(lastNumber, new Entry(receipt, from, channel.client.nowMs(), timeoutMs));
    channel.client.input.keep(ENTRY_BYTES + tag.length(), false);
  }

  /** Checks an ACK or NACK, and returns its effect. */
  Consumer<Confirm> parse(StompFrame frame, Predicate<String> isSubscribed) {
    String header = login.version().equals("1.2") ? "id" : "message-id";
    String id = frame.header(header);
    if (id == null) {
      throw StompException.refusal(
          "Missing header",
          "\"%s\" must include the \"%s\" header\n".formatted(frame.command(), header));
    }
    Matcher parts = MESSAGE_ID.matcher(id);
    if (!parts.matches()) {
      throw StompException.refusal(
          "Invalid header",
          "\"%s\" must include a valid \"%s\" header\n".formatted(frame.command(), header));
    }
    String tag = parts.group(1);
    long number = Long.parseLong(parts.group(2));
    if (!isSubscribed.test(tag)) {
      throw StompException.refusal(
          "Subscription not found", "Message with id \"" + id + "\" has no subscription");
    }
    // After a reconnect, the same tag and number stand for another message.
    boolean isOwn = id.startsWith(login.session(), tag.length() + SEPARATOR.length());
    Outcome rejection =
        frame.flag("requeue", connection.config.nackRequeues()) ? Outcome.REQUEUE : Outcome.DISCARD;
    Outcome outcome = frame.command().equals("ACK") ? Outcome.ACK : rejection;
    return stored -> {
      TreeMap<Long, Entry> entries = unacked.get(tag);
      if (!isOwn || entries == null || !entries.containsKey(number)) {
        throw new AmqpException(ReplyCode.PRECONDITION_FAILED, "unknown delivery tag " + number);
      }
      settle(tag, entries.subMap(entries.get(number).from, number + 1), outcome, stored);
      if (entries.isEmpty()) {
        unacked.remove(tag);
      }
    };
  }

  private void settle(String tag, Map<Long, Entry> entries, Outcome outcome, Confirm stored) {
    for (Entry entry : entries.values()) {
      entry.receipt.settle(outcome, stored);
      channel.client.input.keep(-ENTRY_BYTES - tag.length(), false);
      if (outcome == Outcome.ACK) {
        channel.counters.add(ChannelCounters.Kind.ACK);
      }
    }
    entries.clear();
  }

  void requeueAll() {
    unacked.forEach((tag, entries) -> settle(tag, entries, Outcome.ABANDON, channel.work));
    unacked.clear();
  }

  int size() {
    return unacked.values().stream().mapToInt(Map::size).sum();
  }

  /**
   * Closes the connection if a delivery has waited too long, and returns whether any still waits.
   */
  boolean checkTimeouts(long nowMs) {
    unacked.values().stream()
        .map(entries -> entries.firstEntry().getValue())
        .filter(oldest -> nowMs - oldest.sinceMs > oldest.timeoutMs)
        .findAny()
        .ifPresent(late -> connection.fail(channel.ackTimeout(late.timeoutMs)));
    return !unacked.isEmpty();
  }
}
