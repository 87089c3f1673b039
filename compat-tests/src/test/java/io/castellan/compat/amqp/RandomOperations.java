package io.castellan.compat.amqp;

import static io.castellan.compat.amqp.Messages.properties;
import static java.util.Objects.requireNonNull;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.AMQP.BasicProperties;
import com.rabbitmq.client.Method;
import com.rabbitmq.client.impl.AMQImpl;
import com.rabbitmq.client.impl.AMQImpl.Basic;
import com.rabbitmq.client.impl.AMQImpl.Exchange;
import com.rabbitmq.client.impl.AMQImpl.Queue;
import com.rabbitmq.client.impl.AMQImpl.Tx;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Chooses operations from a seed and from the replies so far.
 *
 * <p>It avoids what RabbitMQ leaves to timing: a channel has one consumer, consumers differ in
 * priority, prefetch is never global, nothing expires, and each queue {@code qN} has its own
 * dead-letter queue {@code qN.dead}, which only the last channel of each connection reads.
 * Rejecting a message there returns it to a classic {@code qN}.
 */
final class RandomOperations {
  private static final List<String> QUEUES = List.of("q0", "q1", "q2");
  private static final List<String> EXCHANGES = List.of("x0", "x1", "amq.topic", "amq.headers");
  private static final List<String> KEYS = List.of("", "a", "a.b", "b.a.b");
  private static final List<String> PATTERNS = List.of("", "a", "a.b", "#", "a.*", "#.b", "*");
  private static final String DEAD = ".dead";

  /** The name on which arbitrary arguments are tried. It never gets a message or a binding. */
  private static final String SCRATCH = "scratch";

  /** Values of which some are valid, for some queue types. */
  private static final Map<String, List<Object>> QUEUE_ARGUMENTS =
      new TreeMap<>(
          Map.ofEntries(
              Map.entry("x-expires", List.of(600_000, 700_000L, 0, -1, "1", 315_360_000_001L)),
              Map.entry("x-message-ttl", List.of(0, (byte) 5, 5L, -1, "5", 1.5, true)),
              Map.entry("x-max-length", List.of(0, 5, (short) 5, -1, "5")),
              Map.entry("x-max-length-bytes", List.of(1_000, 2_000L, -1, "5")),
              Map.entry(
                  "x-overflow",
                  List.of("drop-head", "reject-publish", "reject-publish-dlx", "x", 1)),
              Map.entry("x-dead-letter-exchange", List.of("", "x0", 1)),
              Map.entry("x-dead-letter-routing-key", List.of("a", "b", 1)),
              Map.entry("x-dead-letter-strategy", List.of("at-most-once", "at-least-once", "x")),
              Map.entry("x-single-active-consumer", List.of(true, false, "true")),
              Map.entry("x-max-priority", List.of(0, 5, 255, 256, -1, "5")),
              Map.entry("x-queue-mode", List.of("default", "lazy", "x")),
              Map.entry("x-queue-version", List.of(1, 2, 3)),
              Map.entry("x-queue-leader-locator", List.of("client-local", "balanced", "x")),
              Map.entry("x-delivery-limit", List.of(1, -1)),
              Map.entry("x-quorum-initial-group-size", List.of(1, 3, 0)),
              Map.entry("x-max-age", List.of("1D", "10s", "1", 1)),
              Map.entry("x-stream-max-segment-size-bytes", List.of(1_000_000, -1)),
              Map.entry("x-unknown", List.of(1, "x"))));

  private final Random random;
  private final QueueType type;
  private final List<ChannelState> channels = new ArrayList<>();
  private final Deque<Operation> planned = new ArrayDeque<>();
  private Set<String> existing = Set.of();
  private int published;
  private int consumers;

  /** What a client would know about a channel. A mistake here only causes a refusal. */
  private static final class ChannelState {
    final TreeSet<Long> unacked = new TreeSet<>();
    final Set<Long> uncommitted = new HashSet<>();

    /** The consumer tag of each delivery that is not from a get. */
    final Map<Long, String> holders = new HashMap<>();

    String consumerTag = "";
    boolean hasUncommittedPublish;
    boolean consuming;
    boolean transactional;
    boolean confirming;
  }

