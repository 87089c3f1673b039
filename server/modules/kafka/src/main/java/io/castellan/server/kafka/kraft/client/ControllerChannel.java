package io.castellan.server.kafka.kraft.client;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.RequestHeader;
import io.castellan.kafka.protocol.schema.Api;
import io.castellan.server.config.HostPort;
import io.castellan.server.config.RetryBackoff;
import io.castellan.server.kafka.raft.core.LeaderAndEpoch;
import io.castellan.server.kafkaclient.BrokerApiVersions;
import io.castellan.server.kafkaclient.BrokerClient;
import io.castellan.server.kafkaclient.BrokerClientConfig;
import io.castellan.server.kafkaclient.BrokerException;
import io.castellan.server.kafkaclient.KafkaCall;
import io.castellan.server.lane.Lane;
import java.io.IOException;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;

/**
 * Sends requests to the active controller over one connection, and repeats them until a controller
 * responds or their time is up. Owned by a lane, on which the callbacks run; any thread may send.
 *
 * <p>A request whose response was lost may have been committed, so the controller can see it twice,
 * and a failure does not mean that nothing changed. Retries may also reorder requests. A timeout of
 * 0 allows a single attempt.
 */
public final class ControllerChannel implements AutoCloseable {
  private static final RetryBackoff BACKOFF = new RetryBackoff(25, 400);
  private static final int MAX_RESPONSE_BYTES = 100 << 20;

  /** Builds a request for the controller that it is about to go to. */
  public interface Builder {
    /**
     * Returns the request.
     *
     * @param version the highest version of the request that both sides know
     * @throws IllegalArgumentException if the controller cannot take it
     */
    Record build(int version, BrokerApiVersions versions);
  }

  /** Why a request got no response. */
  public static final class Failure extends IOException {
    private static final long serialVersionUID = 1;

    private final ErrorCode error;

    Failure(ErrorCode error, String reason) {
      super(reason);
      this.error = error;
    }

    /** Returns {@code REQUEST_TIMED_OUT} or {@code UNSUPPORTED_VERSION}. */
    public ErrorCode error() {
      return error;
    }
  }

  private final ControllerFinder controllers;
  private final Lane lane;
  private final BrokerClientConfig config;
  private final Set<Call<?>> backingOff = new LinkedHashSet<>();
  private @Nullable BrokerClient client;
  private @Nullable LeaderAndEpoch connectedTo;
  private @Nullable BrokerApiVersions versions;
  private Consumer<BrokerApiVersions> onVersions = known -> {};
  private boolean closed;

  /**
   * Creates a channel, which connects on first use and gives up on a connection that is silent for
   * {@code timeoutMs}.
   */
  public ControllerChannel(
      ControllerFinder controllers, Lane lane, String clientId, int timeoutMs) {
    this.controllers = controllers;
    this.lane = lane;
    this.config = new BrokerClientConfig(clientId, timeoutMs, timeoutMs, MAX_RESPONSE_BYTES);
  }

  /** Sets the callback for the API versions of each controller that this channel connects to. */
  public void onVersions(Consumer<BrokerApiVersions> listener) {
    lane.execute(() -> onVersions = listener);
  }

  /**
   * Sends a request.
   *
   * @param errorCode returns a response's error; the request is repeated after {@code
   *     NOT_CONTROLLER}
   */
  public <R extends Record> void send(
      Class<R> responseType,
      Builder request,
      ToIntFunction<R> errorCode,
      long timeoutMs,
      Consumer<R> onResponse,
      Consumer<Failure> onFailure) {
    lane.execute(() ->
        new Call<>(
                responseType,
                request,
                errorCode,
                lane.clock().monotonicMs() + timeoutMs,
                onResponse,
                onFailure)
            .attempt());
  }

  /** Sends an admin call in the same way. */
  public <R extends Record, T> void send(
      KafkaCall<R, T> call,
      ToIntFunction<T> errorCode,
      long timeoutMs,
      Consumer<T> onResult,
      Consumer<Failure> onFailure) {
    send(
        call.responseType(),
        (version, accepted) -> {
          if (version < call.minVersion() || version > call.maxVersion()) {
            throw new IllegalArgumentException("Cannot send " + call.api() + " v" + version);
          }
          return call.request().apply(version);
        },
        response -> errorCode.applyAsInt(call.convert().apply(response)),
        timeoutMs,
        response -> onResult.accept(call.convert().apply(response)),
        onFailure);
  }

