package io.castellan.server.stomp;

import static java.util.Objects.requireNonNull;
import static java.util.concurrent.CompletableFuture.completedFuture;

import io.castellan.amqp.protocol.AmqpException;
import io.castellan.amqp.protocol.FieldTable;
import io.castellan.amqp.protocol.FieldValue;
import io.castellan.amqp.protocol.ReplyCode;
import io.castellan.server.amqp.broker.DirectReplies;
import io.castellan.server.amqp.frontend.ConnectionInfo;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A session's subscriptions, including those of its temporary queues, by consumer tag. */
final class StompSubscriptions {
  private static final int MAX_PREFETCH = 65_535;

  private final StompSession session;
  private final Map<String, StompConsumer> byTag = new LinkedHashMap<>();

  /** As on RabbitMQ, a {@code prefetch-count} also holds for later subscriptions that have none. */
  private int prefetch;

  /** The consumer of direct replies. */
  private @Nullable StompConsumer requester;

  StompSubscriptions(StompSession session) {
    this.session = session;
    prefetch = session.client.broker.config().defaultPrefetch();
  }

  CompletableFuture<Void> subscribe(StompFrame frame) {
    checkDurableId(frame);
    StompDestination destination =
        StompDestination.of(frame, session.connection.config.topicExchange());
    String tag = tag(frame);
    if (byTag.containsKey(tag)) {
      throw StompException.fatal(
          "Duplicated subscription identifier",
          "A subscription identified by '" + tag + "' already exists.");
    }
    Long count = frame.number("prefetch-count", 0, Long.MAX_VALUE);
    prefetch = count == null ? prefetch : (int) Math.min(MAX_PREFETCH, count);
    StompConsumer consumer =
        add(
            new StompConsumer.Request(
                tag,
                frame.header("id"),
                destination,
                StompAcks.Mode.of(frame),
                prefetch,
                arguments(frame)));
    if (destination.needsBinding() || !destination.key().equals(DirectReplies.QUEUE)) {
      try {
        return session.queues.subscribe(destination, frame, consumer::consume);
      } catch (StompException badHeader) {
        remove(consumer);
        throw badHeader;
      }
    } else if (requester != null || !consumer.request.isAuto()) {
      throw new AmqpException(
          ReplyCode.PRECONDITION_FAILED,
          requester != null ? "reply consumer already set" : "reply consumer cannot acknowledge");
    }
    requester = consumer;
    consumer.consumeReplies();
    return completedFuture(null);
  }

  CompletableFuture<?> unsubscribe(StompFrame frame) {
    checkDurableId(frame);
    String tag = tag(frame);
    StompConsumer consumer = byTag.get(tag);
    if (consumer == null) {
      throw StompException.refusal(
          "No subscription found",
          "UNSUBSCRIBE must refer to an existing subscription.\nSubscription to "
              + label(tag)
              + " not found.\n");
    }
    remove(consumer);
    StompDestination destination = consumer.request.destination();
    return destination != null
            && destination.kind() == StompDestination.Kind.TOPIC
            && StompQueues.isDurable(frame)
        ? consumer.cancel().thenCompose(_ -> session.queues.deleteDurable(destination, frame))
        : consumer.cancel();
  }

  /** Returns a SEND's {@code reply-to} as AMQP has it. A temporary queue is made on first use. */
  CompletableFuture<Optional<String>> replyAddress(StompFrame frame) {
    String replyTo = frame.header("reply-to");
    if (DirectReplies.QUEUE.equals(replyTo)) {
      if (requester == null) {
        throw new AmqpException(
            ReplyCode.PRECONDITION_FAILED, "fast reply consumer does not exist");
      }
      return completedFuture(Optional.of(requester.address()));
    } else if (replyTo == null
        || !replyTo.startsWith(StompDestination.TEMP_QUEUE)
        || !session.isOpen()) {
      return completedFuture(Optional.ofNullable(replyTo));
    }
    String tag = "T_" + replyTo;
    StompConsumer known = byTag.get(tag);
    if (known != null) {
      return completedFuture(Optional.of(known.address()));
    }
    StompConsumer consumer =
        add(
            new StompConsumer.Request(
                tag, replyTo, null, StompAcks.Mode.AUTO, 0, FieldTable.EMPTY));
    return session
        .queues
        .declareTemporary()
        .thenCompose(consumer::consume)
        .thenApply(_ -> Optional.of(consumer.address()));
  }

