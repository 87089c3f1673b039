package io.castellan.server.amqp.relay;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.castellan.amqp.protocol.AmqpException;
import io.castellan.amqp.protocol.ReplyCode;
import io.castellan.server.amqp.message.MemoryPool;
import io.castellan.server.amqp.message.MemoryPool.Lease;
import io.castellan.server.amqp.message.Message;
import io.castellan.server.amqp.message.MessageMemory;
import io.castellan.server.amqp.peer.Link;
import io.castellan.server.amqp.queue.Event;
import io.castellan.server.amqp.shard.ShardApi;
import io.castellan.server.amqp.wire.FormatLevel;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Gets a large message from its shard's leader, once its socket and this node have room for it. */
final class BodyFetch {
  private static final long RETRY_MS = 100;

  private final ShardSession session;
  private final Relay relay;
  private final ShardApi.BodyRequest request;
  private final MemoryPool turn;
  private final CompletableFuture<Optional<Message>> result = new CompletableFuture<>();
  private final List<Lease> leases = new ArrayList<>();

  /** Whether a response is on its way. It needs its memory even if the fetch has been cancelled. */
  private boolean calling;

  private BodyFetch(ShardSession session, ShardApi.BodyRequest request, MemoryPool turn) {
    this.session = session;
    this.relay = session.relay;
    this.request = request;
    this.turn = turn;
  }

  /**
   * Completes on the loop with a delivery's message, or with none if the leader does not have it.
   * The memory is leased until the dependent actions have run. Cancelling the future ends the wait.
   */
  static CompletableFuture<Optional<Message>> start(
      ShardSession session, long queue, Event.Deliver event, MemoryPool turn) {
    if (!event.isDeferred()) {
      return completedFuture(Optional.of(event.message()));
    }
    BodyFetch fetch =
        new BodyFetch(
            session,
            new ShardApi.BodyRequest(session.shard, queue, event.id(), event.size()),
            turn);
    fetch.result.whenComplete((message, failure) -> {
      if (!fetch.calling) {
        fetch.release();
      }
    });
    session.relay.loop.execute(fetch::attempt);
    return fetch.result;
  }

  private void attempt() {
    if (request.size() > relay.memory.maxReadBytes()) {
      refuse();
    } else if (session.isAbandoned()) {
      result.complete(Optional.empty());
    } else if (!result.isDone()) {
      // The socket's turn comes first, so that a client that does not read ties up none of the
      // node's memory while it waits.
      lease(turn, () -> lease(relay.memory.deliveries, this::call));
    }
  }

  private void lease(MemoryPool pool, Runnable then) {
    Lease lease = pool.lease(request.size());
    leases.add(lease);
    lease.then(relay.loop, then);
  }

  private void call() {
    Link link = session.attachedLink();
    if (link == null) {
      onResponse(null);
    } else if (link.level() < FormatLevel.TAGGED) {
      result.complete(Optional.empty()); // That leader sends it whole once it is requeued.
    } else {
      calling = true;
      link.call(ShardApi.BODY, request)
          .whenCompleteAsync((response, failure) -> onResponse(response), relay.loop);
    }
  }

  private void onResponse(ShardApi.@Nullable BodyResponse response) {
    if (response == null) {
      relay.loop.schedule(this::attempt, RETRY_MS, TimeUnit.MILLISECONDS);
    } else if (response.tooLarge()) {
      refuse();
    } else {
      result.complete(response.message().stream().findFirst());
    }
    calling = false;
    release();
  }

  private void refuse() {
    result.completeExceptionally(
        new AmqpException(
            ReplyCode.PRECONDITION_FAILED,
            "a node has too little memory to deliver the next message, of "
                + request.size()
                + " bytes. It stays in its queue. Start the nodes with "
                + MessageMemory.optionsFor(request.size())));
  }

  private void release() {
    leases.forEach(Lease::close);
    leases.clear();
  }
}
