package io.castellan.server.kafka.zk.channel;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.LeaderAndIsr;
import io.castellan.kafka.protocol.message.StopReplica;
import io.castellan.kafka.protocol.message.UpdateMetadata;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.controller.core.ControllerToBrokerQueue;
import io.castellan.server.kafka.controller.core.EarlyFailover;
import io.castellan.server.kafka.interbroker.BrokerLivenessProbe;
import io.castellan.server.kafka.metadata.BrokerImage;
import io.castellan.server.kafkaclient.BrokerClient;
import io.castellan.server.lane.Lane;
import io.castellan.server.metrics.ConcurrentSummaryMetric;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The controller's channel to one other broker. It sends one request at a time and retries it until
 * the broker responds or is gone. Owned by the controller lane.
 */
final class BrokerChannel {
  private static final Logger log = LoggerFactory.getLogger(BrokerChannel.class);
  private static final int RETRY_MS = 100;

  private final ControllerRequestBuilder defaultRequestBuilder;
  private final Supplier<Map<Integer, BrokerImage>> liveBrokers;
  private final ControllerChannelManager.ResponseListener listener;
  private final EarlyFailover failover;
  private final Lane lane;
  private final ControllerToBrokerQueue queue;
  private BrokerImage broker;
  private BrokerClient client;
  private BrokerLivenessProbe livenessProbe;

  /**
   * Builds requests in the API versions that the broker supports. Null until those versions have
   * been negotiated.
   */
  private @Nullable ControllerRequestBuilder requestBuilder;

  private final ConcurrentSummaryMetric queueMicros = new ConcurrentSummaryMetric();

  /** Since when the next request has been waiting, or null if none is. */
  private @Nullable Long waitingSinceNanos;

  private boolean requestInFlight;
  private boolean failing;
  private boolean closed;

  /**
   * Opens the channel.
   *
   * @param startupGraceMs how long the broker may take to start listening
   */
  BrokerChannel(
      BrokerImage broker,
      ControllerToBrokerQueue queue,
      BrokerClient client,
      ControllerRequestBuilder requestBuilder,
      Supplier<Map<Integer, BrokerImage>> liveBrokers,
      ControllerChannelManager.ResponseListener listener,
      EarlyFailover failover,
      Lane lane,
      long startupGraceMs) {
    this.broker = broker;
    this.queue = queue;
    this.client = client;
    this.defaultRequestBuilder = requestBuilder;
    this.liveBrokers = liveBrokers;
    this.listener = listener;
    this.failover = failover;
    this.lane = lane;
    this.livenessProbe = startLivenessProbe(startupGraceMs);
  }

  private BrokerLivenessProbe startLivenessProbe(long startupGraceMs) {
    return new BrokerLivenessProbe(
        client,
        lane,
        // Use a finite startup grace period, so that a broker that never responds is eventually
        // reported as down and loses its leaderships.
        startupGraceMs,
        new BrokerLivenessProbe.LivenessListener() {
          @Override
          public void onRefused() {
            failover.suspect(broker.id());
          }

          @Override
          public void onResponded() {
            if (failover.clear(broker.id())) {
              listener.onLivenessChanged(broker.id(), false);
            }
          }
        });
  }

  /** Returns the broker's registration, including its epoch. */
  BrokerImage broker() {
    return broker;
  }

  /** Switches to the broker's new endpoint. A request in flight is resent there. */
  void onEndpointChanged(BrokerImage updatedBroker, BrokerClient newClient) {
    livenessProbe.stop();
    client.close();
    broker = updatedBroker;
    client = newClient;
    livenessProbe = startLivenessProbe(0);
  }

  /**
   * Returns whether this channel sends the requests of the given queue. The controller creates a
   * new request queue for a broker when that broker restarts.
   */
  boolean usesQueue(@Nullable ControllerToBrokerQueue other) {
    return queue == other;
  }

  /** Sends the next queued request unless one is in flight. */
  void sendNext() {
    ControllerToBrokerQueue.QueuedRequest queued = requestInFlight || closed ? null : queue.next();
    long nowNanos = lane.clock().nanoTime();
    long sinceNanos = waitingSinceNanos == null || queued != null ? nowNanos : waitingSinceNanos;
    if (queued != null) {
      queueMicros.add(
          waitingSinceNanos == null
              ? 0
              : TimeUnit.NANOSECONDS.toMicros(nowNanos - waitingSinceNanos));
      requestInFlight = true;
      send(queued);
    }
    waitingSinceNanos = queue.size() == 0 ? null : sinceNanos;
  }

  ChannelStats stats() {
    return new ChannelStats(broker.id(), queue.size(), queueMicros);
  }

  /** Closes the channel because the broker is gone or the controller has resigned. */
  void close() {
    closed = true;
    livenessProbe.stop();
    client.close();
  }

  /** Fetches the broker's supported API versions and then sends the request. */
  private void negotiateVersions(ControllerToBrokerQueue.QueuedRequest queued) {
    client.negotiate(
        supported ->
            lane.execute(() -> {
              requestBuilder = defaultRequestBuilder.limitedTo(supported);
              if (!closed) {
                send(queued);
              }
            }),
        failure -> lane.execute(() -> onFailed(queued, ApiKey.API_VERSIONS, failure.getMessage())));
  }

