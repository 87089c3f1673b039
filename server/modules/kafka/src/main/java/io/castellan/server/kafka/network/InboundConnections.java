package io.castellan.server.kafka.network;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.message.Fetch;
import io.castellan.server.kafka.security.KafkaAclOperation;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;

/** The open connections on which other brokers have named themselves. Thread-safe. */
public final class InboundConnections {
  /** A broker has connections for fetches, and one to or from the controller. */
  private record Caller(int broker, boolean fetches, long sequence) {}

  private final Map<ConnectionCloseHooks, Caller> open = new ConcurrentHashMap<>();
  private final AtomicLong sequence = new AtomicLong();

  /** Returns the broker that has sent a fetch, or a negative number for a consumer. */
  public static int senderOf(Fetch.Request request) {
    // Each version carries one of the two ids, and leaves the other at -1.
    return Math.max(request.replicaId(), request.replicaState().replicaId());
  }

  /**
   * Notes a request that claims to be from a broker, unless the id is negative. Called on the event
   * loop of its connection.
   */
  public void onRequest(RequestContext context, int broker) {
    ConnectionCloseHooks connection = context.closeHooks();
    if (broker >= 0
        && !open.containsKey(connection)
        && context.authorizeClusterWithoutLogging(KafkaAclOperation.CLUSTER_ACTION)) {
      open.put(
          connection,
          new Caller(broker, context.api() == ApiKey.FETCH, sequence.incrementAndGet()));
      Runnable forget = () -> onClosed(connection);
      connection.add(forget);
      // A connection stays half open while a request is held.
      connection.addInputClosedHook(forget);
    }
  }

  /**
   * Also forgets the earlier connections that this one may have replaced. After a power cut or
   * behind a firewall, their end may never arrive. One that is in use returns with its next
   * request.
   */
  private void onClosed(ConnectionCloseHooks connection) {
    Caller last = open.remove(connection);
    if (last != null) {
      open.values()
          .removeIf(c ->
              c.broker == last.broker && c.fetches == last.fetches && c.sequence < last.sequence);
    }
  }

  /** Returns whether a broker has an open connection. */
  public boolean contains(int broker) {
    return open.values().stream().anyMatch(caller -> caller.broker == broker);
  }
}
