package io.castellan.server.kafka.peers;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.LeaderAndIsr;
import io.castellan.kafka.protocol.message.StopReplica;
import io.castellan.kafka.protocol.message.UpdateMetadata;
import io.castellan.server.kafka.TopicPartition;
import io.castellan.server.kafka.cluster.BrokerImage;
import io.castellan.server.kafka.cluster.Outbox;
import io.castellan.server.kafka.interbroker.BrokerLink;
import io.castellan.server.kafka.interbroker.KnownVersions;
import io.castellan.server.kafka.interbroker.Reply;
import io.castellan.server.lane.Lane;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The controller's channel to one other broker. It sends one request at a time and retries it until
 * the broker responds or is gone. Owned by the controller lane.
 */
final class Peer {
  private static final Logger log = LoggerFactory.getLogger(Peer.class);
  private static final int RETRY_MS = 100;

  private final ControlRequests clusterRequests;
  private final Supplier<Map<Integer, BrokerImage>> liveBrokers;
  private final Peers.Outcomes outcomes;
  private final Lane lane;
  private final Outbox outbox;
  private BrokerImage broker;
  private BrokerLink link;
  private Pulse pulse;

  /**
   * Builds requests in the versions that the broker supports. Null until they have been negotiated.
   */
  private @Nullable ControlRequests requests;

  private boolean busy;
  private boolean failing;
  private boolean gone;

  /**
   * Opens the channel.
   *
   * @param startupGraceMs how long the broker may take to start listening
   */
  Peer(
      BrokerImage broker,
      Outbox outbox,
      BrokerLink link,
      ControlRequests requests,
      Supplier<Map<Integer, BrokerImage>> liveBrokers,
      Peers.Outcomes outcomes,
      Lane lane,
      long patienceMs) {
    this.broker = broker;
    this.outbox = outbox;
    this.link = link;
    this.clusterRequests = requests;
    this.liveBrokers = liveBrokers;
    this.outcomes = outcomes;
    this.lane = lane;
    this.pulse = pulse(patienceMs);
  }

  private Pulse pulse(long patienceMs) {
    return new Pulse(
        link,
        lane,
        patienceMs, // Bounded, because an unreachable broker should not stay leader.
        new Pulse.Outcomes() {
          @Override
          public void onGone() {
            outcomes.onPulse(broker.id(), true);
          }

          @Override
          public void onBack() {
            outcomes.onPulse(broker.id(), false);
          }
        });
  }

  /** Returns the broker's registration, including its epoch. */
  BrokerImage broker() {
    return broker;
  }

  /** Switches to the broker's new endpoint. A request in flight is resent there. */
  void onMoved(BrokerImage moved, BrokerLink there) {
    boolean wasGone = pulse.isGone();
    pulse.end();
    link.close();
    broker = moved;
    link = there;
    pulse = pulse(0);
    if (wasGone) {
      // The new probe does not know that the broker was down, so report the recovery here. Defer
      // it, because the controller is in the middle of executing an output.
      lane.execute(
          () -> {
            if (!gone) {
              outcomes.onPulse(moved.id(), false);
            }
          });
    }
  }

  /**
   * Returns whether this channel serves the given queue, which is replaced when the broker
   * restarts.
   */
  boolean hasOutbox(@Nullable Outbox other) {
    return outbox == other;
  }

  /** Sends the next queued request unless one is in flight. */
  void speak() {
    Outbox.Word word = busy || gone ? null : outbox.next();
    if (word != null) {
      busy = true;
      send(word);
    }
  }

  /** Closes the channel because the broker is gone or the controller has resigned. */
  void close() {
    gone = true;
    pulse.end();
    link.close();
  }

  /** Fetches the broker's supported API versions and then sends the request. */
  private void introduce(Outbox.Word word) {
    KnownVersions.ask(
        link,
        known ->
            lane.execute(
                () -> {
                  requests = clusterRequests.knownBy(known);
                  if (!gone) {
                    send(word);
                  }
                }),
        reason -> lane.execute(() -> onFailed(word, ApiKey.API_VERSIONS, reason)));
  }

