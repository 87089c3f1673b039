package io.castellan.server.amqp.management;

import static io.castellan.server.amqp.management.ManagementRoutes.Guard.MEMBER;
import static java.util.concurrent.CompletableFuture.completedFuture;

import io.castellan.amqp.protocol.AmqpException;
import io.castellan.amqp.protocol.ReplyCode;
import io.castellan.server.amqp.broker.AmqpBroker;
import io.castellan.server.amqp.broker.BrokerWorker;
import io.castellan.server.amqp.broker.DirectReplies;
import io.castellan.server.amqp.broker.ExclusiveQueues;
import io.castellan.server.amqp.broker.VhostAccess;
import io.castellan.server.amqp.definition.Definition.Queue;
import io.castellan.server.amqp.frontend.ClientKind;
import io.castellan.server.amqp.frontend.ConnectionInfo.Traffic;
import io.castellan.server.amqp.message.MemoryPool.Lease;
import io.castellan.server.amqp.message.Message;
import io.castellan.server.amqp.queue.Outcome;
import io.castellan.server.amqp.relay.Confirm;
import io.castellan.server.amqp.relay.QueueClient.Delivery;
import io.castellan.server.amqp.routing.ExchangeRouter;
import io.castellan.server.json.JsonMappers;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Publishing and reading single messages, for debugging, and moving dead letters back. */
record AmqpMessageRoutes(AmqpBroker broker, NodeReporter reporter) {
  /** A response ends after this many messages, or bytes of them. */
  private static final int MAX_MESSAGES = 10_000;

  private static final long MAX_BYTES = 16 << 20;
  private static final long ROOM_SECONDS = 30;

  /** What the default frame holds, with room for the headers that the server adds. */
  private static final int MAX_PROPERTY_BYTES = 120 << 10;

  void addTo(ManagementRoutes routes) {
    routes.add("POST exchanges/{vhost}/{name}/publish", MEMBER, this::publish);
    routes.add("POST queues/{vhost}/{name}/get", MEMBER, request -> withRoom(request, this::get));
    routes.add("GET queues/{vhost}/{name}/peek", MEMBER, request -> withRoom(request, this::peek));
    routes.add(
        "POST queues/{vhost}/{name}/redrive", MEMBER, request -> withRoom(request, this::redrive));
  }

  private ManagementResponse publish(ManagementRequest request) {
    VhostAccess access = request.access();
    String exchange = ExchangeRoutes.name(request.path("name"));
    if (broker.definitions().exchange(access.vhost(), exchange) == null) {
      throw ApiException.missing("exchange_not_found");
    }
    boolean routed;
    try {
      Message message = broker.intercept(MessageJson.parse(exchange, request.body()));
      check(access, message);
      routed = BlockingWait.result(broker.call(worker -> publish(worker, access, message)));
    } catch (AmqpException e) {
      throw ApiException.badRequest(e.code().code() + " " + e.getMessage());
    }
    reporter
        .connections()
        .addTraffic(access.vhost(), new Traffic(1, 1, routed ? 0 : 1, 0, 0, 0, 0, 0, 0, 0, 0));
    return ManagementResponse.ok(ManagementJson.object("routed", routed));
  }

  private void check(VhostAccess access, Message message) {
    checkNotBlocked();
    String userId = message.parseProperties().userId();
    long maxSize = broker.sizeLimit().bytes();
    if (userId != null && !userId.equals(access.user()) && !access.hasTag("impersonator")) {
      throw new AmqpException(
          ReplyCode.PRECONDITION_FAILED,
          "user_id property set to '"
              + userId
              + "' but authenticated user was '"
              + access.user()
              + "'");
    } else if (message.body().length > maxSize) {
      throw new AmqpException(
          ReplyCode.PRECONDITION_FAILED,
          "message size "
              + message.body().length
              + " is larger than configured max size "
              + maxSize
              + broker.sizeLimit().note());
    } else if (message.properties().length > MAX_PROPERTY_BYTES) {
      throw new AmqpException(
          ReplyCode.PRECONDITION_FAILED,
          "the properties do not fit the frame in which a consumer gets them");
    }
  }

  private void checkNotBlocked() {
    String reason = broker.blockedReason();
    if (reason != null) {
      throw ApiException.unavailable("Publishers are blocked: " + reason);
    }
  }

  /** Completes, once the message is stored, with whether it was routed. */
  private CompletableFuture<Boolean> publish(
      BrokerWorker worker, VhostAccess access, Message message) {
    ExchangeRouter.Table table = worker.target(access, message.exchange());
    Stream.concat(Stream.of(message.routingKey()), message.otherKeys().stream())
        .forEach(key -> access.checkTopic(VhostAccess.Right.WRITE, table.exchange(), key));
    if (message.exchange().isEmpty() && DirectReplies.isName(message.routingKey())) {
      worker.publishes(ClientKind.AMQP.protocol()).add(message, 1, true);
      return broker.directReplies().send(access.vhost(), message.routingKey(), message);
    }
    CompletableFuture<Boolean> stored = new CompletableFuture<>();
    Confirm confirm = new Confirm(stored::complete);
    int queues = worker.publish(access, table, message, confirm).size();
    worker.publishes(ClientKind.AMQP.protocol()).add(message, queues, true);
    confirm.done(true);
    return stored.thenApply(ok -> {
      if (!ok) {
        throw ApiException.badRequest("Unable to publish message. Check queue limits.");
      }
      return queues > 0;
    });
  }

