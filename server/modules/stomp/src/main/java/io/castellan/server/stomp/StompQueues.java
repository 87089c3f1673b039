package io.castellan.server.stomp;

import static java.util.Objects.requireNonNull;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.castellan.amqp.protocol.AmqpException;
import io.castellan.amqp.protocol.FieldTable;
import io.castellan.amqp.protocol.FieldValue;
import io.castellan.amqp.protocol.ReplyCode;
import io.castellan.amqp.protocol.ShortString;
import io.castellan.amqp.protocol.Utf8;
import io.castellan.server.amqp.broker.Topology;
import io.castellan.server.amqp.broker.VhostAccess;
import io.castellan.server.amqp.broker.VhostAccess.Right;
import io.castellan.server.amqp.definition.Definition.Binding;
import io.castellan.server.amqp.definition.Definition.Exchange;
import io.castellan.server.amqp.definition.Definition.Queue;
import io.castellan.server.amqp.definition.QueueType;
import io.castellan.server.amqp.frontend.ClientChannel;
import io.castellan.server.amqp.frontend.ClientSocket;
import io.castellan.server.stomp.StompDestination.Kind;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Base64;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** Declares the queues behind a session's destinations. */
final class StompQueues {
  private static final String PREFIX = "stomp-subscription-";
  private static final int DECLARED_BYTES = 64;
  private static final long ABANDONED_MS = 1000;

  private static final List<String> TEXT_ARGUMENTS =
      List.of("x-dead-letter-exchange", "x-dead-letter-routing-key", "x-max-age", "x-queue-type");
  private static final List<String> NUMBER_ARGUMENTS =
      List.of(
          "x-expires",
          "x-max-length",
          "x-max-length-bytes",
          "x-max-priority",
          "x-message-ttl",
          "x-stream-filter-size-bytes",
          "x-stream-max-segment-size-bytes");

  // The tags of Erlang's external term format.
  private static final byte[] ERLANG_PAIR = {(byte) 131, 104, 2};
  private static final int ERLANG_NIL = 106;
  private static final int ERLANG_STRING = 107;

  private final ClientSocket client;
  private final VhostAccess access;
  private final Topology topology;

  /** The ids of the queues whose arguments later frames need not repeat. */
  private final Set<Long> declared = new HashSet<>();

  private int pruneAt;

  StompQueues(ClientChannel channel) {
    client = channel.client;
    access = channel.access;
    topology = client.worker.topology();
  }

  static boolean isDurable(StompFrame frame) {
    return frame.flag("durable", false) || frame.flag("persistent", false);
  }

  /** Declares the queue of a {@code /queue} destination, unless this session has. */
  CompletableFuture<Void> declareTarget(StompDestination destination, StompFrame frame) {
    if (destination.kind() != Kind.QUEUE) {
      return completedFuture(null);
    }
    Queue current = access.definitions().queue(access.vhost(), destination.key());
    if (current != null && declared.contains(current.id())) {
      return completedFuture(null);
    }
    return declare(destination.key(), destination, frame).thenAccept(this::remember);
  }

  private void remember(Queue queue) {
    int before = declared.size();
    if (before >= pruneAt) {
      declared.removeIf(access.definitions()::isDeleted);
      pruneAt = 2 * declared.size();
    }
    declared.add(queue.id());
    client.state.add((long) DECLARED_BYTES * (declared.size() - before));
  }

  /** Declares and binds what a SUBSCRIBE needs, and then starts its consumer. */
  CompletableFuture<Void> subscribe(
      StompDestination destination,
      StompFrame frame,
      Function<Queue, CompletableFuture<Void>> consume) {
    if (!destination.needsBinding()) {
      return declareTarget(destination, frame)
          .thenCompose(_ -> consume.apply(readable(destination.key())));
    }
    checkTopic(destination);
    String name = subscriptionName(destination, frame);
    Queue before = access.definitions().queue(access.vhost(), name);
    long startMs = client.nowMs();
    Binding binding =
        new Binding(
            access.vhost(),
            destination.exchange(),
            name,
            true,
            destination.key(),
            FieldTable.EMPTY);
    return declare(name, destination, frame)
        .thenCompose(queue ->
            completedFuture(name)
                .thenApply(this::readable)
                .thenRun(() -> checkWanted(startMs))
                .thenCompose(checked -> topology.bind(access, binding, true, client.exclusives))
                .thenCompose(bound -> consume.apply(queue))
                .exceptionallyCompose(failure ->
                    (before == null || before.id() != queue.id())
                            && queue.type() == QueueType.CLASSIC
                            && (queue.autoDelete()
                                || access.definitions().bindingsTo(queue.key()).isEmpty())
                        ? discard(name, failure)
                        : failedFuture(failure)));
  }

