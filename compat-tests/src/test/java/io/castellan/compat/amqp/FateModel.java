package io.castellan.compat.amqp;

import static java.util.Objects.requireNonNull;

import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Predicts where the messages are once a step has had all its effects. That tells a client what to
 * wait for, and the generator which steps would leave their outcome to timing.
 */
final class FateModel {
  private static final class Message {
    final String name;

    /** The queues in which it has died since it was last rejected. */
    final Set<String> cycle = new HashSet<>();

    boolean expired;
    int returns;

    /** Its place in its queue. */
    long order;

    Message(String name) {
      this.name = name;
    }
  }

  private static final class Queue {
    final FateStep declared;
    final NavigableSet<Message> ready = new TreeSet<>(Comparator.comparingLong(each -> each.order));
    final Map<String, Message> unacked = new TreeMap<>();

    Queue(FateStep declared) {
      this.declared = declared;
    }

    int limit() {
      return Math.min(
          declared.number("x-max-length"),
          declared.number("x-max-length-bytes") / FateStep.BODY_BYTES);
    }

    boolean rejects() {
      return !dropsHead() && ready.size() >= limit();
    }

    boolean dropsHead() {
      return !declared.arguments().containsKey("x-overflow");
    }
  }

  private record DeadLetter(Message message, String from, String to) {}

  private final Map<String, Queue> queues = new TreeMap<>();
  private final Deque<DeadLetter> inFlight = new ArrayDeque<>();
  private long sequence;
  private int deadLetters;

  /** Applies a step, and returns false if a server's outcome could depend on timing. */
  boolean apply(FateStep step) {
    String name = step.queue();
    switch (step.kind()) {
      case DECLARE, DECLARE_TRANSIENT, DECLARE_EXCLUSIVE -> queues.put(name, new Queue(step));
      case DELETE, EXPIRE -> queues.remove(name);
      case PURGE -> queue(name).ready.clear();
      case PUBLISH -> enqueue(queue(name), new Message(step.message()), step.number("expiration"));
      case GET -> {
        queue(name).unacked.put(step.message(), requireNonNull(queue(name).ready.pollFirst()));
        dropDue(queue(name));
      }
      case ACK -> settle(step);
      case REJECT -> kill(queue(name), settle(step), true);
      case REJECT_THEN_DELETE, REJECT_ALL_THEN_DELETE -> {
        var rejected =
            step.message().isEmpty() ? queue(name).unacked.values() : List.of(settle(step));
        rejected.forEach(message -> kill(queue(name), message, true));
        boolean certain = forwardDeadLetters(name, true);
        queues.remove(name);
        return certain;
      }
      case REQUEUE -> {
        int before = queue(name).ready.size();
        requeue(queue(name), settle(step));
        if (queue(name).ready.size() == before && inFlight.isEmpty()) {
          return false; // It has no response, and no count shows that it has happened.
        }
      }
    }
    return forwardDeadLetters(name, false);
  }

  /** Dead letters keep their order, so they race only where they meet with another input. */
  private boolean forwardDeadLetters(String start, boolean deleting) {
    Map<String, String> inputs = new HashMap<>(Map.of(start, "the client"));
    boolean concurrent = false;
    boolean merging = false;
    while (!inFlight.isEmpty()) {
      concurrent |= inFlight.size() > 1;
      DeadLetter letter = inFlight.remove();
      Queue target = queues.get(letter.to);
      if (deleting && letter.to.equals(start)) {
        return false;
      } else if (target != null && !letter.message.cycle.contains(letter.to)) {
        if (target.rejects()
            && queue(letter.from).declared.has("x-dead-letter-strategy", "at-least-once")) {
          return false; // It comes again after some minutes.
        }
        merging |= !inputs.computeIfAbsent(letter.to, first -> letter.from).equals(letter.from);
        enqueue(target, letter.message, Integer.MAX_VALUE);
      }
    }
    return !(concurrent && merging);
  }

  private void enqueue(Queue queue, Message message, int ttlMs) {
    if (!queue.rejects()) {
      message.expired =
          Math.min(ttlMs, queue.declared.number("x-message-ttl")) <= FateStep.BRIEF_MS;
      message.order = ++sequence;
      queue.ready.add(message);
      dropDue(queue);
    } else if (queue.declared.has("x-overflow", "reject-publish-dlx")) {
      kill(queue, message, false);
    }
  }

  private void requeue(Queue queue, Message message) {
    if (++message.returns > queue.declared.number("x-delivery-limit")) {
      kill(queue, message, false);
      return;
    } else if (isQuorum(queue.declared.queue())) {
      // Returned messages come first, in the order of their returns.
      message.order = Long.MIN_VALUE + ++sequence;
    }
    queue.ready.add(message);
    dropDue(queue);
  }

  /** A message expires only at the head. */
  private void dropDue(Queue queue) {
    while (!queue.ready.isEmpty()
        && (queue.ready.first().expired
            || (queue.dropsHead() && queue.ready.size() > queue.limit()))) {
      kill(queue, requireNonNull(queue.ready.pollFirst()), false);
    }
  }

  private void kill(Queue queue, Message message, boolean rejected) {
    FateStep declared = queue.declared;
    if (rejected) {
      message.cycle.clear();
    } else {
      message.cycle.add(declared.queue());
    }
    if (declared.has("x-dead-letter-exchange", FateStep.DEAD_LETTERS)) {
      deadLetters++;
      inFlight.add(
          new DeadLetter(
              message,
              declared.queue(),
              String.valueOf(declared.arguments().get("x-dead-letter-routing-key"))));
    }
  }

  private Message settle(FateStep step) {
    return requireNonNull(queue(step.queue()).unacked.remove(step.message()));
  }

  private Queue queue(String name) {
    return requireNonNull(queues.get(name));
  }

  Set<String> queues() {
    return queues.keySet();
  }

  boolean isQuorum(String queue) {
    return queue(queue).declared.has("x-queue-type", "quorum");
  }

  List<String> ready(String queue) {
    return queue(queue).ready.stream().map(message -> message.name).toList();
  }

  List<String> unacked(String queue) {
    return List.copyOf(queue(queue).unacked.keySet());
  }

  /** Returns how many dead letters the witness has. */
  int deadLetters() {
    return deadLetters;
  }
}
