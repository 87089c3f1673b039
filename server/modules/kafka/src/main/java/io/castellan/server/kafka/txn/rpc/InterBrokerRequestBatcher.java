package io.castellan.server.kafka.txn.rpc;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.server.kafkaclient.BrokerClient;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends batched requests of one Kafka API to one other broker. Only one request is in flight at a
 * time. Entries, such as transaction markers, that are submitted in the meantime go into the next
 * request, in order. Owned by the client's event loop.
 *
 * @param <K> the key by which the response identifies an entry
 * @param <E> an entry of a request, with its callback
 * @param <R> the response record
 */
final class InterBrokerRequestBatcher<K, E, R extends Record> {
  private static final Logger log = LoggerFactory.getLogger(InterBrokerRequestBatcher.class);

  private static final int MAX_ENTRIES_PER_REQUEST = 500;

  /**
   * The API-specific part of a {@link InterBrokerRequestBatcher}, which builds requests and
   * interprets responses.
   */
  interface Protocol<K, E, R extends Record> {
    ApiKey api();

    int maxVersion();

    Class<R> responseType();

    /**
     * Returns the key, such as a producer id, by which an item of a batched request is matched with
     * its result in the response. A request contains at most one item per key.
     */
    K keyOf(E entry);

    Record buildRequest(Collection<E> entries);

    /**
     * Processes the response to a batched request. Each item that has a result in the response,
     * such as a transaction marker, is completed and removed from {@code inFlight}.
     */
    void handleResponse(R response, Map<K, E> inFlight);

    /**
     * Reports a retriable failure for one entry of a batched request, such as a transaction marker.
     * Called if the other broker returned no result for that entry.
     */
    void fail(E entry);

    /**
     * Returns whether the API version negotiated with the other broker is new enough to send these
     * requests.
     */
    default boolean supports(int version) {
      return true;
    }

    /**
     * Completes a queued item, such as a transaction marker, without sending it. Called if the
     * other broker does not support a usable version of the API.
     */
    default void completeUnsupported(E entry) {
      fail(entry);
    }
  }

  private final BrokerClient client;
  private final Executor loop;
  private final Protocol<K, E, R> protocol;
  private final ArrayDeque<E> waiting = new ArrayDeque<>();
  private boolean requestInFlight;

  /**
   * Creates a batcher for the requests to one broker.
   *
   * @param loop the event loop that owns {@code client}
   */
  InterBrokerRequestBatcher(BrokerClient client, Executor loop, Protocol<K, E, R> protocol) {
    this.client = client;
    this.loop = loop;
    this.protocol = protocol;
  }

  /**
   * Queues an item, such as a transaction marker, to be sent to the other broker in the next
   * batched request. Thread-safe.
   */
  void submit(E entry) {
    loop.execute(() -> {
      waiting.add(entry);
      sendNext();
    });
  }

  private void sendNext() {
    if (requestInFlight || waiting.isEmpty()) {
      return;
    }
    requestInFlight = true;
    client.negotiate(
        supported -> {
          int version = supported.usableVersion(protocol.api(), protocol.maxVersion());
          if (protocol.supports(version)) {
            send(version);
          } else {
            completeWaiting(protocol::completeUnsupported);
          }
        },
        failure -> {
          log.debug(
              "Failed to negotiate the API version api={} reason={}",
              protocol.api(),
              failure.getMessage());
          completeWaiting(protocol::fail);
        });
  }

  private void completeWaiting(Consumer<E> completion) {
    requestInFlight = false;
    List<E> entries = List.copyOf(waiting);
    waiting.clear();
    entries.forEach(completion);
  }

  private void send(int version) {
    Map<K, E> inFlight = new LinkedHashMap<>();
    while (!waiting.isEmpty()
        && inFlight.size() < MAX_ENTRIES_PER_REQUEST
        && inFlight.putIfAbsent(protocol.keyOf(waiting.element()), waiting.element()) == null) {
      waiting.remove();
    }
    client.send(
        protocol.api(),
        version,
        protocol.buildRequest(inFlight.values()),
        protocol.responseType(),
        response -> {
          protocol.handleResponse(response, inFlight);
          finishRequest(inFlight.values());
        },
        failure -> {
          log.debug(
              "Inter-broker request failed api={} reason={}", protocol.api(), failure.getMessage());
          finishRequest(inFlight.values());
        });
  }

  private void finishRequest(Collection<E> withoutResult) {
    withoutResult.forEach(protocol::fail);
    requestInFlight = false;
    sendNext();
  }
}