  /**
   * A declaration may outlast a partition. Its client has then gone on through another node, and
   * may have ended the subscription, whose queue would fill for ever if it came back.
   */
  private void checkWanted(long startMs) {
    if (!client.isOpen() && client.nowMs() - startMs > ABANDONED_MS) {
      throw new AmqpException(
          ReplyCode.CONNECTION_FORCED, "the client did not wait for its subscription");
    }
  }

  /** RabbitMQ checks a {@code /topic} before it declares, and leaves the code out of the text. */
  private void checkTopic(StompDestination destination) {
    Exchange exchange = access.definitions().exchange(access.vhost(), destination.exchange());
    if (destination.kind() == Kind.TOPIC && exchange != null) {
      try {
        access.checkTopic(Right.READ, exchange, destination.key());
      } catch (AmqpException refusal) {
        throw StompException.fatal("access_refused", refusal.detail());
      }
    }
  }

  /** Deletes the queue of a refused subscription. Without a consumer it would never auto-delete. */
  private CompletableFuture<Void> discard(String name, Throwable refusal) {
    return topology
        .deleteQueue(access, name, true, false, client.exclusives)
        .handle((count, failure) -> refusal)
        .thenCompose(CompletableFuture::failedFuture);
  }

  CompletableFuture<Queue> declareTemporary() {
    return topology
        .declareQueue(
            access,
            new Topology.Declaration("", false, true, true, FieldTable.EMPTY),
            client.exclusives)
        .thenApply(result -> readable(result.queue().name()));
  }

  CompletableFuture<Long> deleteDurable(StompDestination destination, StompFrame frame) {
    return topology.deleteQueue(
        access, subscriptionName(destination, frame), false, false, client.exclusives);
  }

  private Queue readable(String name) {
    access.checkQueue(Right.READ, name);
    Queue queue = topology.queue(access.vhost(), name, client.exclusives);
    client.broker.bridge().check(access, Right.READ, queue);
    return queue;
  }

  private CompletableFuture<Queue> declare(
      String name, StompDestination destination, StompFrame frame) {
    Kind kind = destination.kind();
    boolean durable = kind == Kind.QUEUE;
    for (String header : frame.headers().keySet()) {
      // On RabbitMQ these are synonyms, also in a SEND, and the later one counts.
      if (header.equals("durable") || header.equals("persistent")) {
        durable = frame.flag(header, durable);
      }
    }
    Topology.Declaration declaration =
        new Topology.Declaration(
            name,
            durable,
            frame.flag("exclusive", kind == Kind.QUEUE ? !durable : kind == Kind.EXCHANGE),
            frame.flag("auto-delete", kind != Kind.QUEUE || !durable),
            arguments(frame),
            // Any other queue may have further consumers.
            destination.needsBinding()
                && frame.header("x-queue-name") == null
                && StompAcks.Mode.of(frame) == StompAcks.Mode.AUTO);
    return topology
        .declareQueue(access, declaration, client.exclusives)
        .thenApply(Topology.Declared::queue);
  }

  private static FieldTable arguments(StompFrame frame) {
    Map<String, FieldValue> arguments = new LinkedHashMap<>();
    frame
        .headers()
        .forEach((name, value) -> {
          if (TEXT_ARGUMENTS.contains(name)) {
            arguments.put(
                name, FieldValue.of(StompException.checkShort("'" + name + "'", value.strip())));
          } else if (NUMBER_ARGUMENTS.contains(name)) {
            arguments.put(name, FieldValue.of(requireNonNull(frame.number(name))));
          }
        });
    return FieldTable.of(arguments);
  }

  private static String subscriptionName(StompDestination destination, StompFrame frame) {
    String given = Topology.strip(frame.headers().getOrDefault("x-queue-name", ""));
    if (!given.isEmpty()) {
      return StompException.checkShort("'x-queue-name'", given);
    }
    return isDurable(frame)
        ? durableName(destination.key(), requireNonNull(frame.header("id")))
        : Topology.uniqueName(PREFIX);
  }

  /** Returns RabbitMQ's name, so that a subscriber finds its queue after an import. */
  private static String durableName(String key, String id) {
    ByteBuf term = Unpooled.buffer().writeBytes(ERLANG_PAIR);
    for (String text : List.of(key, id)) {
      if (text.isEmpty()) {
        term.writeByte(ERLANG_NIL);
      } else {
        Utf8.write(term.writeByte(ERLANG_STRING).writeShort(ShortString.length(text)), text);
      }
    }
    try {
      byte[] hash = MessageDigest.getInstance("MD5").digest(ByteBufUtil.getBytes(term));
      return PREFIX + Base64.getUrlEncoder().withoutPadding().encodeToString(hash);
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException(e);
    }
  }
}