  /** Sends what is waiting to a new leader at once, and what is in flight to an old one again. */
  public void onLeaderChange() {
    if (!controllers.raft().leader().equals(connectedTo)) {
      disconnect();
    }
    for (Call<?> call : List.copyOf(backingOff)) {
      call.failures = 0;
      call.resume();
    }
  }

  private @Nullable BrokerClient connect() {
    LeaderAndEpoch leader = controllers.raft().leader();
    if (client == null || !leader.equals(connectedTo)) {
      disconnect();
      HostPort address = controllers.raft().leaderAddress();
      if (address != null) {
        client = controllers.clients().apply(address, config);
        connectedTo = leader;
      }
    }
    return client;
  }

  private void disconnect() {
    if (client != null) {
      client.close();
    }
    client = null;
    connectedTo = null;
    versions = null;
  }

  /** Closes the connection. Requests that have no response yet get none. */
  @Override
  public void close() {
    lane.execute(() -> {
      closed = true;
      disconnect();
    });
  }

  private final class Call<R extends Record> {
    private final Class<R> responseType;
    private final ApiKey api;
    private final Builder request;
    private final ToIntFunction<R> errorCode;
    private final long deadlineMs;
    private final Consumer<R> onResponse;
    private final Consumer<Failure> onFailure;
    private int failures;

    Call(
        Class<R> responseType,
        Builder request,
        ToIntFunction<R> errorCode,
        long deadlineMs,
        Consumer<R> onResponse,
        Consumer<Failure> onFailure) {
      this.responseType = responseType;
      this.api = responseType.getAnnotation(Api.class).value();
      this.request = request;
      this.errorCode = errorCode;
      this.deadlineMs = deadlineMs;
      this.onResponse = onResponse;
      this.onFailure = onFailure;
    }

    void attempt() {
      if (closed) {
        return;
      }
      if (controllers.isLocal()) {
        send(
            BrokerApiVersions.OWN,
            (version, body) ->
                controllers.callLocal(
                    new RequestHeader(api, version.shortValue(), 0, config.clientId()),
                    body,
                    responseType,
                    response -> lane.execute(() -> complete(response))));
        return;
      }
      BrokerClient remote = connect();
      if (remote == null) {
        retry("the quorum has no known leader");
      } else if (versions != null) {
        send(
            versions,
            (version, body) ->
                remote.send(
                    api,
                    version,
                    body,
                    responseType,
                    response -> lane.execute(() -> complete(response)),
                    retrier(remote)));
      } else {
        remote.negotiate(
            accepted ->
                lane.execute(() -> {
                  if (remote == client) {
                    versions = accepted;
                    onVersions.accept(accepted);
                  }
                  attempt();
                }),
            retrier(remote));
      }
    }

    private void send(BrokerApiVersions accepted, BiConsumer<Integer, Record> sender) {
      int version = accepted.nearest(api, api.maxVersion());
      Record body;
      try {
        if (!api.serves(version)) {
          throw new IllegalArgumentException("The controller does not support " + api);
        }
        body = request.build(version, accepted);
      } catch (IllegalArgumentException e) {
        onFailure.accept(
            new Failure(ErrorCode.UNSUPPORTED_VERSION, String.valueOf(e.getMessage())));
        return;
      }
      sender.accept(version, body);
    }

    private Consumer<BrokerException> retrier(BrokerClient remote) {
      return failure ->
          lane.execute(() -> {
            if (remote == client) {
              disconnect(); // The next process at this address may be another release.
            }
            retry(failure.getMessage());
          });
    }

    private void complete(@Nullable R response) {
      if (response == null || errorCode.applyAsInt(response) == ErrorCode.NOT_CONTROLLER.code()) {
        retry("the quorum's leader is not the active controller");
      } else if (!closed) {
        onResponse.accept(response);
      }
    }

    private void retry(String reason) {
      if (closed) {
        return;
      }
      if (lane.clock().monotonicMs() >= deadlineMs) {
        onFailure.accept(
            new Failure(ErrorCode.REQUEST_TIMED_OUT, "No controller responded: " + reason));
        return;
      }
      backingOff.add(this);
      lane.schedule(BACKOFF.delayMs(++failures), this::resume);
    }

    void resume() {
      if (backingOff.remove(this)) {
        attempt();
      }
    }
  }
}
