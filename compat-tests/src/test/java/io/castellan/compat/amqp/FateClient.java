package io.castellan.compat.amqp;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.GetResponse;
import io.castellan.compat.amqp.FateStep.Kind;
import io.castellan.testing.Await;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;

/** Applies the steps of {@link MessageFateTest} to one server, and writes down what it answers. */
final class FateClient {
  private static final String WITNESS = "witness";

  private final Vhost vhost;
  private final Channel monitor;
  private final FateModel model = new FateModel();

  /** A channel for each queue, so that its deliveries end with it. */
  private final Map<String, Channel> channels = new HashMap<>();

  private final Map<String, Long> deliveryTags = new HashMap<>();
  private final List<String> transcript = new ArrayList<>();

  private FateClient(Vhost vhost) throws Exception {
    this.vhost = vhost;
    monitor = vhost.channel();
    monitor.queueBind(QueueType.CLASSIC.declare(monitor, WITNESS), FateStep.DEAD_LETTERS, "#");
  }

  /** Returns each step with its answer, and then every dead letter with its history. */
  static List<String> run(Product product, List<FateStep> steps) throws Exception {
    try (Vhost vhost = Vhost.create(product.shared())) {
      FateClient client = new FateClient(vhost);
      for (FateStep step : steps) {
        try {
          client.apply(step);
        } catch (Exception | AssertionError e) {
          throw new AssertionError(
              "%s fails at '%s': %s, after:\n%s"
                  .formatted(product, step, e, String.join("\n", client.transcript)),
              e);
        }
      }
      client.readWitness();
      return client.transcript;
    }
  }

  private void apply(FateStep step) throws Exception {
    String queue = step.queue();
    if (!channels.containsKey(queue)) {
      channels.put(queue, vhost.channel());
    }
    Channel channel = requireNonNull(channels.get(queue));
    long tag = deliveryTags.getOrDefault(step.message(), 0L);
    String answer = "";
    switch (step.kind()) {
      case DECLARE, DECLARE_TRANSIENT, DECLARE_EXCLUSIVE -> {
        channel.confirmSelect();
        channel.queueDeclare(
            queue,
            step.kind() == Kind.DECLARE,
            step.kind() == Kind.DECLARE_EXCLUSIVE,
            false,
            step.arguments());
        channel.queueBind(queue, FateStep.DEAD_LETTERS, queue);
      }
      case PUBLISH -> answer = publish(channel, step) ? "" : ": nack";
      case GET -> {
        GetResponse got = requireNonNull(channel.basicGet(queue, false), "The queue is empty");
        assertEquals(step.message(), Messages.text(got.getBody()));
        deliveryTags.put(step.message(), got.getEnvelope().getDeliveryTag());
        // RabbitMQ carries a dead letter's delivery count, and so this flag, into a quorum queue.
        boolean comparable = !model.isQuorum(queue) || deaths(got).isEmpty();
        answer =
            ": "
                + deaths(got)
                + (comparable && got.getEnvelope().isRedeliver() ? " redelivered" : "");
      }
      case ACK -> channel.basicAck(tag, false);
      case REJECT, REQUEUE -> channel.basicReject(tag, step.kind() == Kind.REQUEUE);
      case PURGE -> channel.queuePurge(queue);
      case DELETE -> channel.queueDelete(queue);
      case REJECT_THEN_DELETE -> {
        channel.basicReject(tag, false);
        channel.queueDelete(queue);
      }
      case REJECT_ALL_THEN_DELETE -> {
        channel.basicNack(0, true, false);
        channel.queueDelete(queue);
      }
      case EXPIRE -> expire(queue);
    }
    model.apply(step);
    if (!model.queues().contains(queue)) {
      channels.remove(queue);
      channel.close();
    }
    // The witness comes first. Once it has every dead letter, no count is right only in passing.
    awaitReady(WITNESS, model.deadLetters());
    model.queues().forEach(name -> awaitReady(name, model.ready(name).size()));
    transcript.add(step + answer);
  }

  private static boolean publish(Channel channel, FateStep step) throws Exception {
    String expiration = Objects.toString(step.arguments().get("expiration"), null);
    Map<String, Object> headers =
        step.arguments().get("padding") instanceof Integer bytes
            ? Map.of("padding", new byte[bytes])
            : null;
    channel.basicPublish(
        "",
        step.queue(),
        Messages.properties().deliveryMode(2).expiration(expiration).headers(headers).build(),
        Messages.bytes(step.message()));
    boolean confirmed = channel.waitForConfirms(AmqpNode.TIMEOUT_MS);
    if (step.number("expiration") <= FateStep.BRIEF_MS) {
      // Sleep until it has expired, which nothing shows while it is behind another message.
      TimeUnit.MILLISECONDS.sleep(2L * FateStep.BRIEF_MS);
    }
    return confirmed;
  }

  /** With {@code x-expires}, the speed of the machine would decide in which step a queue ends. */
  private void expire(String queue) throws IOException {
    String policy = "policies/" + vhost.name() + "/expiry";
    vhost
        .node()
        .put(
            policy,
            "{'pattern':'^%s$','apply-to':'queues','definition':{'expires':1}}".formatted(queue));
    String path = "queues/" + vhost.name() + "/" + queue + "?disable_stats=true";
    Await.strictly(queue + " to expire", () -> vhost.node().http("GET", path, "").status() == 404);
    vhost.node().delete(policy);
  }

  private void awaitReady(String queue, int count) {
    Await.eventually(
        "the length of " + queue,
        Duration.ofSeconds(30),
        () -> assertEquals(count, Messages.ready(monitor, queue)));
  }

  private void readWitness() throws IOException {
    List<String> letters = new ArrayList<>();
    for (GetResponse next; (next = monitor.basicGet(WITNESS, true)) != null; ) {
      letters.add(
          "dead letter %s %s for %s"
              .formatted(
                  Messages.text(next.getBody()), deaths(next), next.getEnvelope().getRoutingKey()));
    }
    letters.stream().sorted().forEach(transcript::add);
  }

  private static List<String> deaths(GetResponse message) {
    List<String> history = new ArrayList<>();
    if (Messages.header(message.getProps(), "x-death") instanceof List<?> deaths) {
      for (Object each : deaths) {
        Map<?, ?> death = (Map<?, ?>) each;
        history.add(death.get("queue") + " " + death.get("reason") + " " + death.get("count"));
      }
    }
    return history;
  }
}