  private void send(Outbox.Word word) {
    ControlRequests requests = this.requests;
    if (requests == null) {
      introduce(word);
      return;
    }
    if (word instanceof Outbox.Roles roles) {
      LeaderAndIsr.Request request = requests.roles(broker, roles, liveBrokers.get());
      int version = requests.versions().leaderAndIsr();
      send(
          word,
          ApiKey.LEADER_AND_ISR,
          version,
          request,
          LeaderAndIsr.Response.class,
          answer -> rolesTaken(roles, answer));
    } else if (word instanceof Outbox.News news) {
      send(
          word,
          ApiKey.UPDATE_METADATA,
          requests.versions().updateMetadata(),
          requests.news(broker, news, liveBrokers.get()),
          UpdateMetadata.Response.class,
          answer -> {
            ErrorCode error = ErrorCode.forCode(answer.errorCode());
            return () -> check(ApiKey.UPDATE_METADATA, error);
          });
    } else if (word instanceof Outbox.Stops stops) {
      send(
          word,
          ApiKey.STOP_REPLICA,
          requests.versions().stopReplica(),
          requests.stops(broker, stops.stops()),
          StopReplica.Response.class,
          answer -> stopped(stops, answer));
    }
  }

  /**
   * Sends a request and retries until it gets a response.
   *
   * @param responseReader extracts a task for the lane from the response, which is valid only
   *     during the call
   */
  private <Q extends Record, R extends Record> void send(
      Outbox.Word word,
      ApiKey api,
      int version,
      Q request,
      Class<R> answerType,
      Function<R, Runnable> reader) {
    link.send(
        api,
        version,
        request,
        answerType,
        new Reply<R>() {
          @Override
          public void onAnswer(R answer) {
            Runnable outcome = reader.apply(answer);
            lane.execute(() -> onDone(outcome));
          }

          @Override
          public void onFailure(String reason) {
            lane.execute(() -> onFailed(word, api, reason));
          }
        });
  }

  private void onDone(Runnable outcome) {
    if (gone) {
      return;
    }
    busy = false;
    failing = false;
    outcome.run();
    speak();
  }

  private void onFailed(Outbox.Word word, ApiKey api, String reason) {
    if (gone) {
      return;
    }
    if (!failing) {
      failing = true;
      log.warn(
          "Controller request failed, retrying broker={} request={} reason={}",
          broker.id(),
          api,
          reason);
    }
    var unused =
        lane.schedule(
            RETRY_MS,
            () -> {
              if (!gone) {
                send(word);
              }
            });
  }

  private Runnable rolesTaken(Outbox.Roles roles, LeaderAndIsr.Response answer) {
    ErrorCode error = ErrorCode.forCode(answer.errorCode());
    Map<TopicPartition, ErrorCode> errors = new HashMap<>();
    answer
        .partitionErrors()
        .forEach(
            one ->
                errors.put(
                    new TopicPartition(one.topicName(), one.partitionIndex()),
                    ErrorCode.forCode(one.errorCode())));
    // Since version 5, topics are identified only by ID.
    Map<Uuid, String> names = new HashMap<>();
    roles
        .decisions()
        .forEach(decision -> names.put(decision.topicId(), decision.topicPartition().topic()));
    for (LeaderAndIsr.Response.TopicError topic : answer.topics()) {
      String name = names.get(topic.topicId());
      if (name != null) {
        topic
            .partitionErrors()
            .forEach(
                one ->
                    errors.put(
                        new TopicPartition(name, one.partitionIndex()),
                        ErrorCode.forCode(one.errorCode())));
      }
    }
    return () -> {
      if (check(ApiKey.LEADER_AND_ISR, error)) {
        outcomes.onRoles(broker.id(), roles.decisions(), errors);
      }
    };
  }

  private Runnable stopped(Outbox.Stops stops, StopReplica.Response answer) {
    ErrorCode error = ErrorCode.forCode(answer.errorCode());
    Map<TopicPartition, ErrorCode> errors = new HashMap<>();
    answer
        .partitionErrors()
        .forEach(
            one ->
                errors.put(
                    new TopicPartition(one.topicName(), one.partitionIndex()),
                    ErrorCode.forCode(one.errorCode())));
    return () -> {
      if (check(ApiKey.STOP_REPLICA, error)) {
        outcomes.onStopped(broker.id(), stops.stops(), errors);
      }
    };
  }

  /**
   * Returns whether the request as a whole succeeded. If not, the broker has a new epoch or knows a
   * newer controller, and ZooKeeper will report either.
   */
  private boolean check(ApiKey api, ErrorCode error) {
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
