package io.castellan.compat.amqp;

import io.castellan.compat.amqp.FateStep.Kind;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;

/**
 * Chooses the steps of {@link MessageFateTest} from a seed. The last ones empty the queues.
 *
 * <p>Dead letters go to the queues {@code qN}, in chains and cycles. All that happens there shows
 * in a count, so a client can wait for it. Only the queues {@code pN}, which get no dead letters,
 * may drop a message without a trace.
 */
final class RandomFates {
  private static final List<String> QUEUES = List.of("q0", "q1", "q2", "q3", "p0", "p1");
  private static final List<String> TARGETS = QUEUES.subList(0, 4);
  private static final List<Integer> TTLS = List.of(0, FateStep.BRIEF_MS, 3_600_000);

  private final Random random;
  private final List<FateStep> steps = new ArrayList<>();
  private FateModel model = new FateModel();

  private RandomFates(long seed) {
    random = new Random(seed);
  }

  static List<FateStep> generate(long seed, int count) {
    RandomFates fates = new RandomFates(seed);
    while (fates.steps.size() < count) {
      fates.add(fates.next());
    }
    fates.drain();
    return fates.steps;
  }

  /** Leaves out a step whose outcome depends on timing. */
  private boolean add(FateStep step) {
    if (model.apply(step)) {
      return steps.add(step);
    }
    model = new FateModel();
    steps.forEach(model::apply);
    return false;
  }

  /** A get may uncover expired messages, which then fill other queues. */
  private void drain() {
    for (int before = 0; before < steps.size(); ) {
      before = steps.size();
      for (String queue : model.queues()) {
        List<String> ready = model.ready(queue);
        if (!ready.isEmpty() && !add(new FateStep(Kind.GET, queue, ready.get(0)))) {
          add(new FateStep(Kind.PURGE, queue, ""));
        }
      }
    }
  }

  private FateStep next() {
    String queue = pick(QUEUES);
    if (!model.queues().contains(queue)) {
      return declare(queue);
    } else if (!model.unacked(queue).isEmpty() && chance(45)) {
      Kind outcome = chance(10) ? Kind.ACK : pick(List.of(Kind.REJECT, Kind.REQUEUE));
      // RabbitMQ orders a rejection and a deletion only in a classic queue.
      boolean deletes = !model.isQuorum(queue) && chance(40);
      return new FateStep(
          deletes ? Kind.REJECT_THEN_DELETE : outcome, queue, pick(model.unacked(queue)));
    } else if (!model.ready(queue).isEmpty() && chance(35)) {
      return new FateStep(Kind.GET, queue, model.ready(queue).get(0));
    } else if (chance(12)) {
      // RabbitMQ looks for expired quorum queues only every few seconds.
      Kind end = model.isQuorum(queue) || chance(60) ? Kind.DELETE : Kind.EXPIRE;
      return new FateStep(chance(20) ? Kind.PURGE : end, queue, "");
    }
    String name = String.format(Locale.ROOT, "m%03d", steps.size());
    return new FateStep(
        Kind.PUBLISH, queue, name, chance(40) ? Map.of("expiration", pick(TTLS)) : Map.of());
  }

  private FateStep declare(String queue) {
    boolean isTarget = TARGETS.contains(queue);
    boolean quorum = chance(40);
    Map<String, Object> arguments = new TreeMap<>();
    boolean witnessed = isTarget || chance(70);
    if (witnessed) {
      arguments.put("x-dead-letter-exchange", FateStep.DEAD_LETTERS);
      arguments.put("x-dead-letter-routing-key", pick(TARGETS));
    } else if (chance(50)) {
      arguments.put("x-dead-letter-exchange", "missing");
    }
    // A message that both a queue's TTL and its limit threaten would die of whichever is first.
    boolean limited = chance(55);
    if (limited) {
      int length = 1 + random.nextInt(3);
      boolean inBytes = chance(30);
      arguments.put(
          inBytes ? "x-max-length-bytes" : "x-max-length",
          inBytes ? length * FateStep.BODY_BYTES : length);
    } else if (chance(60)) {
      arguments.put("x-message-ttl", pick(TTLS));
    }
    // RabbitMQ's quorum queues tell a publisher only after some time that they reject.
    if (!quorum && limited && chance(40)) {
      arguments.put("x-overflow", isTarget || chance(30) ? "reject-publish-dlx" : "reject-publish");
    } else if (quorum && !limited && !isTarget && witnessed && chance(60)) {
      arguments.put("x-overflow", "reject-publish");
      arguments.put("x-dead-letter-strategy", "at-least-once");
    }
    // RabbitMQ carries a delivery count into a dead letter's next queue, and Castellan does not.
    if (quorum && !isTarget && chance(70)) {
      arguments.put("x-delivery-limit", random.nextInt(2));
    }
    arguments.put("x-queue-type", quorum ? "quorum" : "classic");
    Kind kind =
        quorum || chance(50)
            ? Kind.DECLARE
            : pick(List.of(Kind.DECLARE_TRANSIENT, Kind.DECLARE_EXCLUSIVE));
    return new FateStep(kind, queue, "", arguments);
  }

  private boolean chance(int percent) {
    return random.nextInt(100) < percent;
  }

  private <T> T pick(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }
}