  RandomOperations(long seed, QueueType type) {
    random = new Random(seed);
    this.type = type;
    for (int i = 0; i < RecordingClient.CHANNELS; i++) {
      channels.add(new ChannelState());
    }
    for (String queue : QUEUES) {
      // RabbitMQ carries a quorum queue's delivery count into the next one, and Castellan does not.
      Map<String, Object> back = type == QueueType.CLASSIC ? deadLettering(queue) : Map.of();
      planned.add(new Operation(0, declare(queue + DEAD, true, false, false, back)));
    }
    planned.add(new Operation(0, declareExchange("x0")));
    planned.add(new Operation(0, declareExchange("x1")));
  }

  Operation next() {
    while (planned.isEmpty()) {
      int channel = random.nextInt(RecordingClient.CHANNELS);
      String missing = pick(QUEUES);
      if (!existing.contains(missing) && chance(50)) {
        commitAll(); // RabbitMQ may fail a commit if a queue of its messages has been replaced.
        plan(channel, declareQueue(missing));
        plan(channel, new Queue.Bind(0, missing, pick(EXCHANGES), pick(PATTERNS), false, null));
        continue;
      }
      int choice = random.nextInt(100);
      if (choice < 34) {
        planPublish(channel);
      } else if (choice < 54) {
        planReading(channel);
      } else if (choice < 76) {
        planSettling(channel);
      } else if (choice < 84) {
        planChannelChange(channel);
      } else if (choice < 96) {
        Method change = definitionChange();
        if (change instanceof Queue.Declare || change instanceof Queue.Delete) {
          commitAll();
        }
        plan(channel, change);
      } else {
        planScratchQueue(channel);
      }
    }
    return planned.remove();
  }

  /** Learns from what the last operation brought. */
  void update(RecordingClient client) {
    if (existing.stream()
        .anyMatch(name -> !name.equals(SCRATCH) && !client.queues().contains(name))) {
      // RabbitMQ closes the connection that commits a message for a queue that has deleted itself.
      for (int channel = 0; channel < channels.size(); channel++) {
        if (channels.get(channel).hasUncommittedPublish) {
          endTransaction(channel, false);
        }
      }
    }
    existing = client.queues();
    // A reply is recorded after the deliveries that it interrupted, so a close comes last.
    for (RecordingClient.Event event : client.events()) {
      ChannelState state = channels.get(event.channel());
      Method method = event.command().getMethod();
      if (method instanceof Basic.Deliver delivery) {
        state.holders.put(delivery.getDeliveryTag(), delivery.getConsumerTag());
        state.unacked.add(delivery.getDeliveryTag());
      } else if (method instanceof Basic.GetOk delivery) {
        state.unacked.add(delivery.getDeliveryTag());
      } else if (method instanceof Basic.ConsumeOk) {
        state.consuming = true;
      } else if (method instanceof Basic.Cancel || method instanceof Basic.CancelOk) {
        state.consuming = false;
      } else if (method instanceof AMQP.Channel.Close || method instanceof AMQP.Channel.CloseOk) {
        channels.set(event.channel(), new ChannelState());
      }
    }
  }

  private void planPublish(int channel) {
    Map<String, Object> headers = new TreeMap<>();
    sometimes(30, () -> headers.put("h", pick(List.of(1, 2L, "1"))));
    sometimes(15, () -> headers.put("i", true));
    sometimes(5, () -> headers.put(pick(List.of("CC", "BCC")), List.of(pick(QUEUES), pick(KEYS))));
    BasicProperties.Builder message = properties().headers(headers.isEmpty() ? null : headers);
    sometimes(60, () -> message.deliveryMode(1 + random.nextInt(2)));
    sometimes(40, () -> message.priority(random.nextInt(8)));
    sometimes(10, () -> message.expiration(chance(90) ? "600000" : "soon"));
    sometimes(10, () -> message.userId(chance(90) ? "guest" : "other").messageId("id"));
    boolean direct = chance(60);
    Method publish =
        new Basic.Publish(
            0,
            direct ? "" : pick(EXCHANGES),
            direct ? pick(QUEUES) : pick(KEYS),
            chance(40),
            false);
    ChannelState state = channels.get(channel);
    if (type == QueueType.QUORUM && !state.uncommitted.isEmpty()) {
      endTransaction(channel, true);
    }
    state.hasUncommittedPublish = state.transactional;
    String body = "m" + ++published + ".".repeat(random.nextInt(8));
    planned.add(new Operation(channel, publish, message.build(), body));
  }