  boolean contains(String tag) {
    return byTag.containsKey(tag);
  }

  void cancelAll() {
    for (StompConsumer consumer : List.copyOf(byTag.values())) {
      remove(consumer);
      session.channel.work.expect();
      consumer.cancel().thenRun(() -> session.channel.work.done(true));
    }
  }

  int prefetch() {
    return prefetch;
  }

  List<ConnectionInfo.ConsumerInfo> describe() {
    return byTag.values().stream()
        .flatMap(consumer -> Stream.ofNullable(consumer.describe()))
        .toList();
  }

  private StompConsumer add(StompConsumer.Request request) {
    int max = session.client.broker.config().consumerMaxPerChannel();
    if (byTag.size() >= max) {
      throw new AmqpException(
          ReplyCode.NOT_ALLOWED, "reached maximum (" + max + ") of consumers per channel");
    }
    session.client.reserve(request.heapBytes(), "subscription");
    StompConsumer consumer = new StompConsumer(session, request, this::onQueueDeleted);
    byTag.put(request.tag(), consumer);
    return consumer;
  }

  private boolean remove(StompConsumer consumer) {
    boolean removed = byTag.remove(consumer.request.tag(), consumer);
    if (removed) {
      session.client.state.add(-consumer.request.heapBytes());
      requester = consumer.equals(requester) ? null : requester;
    }
    return removed;
  }

  private void onQueueDeleted(StompConsumer consumer) {
    StompConsumer.Request request = consumer.request;
    if (remove(consumer) && request.destination() != null) {
      String detail =
          "The server has canceled a subscription.\nNo more messages will be delivered for "
              + label(request.tag())
              + ".\n";
      session.connection.reply(
          StompException.refusal("Server cancelled subscription", detail)
              .toFrame()
              .with("subscription", request.tag().substring(2)));
    }
  }

  private static void checkDurableId(StompFrame frame) {
    if (StompQueues.isDurable(frame) && frame.header("id") == null) {
      throw StompException.refusal(
          "Missing Header", "Header 'id' is required for durable subscriptions");
    }
  }

  /** Returns RabbitMQ's consumer tag. STOMP 1.0 may name a subscription by its destination. */
  private static String tag(StompFrame frame) {
    String id = frame.header("id");
    String destination = frame.header("destination");
    if (id == null && destination == null) {
      throw StompException.refusal(
          "Missing destination or id",
          frame.command() + " must include a 'destination' or 'id' header");
    } else if (id != null && id.startsWith(StompDestination.TEMP_QUEUE)) {
      throw StompException.refusal(
          "Invalid id",
          frame.command() + " 'id' may not start with " + StompDestination.TEMP_QUEUE + "\n");
    }
    return id != null ? "T_" + id : "Q_" + destination;
  }

  private static String label(String tag) {
    return (tag.startsWith("T_") ? "\"id='" : "\"destination='") + tag.substring(2) + "'\"";
  }

  private static FieldTable arguments(StompFrame frame) {
    Map<String, FieldValue> arguments = new LinkedHashMap<>();
    frame
        .headers()
        .forEach((name, value) -> {
          switch (name) {
            case "x-stream-offset" -> arguments.put(name, streamOffset(value));
            case "x-stream-filter" ->
                arguments.put(
                    name, FieldValue.of(Stream.of(value.split(",")).map(FieldValue::of).toList()));
            case "x-stream-match-unfiltered" ->
                arguments.put(name, FieldValue.of(frame.flag(name, false)));
            case "x-priority" ->
                arguments.put(name, FieldValue.of(requireNonNull(frame.number(name))));
            default -> {}
          }
        });
    return FieldTable.of(arguments);
  }

  private static FieldValue streamOffset(String text) {
    if (!text.startsWith("offset=") && !text.startsWith("timestamp=")) {
      // RabbitMQ ignores any other value.
      return FieldValue.of(text.equals("first") || text.equals("last") ? text : "next");
    }
    long number =
        StompFrame.parseNumber(
            "x-stream-offset", text.substring(text.indexOf('=') + 1), 0, Long.MAX_VALUE);
    return text.startsWith("offset=") ? FieldValue.of(number) : FieldValue.timestamp(number);
  }
}
