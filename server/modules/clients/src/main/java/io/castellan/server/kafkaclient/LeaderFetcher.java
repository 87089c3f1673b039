package io.castellan.server.kafkaclient;

import io.castellan.kafka.protocol.message.Fetch;
import io.castellan.server.kafkaclient.ConsumerFetchSession.Place;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/**
 * The fetches of a consumer without a group: a session and at most one request in flight for each
 * leader. The owner keeps the positions, and decides what to retry. Not thread-safe.
 *
 * @param <T> what the owner makes of one partition of a response
 */
public final class LeaderFetcher<T> {
  private static final int FETCH_WAIT_MS = 500;

  /**
   * The outcome of a fetch.
   *
   * @param places what was asked for. The owner may have moved on since
   * @param results the partitions that have records or an error
   * @param failure why the whole request has failed, in which case there are no results
   */
  public record Response<T>(
      Map<PartitionId, Place> places,
      Map<PartitionId, T> results,
      @Nullable ClusterException failure) {}

  private record Request<T>(
      int brokerId,
      Map<PartitionId, Place> places,
      CompletableFuture<Map<PartitionId, T>> results) {}

  private final ClusterClient cluster;
  private final boolean readCommitted;
  private final Map<Integer, ConsumerFetchSession> sessions = new HashMap<>();
  private final Set<Integer> fetching = new HashSet<>();
  private final BlockingQueue<Request<T>> answered = new LinkedBlockingQueue<>();

  public LeaderFetcher(ClusterClient cluster, boolean readCommitted) {
    this.cluster = cluster;
    this.readCommitted = readCommitted;
  }

  /** Returns whether {@link #poll} has yet to return the broker's last response. */
  public boolean isFetching(int brokerId) {
    return fetching.contains(brokerId);
  }

  public int inFlight() {
    return fetching.size();
  }

  /**
   * Sends a fetch to a broker that has none in flight.
   *
   * @param maxBytes a response starts with a whole batch, even one that is larger (KIP-74)
   * @param read runs on the event loop, while the records are valid
   */
  public void fetch(
      int brokerId,
      Map<PartitionId, Place> places,
      int maxBytes,
      BiFunction<PartitionId, Fetch.Response.PartitionData, T> read) {
    if (!fetching.add(brokerId)) {
      throw new IllegalStateException("A fetch from broker " + brokerId + " is in flight");
    }
    var call =
        sessions
            .computeIfAbsent(brokerId, id -> new ConsumerFetchSession(readCommitted))
            .next(places, maxBytes, FETCH_WAIT_MS, read);
    var request = new Request<>(brokerId, places, cluster.submit(brokerId, call, false));
    var _ = request.results.whenComplete((results, failure) -> answered.add(request));
  }

  /** Returns the next response, or null if none arrives in time. */
  public @Nullable Response<T> poll(long timeoutMs) throws InterruptedException {
    Request<T> request = answered.poll(timeoutMs, TimeUnit.MILLISECONDS);
    if (request == null) {
      return null;
    }
    fetching.remove(request.brokerId);
    try {
      return new Response<>(request.places, ClusterClient.await(request.results), null);
    } catch (ClusterException e) {
      sessions.remove(request.brokerId);
      return new Response<>(request.places, Map.of(), e);
    }
  }
}