  private void planReading(int channel) {
    boolean readsDead = (channel + 1) % RecordingClient.CHANNELS_PER_CONNECTION == 0;
    String queue = pick(QUEUES) + (readsDead ? DEAD : "");
    // RabbitMQ's quorum queues keep a channel's gets and each of its consumers apart, and take
    // their messages back in no defined order. So a channel has only one of them at a time.
    boolean classic = readsDead || type == QueueType.CLASSIC;
    ChannelState state = channels.get(channel);
    if (classic ? chance(75) : channel % RecordingClient.CHANNELS_PER_CONNECTION == 0) {
      plan(channel, new Basic.Get(0, queue, chance(15)));
    } else if (state.consuming && (classic || state.unacked.isEmpty())) {
      plan(channel, new Basic.Cancel(state.consumerTag, false));
    } else if (!state.consuming) {
      sometimes(80, () -> plan(channel, new Basic.Qos(0, 1 + random.nextInt(3), false)));
      // With a tag that is used again, acks for the old consumer raise RabbitMQ's prefetch limit.
      state.consumerTag = "c" + ++consumers;
      boolean noAck = chance(10);
      if (noAck && !classic) {
        // Against the specification, RabbitMQ's quorum queues apply a prefetch limit without acks
        // too.
        plan(channel, new Basic.Qos(0, 0, false));
      }
      Map<String, Object> priority = Map.of("x-priority", channel);
      plan(
          channel,
          new Basic.Consume(
              0, queue, state.consumerTag, false, noAck, classic && chance(10), false, priority));
    }
  }

  private void planSettling(int channel) {
    ChannelState state = channels.get(channel);
    if (type == QueueType.QUORUM && state.hasUncommittedPublish) {
      // In RabbitMQ's quorum queues, a commit's acks race with its publishes.
      endTransaction(channel, true);
    }
    List<Long> tags = new ArrayList<>(state.unacked);
    tags.removeAll(state.uncommitted);
    if (tags.isEmpty() && chance(97)) {
      return;
    }
    long tag = tags.isEmpty() || chance(2) ? 1_000 : pick(tags);
    int kind = random.nextInt(10);
    boolean multiple =
        kind < 7
            && chance(35)
            && (kind < 3 || hasOneHolder(state, state.unacked.headSet(tag, true)));
    if (kind < 3) {
      plan(channel, new Basic.Ack(tag, multiple));
    } else if (kind < 7) {
      plan(channel, new Basic.Nack(tag, multiple, chance(50)));
    } else {
      plan(channel, new Basic.Reject(tag, chance(50)));
    }
    Set<Long> settled = state.unacked.subSet(multiple ? 0 : tag, true, tag, true);
    if (state.transactional) {
      state.uncommitted.addAll(settled);
    } else {
      settled.clear();
    }
  }

  private void planChannelChange(int channel) {
    ChannelState state = channels.get(channel);
    int choice = random.nextInt(100);
    if (state.transactional && choice < 80) {
      endTransaction(channel, chance(75));
    } else if (choice < 40) {
      plan(channel, new AMQImpl.Confirm.Select(false));
      state.confirming = true;
    } else if (choice < 60 && (!state.confirming || chance(20))) {
      plan(channel, new Tx.Select());
      state.transactional = true;
    } else if (choice < 88 && hasOneHolder(state, state.unacked)) {
      plan(channel, new Basic.Recover(true));
      state.unacked.clear();
    } else if (choice < 97) {
      plan(channel, new AMQImpl.Channel.Close(200, "", 0, 0));
    } else {
      // One channel at a time, or they would race to return their messages.
      int first = channel - channel % RecordingClient.CHANNELS_PER_CONNECTION;
      for (int i = 0; i < RecordingClient.CHANNELS_PER_CONNECTION; i++) {
        plan(first + i, new AMQImpl.Channel.Close(200, "", 0, 0));
      }
      plan(channel, new AMQImpl.Connection.Close(200, "", 0, 0));
    }
  }

  /** RabbitMQ splits a nack or recover by consumer, and applies the parts in no defined order. */
  private static boolean hasOneHolder(ChannelState state, Set<Long> tags) {
    return tags.stream().map(state.holders::get).distinct().count() <= 1;
  }

  private void commitAll() {
    for (int channel = 0; channel < channels.size(); channel++) {
      if (channels.get(channel).transactional) {
        endTransaction(channel, true);
      }
    }
  }

  private void endTransaction(int channel, boolean commit) {
    ChannelState state = channels.get(channel);
    plan(channel, commit ? new Tx.Commit() : new Tx.Rollback());
    state.unacked.removeAll(commit ? state.uncommitted : Set.of());
    state.uncommitted.clear();
    state.hasUncommittedPublish = false;
  }

