package io.castellan.server.kafka.raft;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.config.HostPort;
import io.castellan.server.kafka.raft.core.QuorumConfig;
import io.castellan.server.kafka.raft.core.RaftNetwork;
import io.castellan.server.kafka.raft.core.RaftRequest;
import io.castellan.server.kafka.raft.core.RaftResponse;
import io.castellan.server.kafkaclient.BrokerClient;
import io.castellan.server.kafkaclient.BrokerClientConfig;
import io.castellan.server.kafkaclient.BrokerException;
import io.castellan.server.kafkaclient.ClientTraffic;
import io.castellan.server.kafkaclient.KafkaCall;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.function.BiFunction;
import java.util.function.LongSupplier;
import java.util.function.ObjLongConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The connections to the controllers. Fetches have their own, because responses keep their order
 * and a vote must not wait behind a fetch that the leader holds. Owned by the lane.
 */
final class RaftConnections implements RaftNetwork {
  private static final Logger LOG = LoggerFactory.getLogger(RaftConnections.class);
  private static final long WARNING_INTERVAL_MS = 60_000;

  /** A wrong epoch lasts longer than this only if the controllers have lost their data. */
  private static final long EPOCH_GRACE_MS = 30_000;

  private record Route(HostPort address, boolean forFetches) {}

  private final BiFunction<HostPort, BrokerClientConfig, BrokerClient> clients;
  private final BrokerClientConfig clientConfig;
  private final RequestEncoder encoder;
  private final Executor lane;
  private final LongSupplier nowMs;
  private final Map<Route, BrokerClient> connections = new HashMap<>();
  private final Map<HostPort, Long> nextWarningMs = new HashMap<>();
  private final Set<HostPort> foreign = new HashSet<>();
  private final ClientTraffic traffic = new ClientTraffic();

  RaftConnections(
      QuorumConfig config,
      BiFunction<HostPort, BrokerClientConfig, BrokerClient> clients,
      Executor lane,
      LongSupplier nowMs) {
    this.clients = clients;
    this.clientConfig =
        new BrokerClientConfig(
            "raft-client-" + config.self().id(),
            config.requestTimeoutMs(),
            config.requestTimeoutMs() + config.fetchWaitMs(),
            4 * RaftClient.MAX_BATCH_BYTES);
    this.encoder = new RequestEncoder(config);
    this.lane = lane;
    this.nowMs = nowMs;
  }

  @Override
  public void send(HostPort address, RaftRequest request, ObjLongConsumer<RaftResponse> callback) {
    boolean fetches =
        request instanceof RaftRequest.FetchSnapshot
            || (request instanceof RaftRequest.Fetch fetch && fetch.maxWaitMs() > 0);
    Route route = new Route(address, fetches);
    boolean isNew = !connections.containsKey(route);
    BrokerClient connection =
        connections.computeIfAbsent(
            route, key -> clients.apply(address, clientConfig).countingInto(traffic));
    KafkaCall<?, RaftResponse> call = encoder.encode(request);
    connection
        .send(call)
        .exceptionally(failure -> toResponse(call.api(), failure.getCause()))
        .thenAccept(response ->
            lane.execute(() -> {
              if (isNew && request instanceof RaftRequest.Versions) {
                // The address came from an admin client, and may never become a voter's.
                close(connections.remove(route));
              } else {
                report(address, request, response);
              }
              if (request instanceof RaftRequest.Fetch
                  && response.error() != ErrorCode.NETWORK_EXCEPTION
                  && !response.isOk()
                  && !response.leader().hasLeader()) {
                // A bootstrap name may resolve to several addresses, including this node's
                // or that of a controller that is cut off.
                connection.tryNextAddress();
              }
              callback.accept(response, nowMs.getAsLong());
            }));
  }

  /** Returns the counts of all connections. Callable from any thread. */
  ClientTraffic traffic() {
    return traffic;
  }

  /** Returns the controllers whose last answer was that they belong to another cluster. */
  Set<HostPort> foreign() {
    return foreign;
  }

  private void report(HostPort address, RaftRequest request, RaftResponse response) {
    if (response.error() == ErrorCode.INCONSISTENT_CLUSTER_ID) {
      foreign.add(address);
    } else {
      foreign.remove(address);
    }
    String problem = problem(request, response);
    if (problem == null) {
      nextWarningMs.remove(address);
      return;
    }
    long now = nowMs.getAsLong();
    long graceMs = response.error() == ErrorCode.UNKNOWN_LEADER_EPOCH ? EPOCH_GRACE_MS : 0;
    if (nextWarningMs.computeIfAbsent(address, key -> now + graceMs) <= now) {
      nextWarningMs.put(address, now + WARNING_INTERVAL_MS);
      LOG.warn("Cannot use the controller at {}; retrying: {}", address, problem);
    }
  }

  private static @Nullable String problem(RaftRequest request, RaftResponse response) {
    return switch (response.error()) {
      case NETWORK_EXCEPTION ->
          response.body() instanceof RaftResponse.Message reason
              ? reason.text()
              : "connection refused";
      case INCONSISTENT_CLUSTER_ID -> "it was formatted with another cluster id";
      case CLUSTER_AUTHORIZATION_FAILED ->
          "this node's principal is not authorized. Add it to super.users on the controllers";
      case INCONSISTENT_VOTER_SET -> "its controller.quorum.voters differs from this node's";
      case UNKNOWN_LEADER_EPOCH -> "its epoch is older than this node's, so it may have lost data";
      case INVALID_REQUEST, UNKNOWN_SERVER_ERROR, UNKNOWN_TOPIC_ID ->
          "it answered " + request.getClass().getSimpleName() + " with " + response.error();
      default ->
          response.isOk()
                  || response.leader().epoch() >= 0
                  || !(request instanceof RaftRequest.Fetch)
              ? null
              : "it answered Fetch with " + response.error();
    };
  }

  void close() {
    connections.values().forEach(BrokerClient::close);
    connections.clear();
  }

  private static void close(@Nullable BrokerClient connection) {
    if (connection != null) {
      connection.close();
    }
  }

  private static RaftResponse toResponse(ApiKey api, @Nullable Throwable cause) {
    if (!(cause instanceof BrokerException failure)) {
      return networkError(
          cause instanceof IndexOutOfBoundsException
              ? "its " + api + " response has no partition"
              : String.valueOf(cause));
    }
    return switch (failure.kind()) {
      case UNSUPPORTED_VERSION ->
          RaftResponse.of(ErrorCode.UNSUPPORTED_VERSION, RaftResponse.Flag.EMPTY);
      case CONNECTION_REFUSED ->
          RaftResponse.of(ErrorCode.NETWORK_EXCEPTION, RaftResponse.Flag.CONNECTION_REFUSED);
      // The message starts with the address, which is logged anyway.
      default -> networkError(failure.getMessage().replaceFirst(".*?: ", ""));
    };
  }

  private static RaftResponse networkError(String reason) {
    return RaftResponse.of(ErrorCode.NETWORK_EXCEPTION, new RaftResponse.Message(reason));
  }
}