  /** Returns the path's queue, if the caller may read it. */
  private Queue readable(ManagementRequest request) {
    Queue queue = QueueRoutes.find(broker, request);
    if (queue == null) {
      throw ApiException.missing("queue_not_found");
    }
    try {
      request.access().checkQueue(VhostAccess.Right.READ, queue.name());
      broker.bridge().check(request.access(), VhostAccess.Right.READ, queue);
    } catch (AmqpException e) {
      throw ApiException.notAuthorised(e.replyText());
    }
    ExclusiveQueues connection = request.caller().connection(broker);
    return BlockingWait.result(
        broker.call(worker ->
            completedFuture(worker.topology().queue(queue.vhost(), queue.name(), connection))));
  }

  /** Serves a request that takes messages, once there is memory for as many as it may hold. */
  private ManagementResponse withRoom(
      ManagementRequest request, BiFunction<ManagementRequest, Queue, ManagementResponse> handler) {
    Queue queue = readable(request);
    try (Lease lease = broker.memory().responses.lease(MAX_BYTES + broker.sizeLimit().bytes())) {
      BlockingWait.result(
          lease.granted().copy().completeOnTimeout(null, ROOM_SECONDS, TimeUnit.SECONDS));
      if (!lease.isGranted()) {
        throw ApiException.unavailable("Other requests for messages hold the memory. Try again");
      }
      return handler.apply(request, queue);
    }
  }

  private ManagementResponse get(ManagementRequest request, Queue queue) {
    JsonFields body = request.body().require("ackmode", "count", "encoding");
    Outcome outcome =
        switch (body.text("ackmode")) {
          case "ack_requeue_true", "reject_requeue_true" -> Outcome.REQUEUE;
          case "ack_requeue_false" -> Outcome.ACK;
          case "reject_requeue_false" -> Outcome.DISCARD;
          default ->
              throw ApiException.badRequest(
                  "ackmode should be ack_requeue_true, ack_requeue_false, reject_requeue_true or reject_requeue_false");
        };
    if (!List.of("auto", "base64").contains(body.text("encoding"))) {
      throw ApiException.badRequest("Unsupported encoding. Please use auto or base64.");
    }
    long count = Math.min(MAX_MESSAGES, body.number("count", 0));
    long truncate = Math.max(0, body.number("truncate", Long.MAX_VALUE));
    List<StreamedJson> messages = new ArrayList<>();
    long bytes = 0;
    long redelivered = 0;
    try (MessageFetcher getter = new MessageFetcher(broker, queue)) {
      while (messages.size() < count && bytes < MAX_BYTES) {
        Delivery delivery = getter.next();
        if (delivery == null) {
          break;
        }
        Message message = delivery.message();
        messages.add(
            MessageJson.render(
                message,
                delivery.remaining(),
                truncate,
                body.text("encoding").equals("auto"),
                ManagementJson.object("redelivered", delivery.redelivered())));
        redelivered += delivery.redelivered() ? 1 : 0;
        bytes += Math.min(truncate, message.body().length) + message.properties().length;
      }
      getter.settleAll(outcome);
    }
    long acked = outcome == Outcome.ACK ? messages.size() : 0;

    reporter
        .connections()
        .addTraffic(
            queue.vhost(),
            new Traffic(
                0,
                0,
                0,
                0,
                0,
                0,
                messages.size() - acked,
                acked,
                messages.size() < count ? 1 : 0,
                redelivered,
                0));
    return ManagementResponse.ok(
        new StreamedJson().largeArray(messages, bytes, broker.memory().responses));
  }

  private ManagementResponse peek(ManagementRequest request, Queue queue) {
    int count = Math.min(MAX_MESSAGES, request.number("count", 1));
    int truncate = request.number("truncate", Integer.MAX_VALUE);
    String from = request.query("offset");
    if (!from.matches("(-?\\d{1,18})?")) {
      throw ApiException.badRequest(List.of("not_integer", from));
    }
    long offset = from.isEmpty() ? 0 : Long.parseLong(from);
    List<Message> messages =
        BlockingWait.result(broker.call(worker -> worker.queues(queue).peek(queue, count, offset)));
    long ready =
        BlockingWait.result(broker.call(worker -> worker.queues(queue).stats(queue, false)))
            .ready();
    List<StreamedJson> rendered =
        IntStream.range(0, messages.size())
            .mapToObj(i ->
                MessageJson.render(
                    messages.get(i),
                    Math.max(0, ready - i - 1),
                    truncate,
                    false,
                    JsonMappers.object()))
            .toList();
    long bytes =
        messages.stream()
            .mapToLong(
                message -> Math.min(truncate, message.body().length) + message.properties().length)
            .sum();
    return ManagementResponse.ok(
        new StreamedJson().largeArray(rendered, bytes, broker.memory().responses));
  }

  private ManagementResponse redrive(ManagementRequest request, Queue queue) {
    request.access().checkExchange(VhostAccess.Right.WRITE, "");
    checkNotBlocked();
    long count = request.body().number("count", Long.MAX_VALUE);
    try (MessageFetcher getter = new MessageFetcher(broker, queue)) {
      Redrive redrive = new Redrive(broker, request.access(), queue, getter);
      redrive.run(count);
      getter.settleAll(Outcome.REQUEUE);
      return ManagementResponse.ok(
          ManagementJson.object("moved", redrive.moved(), "skipped", redrive.skipped()));
    }
  }
}