  private Method definitionChange() {
    String queue = pick(QUEUES);
    String exchange = chance(3) ? "" : pick(EXCHANGES);
    String other = pick(EXCHANGES);
    String pattern = pick(PATTERNS);
    Map<String, Object> match =
        chance(70)
            ? Map.of()
            : new TreeMap<>(Map.of("x-match", pick(List.of("all", "any")), "h", 1, "i", true));
    boolean classic = type == QueueType.CLASSIC;
    return switch (random.nextInt(16)) {
      case 0 -> declareQueue(queue);
      case 1 -> new Queue.Delete(0, queue, classic && chance(30), classic && chance(30), false);
      case 2 -> new Queue.Purge(0, queue, false);
      case 3, 4 -> new Queue.Unbind(0, queue, exchange, pattern, match);
      case 5, 6, 7 -> declareExchange(chance(90) ? pick(EXCHANGES.subList(0, 2)) : exchange);
      case 8 -> new Exchange.Delete(0, exchange, chance(50), false);
      case 9, 10 -> new Exchange.Bind(0, other, exchange, pattern, false, match);
      case 11 -> new Exchange.Unbind(0, other, exchange, pattern, false, match);
      default -> new Queue.Bind(0, queue, exchange, pattern, false, match);
    };
  }

  private Method declareExchange(String name) {
    String kind = pick(List.of("direct", "fanout", "topic", "headers"));
    Map<String, Object> arguments =
        chance(25) ? Map.of("alternate-exchange", chance(90) ? pick(EXCHANGES) : 1) : Map.of();
    return new Exchange.Declare(
        0, name, kind, chance(5), chance(70), chance(15), chance(5), false, arguments);
  }

  private Method declareQueue(String name) {
    Map<String, Object> arguments = chance(75) ? deadLettering(name + DEAD) : new TreeMap<>();
    sometimes(40, () -> arguments.put("x-max-length", random.nextInt(6)));
    sometimes(15, () -> arguments.put("x-max-length-bytes", 30));
    sometimes(15, () -> arguments.put("x-message-ttl", 600_000));
    if (type == QueueType.QUORUM) {
      // Without reject-publish, of which RabbitMQ tells each publisher only after some time.
      arguments.put("x-queue-type", "quorum");
      sometimes(50, () -> arguments.put("x-delivery-limit", random.nextInt(4) - 1));
      return declare(name, true, false, false, arguments);
    }
    sometimes(30, () -> arguments.put("x-max-priority", 1 + random.nextInt(5)));
    sometimes(15, () -> arguments.put("x-single-active-consumer", true));
    sometimes(
        40,
        () -> arguments.put("x-overflow", pick(List.of("reject-publish", "reject-publish-dlx"))));
    return declare(name, chance(70), chance(10), chance(15), arguments);
  }

  /** Declares a queue twice, each time with one argument that may be bad. */
  private void planScratchQueue(int channel) {
    List<String> names = List.copyOf(QUEUE_ARGUMENTS.keySet());
    String usualName = pick(names);
    String kind = pick(List.of("classic", "quorum", "stream"));
    for (int i = 0; i < 2; i++) {
      Map<String, Object> arguments = new TreeMap<>();
      sometimes(85, () -> arguments.put("x-queue-type", kind));
      String name = chance(80) ? usualName : pick(names);
      sometimes(85, () -> arguments.put(name, pick(requireNonNull(QUEUE_ARGUMENTS.get(name)))));
      plan(channel, declare(SCRATCH, chance(95), chance(5), chance(5), arguments));
    }
    plan(channel, new Queue.Delete(0, SCRATCH, false, false, false));
  }

  private static Method declare(
      String name,
      boolean durable,
      boolean exclusive,
      boolean autoDelete,
      Map<String, Object> arguments) {
    return new Queue.Declare(0, name, false, durable, exclusive, autoDelete, false, arguments);
  }

  private static Map<String, Object> deadLettering(String queue) {
    return new TreeMap<>(Map.of("x-dead-letter-exchange", "", "x-dead-letter-routing-key", queue));
  }

  private void plan(int channel, Method method) {
    planned.add(new Operation(channel, method));
  }

  private void sometimes(int percent, Runnable action) {
    if (chance(percent)) {
      action.run();
    }
  }

  private boolean chance(int percent) {
    return random.nextInt(100) < percent;
  }

  private <T> T pick(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }
}