  private void send(ControllerToBrokerQueue.QueuedRequest queued) {
    ControllerRequestBuilder requestBuilder = this.requestBuilder;
    if (requestBuilder == null) {
      negotiateVersions(queued);
      return;
    }
    if (queued instanceof ControllerToBrokerQueue.LeaderAndIsrBatch leaderAndIsr) {
      LeaderAndIsr.Request request =
          requestBuilder.leaderAndIsr(broker, leaderAndIsr, liveBrokers.get());
      int version = requestBuilder.versions().leaderAndIsr();
      send(
          queued,
          ApiKey.LEADER_AND_ISR,
          version,
          request,
          LeaderAndIsr.Response.class,
          LeaderAndIsr.Response::errorCode,
          response -> readLeaderAndIsrResponse(leaderAndIsr, response));
    } else if (queued instanceof ControllerToBrokerQueue.UpdateMetadataBatch metadata) {
      send(
          queued,
          ApiKey.UPDATE_METADATA,
          requestBuilder.versions().updateMetadata(),
          requestBuilder.updateMetadata(broker, metadata, liveBrokers.get()),
          UpdateMetadata.Response.class,
          UpdateMetadata.Response::errorCode,
          response -> {
            ErrorCode error = ErrorCode.forCode(response.errorCode());
            return () -> checkTopLevelError(ApiKey.UPDATE_METADATA, error);
          });
    } else if (queued instanceof ControllerToBrokerQueue.StopReplicaBatch stops) {
      send(
          queued,
          ApiKey.STOP_REPLICA,
          requestBuilder.versions().stopReplica(),
          requestBuilder.stopReplica(broker, stops.stops()),
          StopReplica.Response.class,
          StopReplica.Response::errorCode,
          response -> readStopReplicaResponse(stops, response));
    }
  }

  /**
   * Sends a request and retries until it gets a response.
   *
   * @param responseReader reads the response and returns a task to run on the lane; it must not
   *     keep the response, which is valid only during the call
   */
  private <Q extends Record, R extends Record> void send(
      ControllerToBrokerQueue.QueuedRequest queued,
      ApiKey api,
      int version,
      Q request,
      Class<R> responseType,
      ToIntFunction<R> errorCode,
      Function<R, Runnable> responseReader) {
    client.send(
        api,
        version,
        request,
        responseType,
        response -> {
          ErrorCode error = ErrorCode.forCode((short) errorCode.applyAsInt(response));
          if (error == ErrorCode.CLUSTER_AUTHORIZATION_FAILED) {
            // The broker needs this request once the controller has its ACL.
            lane.execute(() -> onFailed(queued, api, error.name()));
            return;
          }
          Runnable completion = responseReader.apply(response);
          lane.execute(() -> onCompleted(completion));
        },
        failure -> lane.execute(() -> onFailed(queued, api, failure.getMessage())));
  }

  private void onCompleted(Runnable completion) {
    if (closed) {
      return;
    }
    requestInFlight = false;
    failing = false;
    completion.run();
    sendNext();
  }

  private void onFailed(ControllerToBrokerQueue.QueuedRequest queued, ApiKey api, String reason) {
    if (closed) {
      return;
    }
    if (!failing) {
      failing = true;
      log.warn(
          "Controller failed to send a request to a broker and will retry broker={} request={}"
              + " reason={}",
          broker.id(),
          api,
          reason);
    }
    var _ =
        lane.schedule(
            RETRY_MS,
            () -> {
              if (!closed) {
                send(queued);
              }
            });
  }

  private Runnable readLeaderAndIsrResponse(
      ControllerToBrokerQueue.LeaderAndIsrBatch leaderAndIsr, LeaderAndIsr.Response response) {
    ErrorCode error = ErrorCode.forCode(response.errorCode());
    Map<TopicPartition, ErrorCode> errors = new HashMap<>();
    response
        .partitionErrors()
        .forEach(partitionError ->
            errors.put(
                new TopicPartition(partitionError.topicName(), partitionError.partitionIndex()),
                ErrorCode.forCode(partitionError.errorCode())));
    // From version 5 on, a LeaderAndIsr response identifies topics only by ID, so map the IDs back
    // to names.
    Map<Uuid, String> names = new HashMap<>();
    leaderAndIsr
        .updates()
        .forEach(update -> names.put(update.topicId(), update.topicPartition().topic()));
    for (LeaderAndIsr.Response.TopicError topic : response.topics()) {
      String name = names.get(topic.topicId());
      if (name != null) {
        topic
            .partitionErrors()
            .forEach(partitionError ->
                errors.put(
                    new TopicPartition(name, partitionError.partitionIndex()),
                    ErrorCode.forCode(partitionError.errorCode())));
      }
    }
    return () -> {
      if (checkTopLevelError(ApiKey.LEADER_AND_ISR, error)) {
        listener.onLeaderAndIsrResponse(broker.id(), leaderAndIsr.updates(), errors);
      }
    };
  }

  private Runnable readStopReplicaResponse(
      ControllerToBrokerQueue.StopReplicaBatch stops, StopReplica.Response response) {
    ErrorCode error = ErrorCode.forCode(response.errorCode());
    Map<TopicPartition, ErrorCode> errors = new HashMap<>();
    response
        .partitionErrors()
        .forEach(partitionError ->
            errors.put(
                new TopicPartition(partitionError.topicName(), partitionError.partitionIndex()),
                ErrorCode.forCode(partitionError.errorCode())));
    return () -> {
      if (checkTopLevelError(ApiKey.STOP_REPLICA, error)) {
        listener.onStopReplicaResponse(broker.id(), stops.stops(), errors);
      }
    };
  }

  /**
   * Returns whether the response has no top-level error. A top-level error means that the broker
   * has a new broker epoch or knows of a newer controller. This controller learns of either change
   * from ZooKeeper, so the error is only logged here.
   */
  private boolean checkTopLevelError(ApiKey api, ErrorCode error) {
    if (error != ErrorCode.NONE) {
      log.warn(
          "Broker rejected a controller request broker={} request={} error={}",
          broker.id(),
          api,
          error);
    }
    return error == ErrorCode.NONE;
  }
}
