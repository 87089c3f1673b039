package io.castellan.server.kafka.kraft.broker;

import static java.util.Objects.requireNonNull;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.BrokerHeartbeat;
import io.castellan.kafka.protocol.message.BrokerRegistration;
import io.castellan.server.config.BrokerConfig;
import io.castellan.server.config.KraftSettings;
import io.castellan.server.config.QuorumWaitLimit;
import io.castellan.server.kafka.common.BrokerClusterJoinException;
import io.castellan.server.kafka.common.UuidGenerator;
import io.castellan.server.kafka.kraft.client.ControllerChannel;
import io.castellan.server.kafka.kraft.image.KraftFeatures;
import io.castellan.server.kafka.kraft.image.Registrations;
import io.castellan.server.kafka.log.dir.LogDirectory;
import io.castellan.server.kafka.metadata.BrokerEndpoint;
import io.castellan.server.kafka.partition.LogDirectories;
import io.castellan.server.lane.Lane;
import io.castellan.server.lane.ScheduledTaskHandle;
import io.castellan.server.logging.StartupProgress;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Registers the broker, sends its heartbeats, and asks for its controlled shutdown (KIP-631). Owned
 * by the lane.
 */
final class BrokerSession {
  private static final Logger log = LoggerFactory.getLogger(BrokerSession.class);

  private static final int REGISTRATION_RETRY_MS = 250;
  private static final int SHUTDOWN_POLL_MS = 50;
  private static final int SHUTDOWN_TIMEOUT_MS = 60_000;

  /** The first BrokerRegistration version that accepts a feature whose range starts at 0. */
  private static final int FIRST_WITH_LEVEL_0 = 4;

  private final BrokerConfig config;
  private final KraftSettings settings;
  private final LogDirectories directories;
  private final ControllerChannel channel;
  private final AppliedOffset applied;
  private final Lane lane;
  private final @Nullable QuorumWaitLimit waitLimit;

  /** Lets the controller tell a repeated registration from that of another process with this id. */
  private final Uuid incarnation = UuidGenerator.next();

  private final CompletableFuture<Void> mayStop = new CompletableFuture<>();
  private volatile long epoch = -1;
  private volatile long lastResponseMs;
  private @Nullable ScheduledTaskHandle nextHeartbeat;
  private boolean inFlight;
  private boolean isDue;
  private boolean isReady;
  private boolean wantsFence;
  private boolean isFenced = true;
  private boolean isFailing;
  private long stoppingSinceMs = -1;

  /** How many failed directories the controller knows of, and since when it has lacked one. */
  private int reportedFailures;

  private long unreportedSinceMs = -1;

  BrokerSession(
      BrokerConfig config,
      LogDirectories directories,
      ControllerChannel channel,
      AppliedOffset applied,
      Lane lane) {
    this.config = config;
    this.settings = requireNonNull(config.kraft());
    this.directories = directories;
    this.channel = channel;
    this.applied = applied;
    this.lane = lane;
    this.waitLimit = QuorumWaitLimit.of(config.settings());
  }

  /** Returns the epoch of the registration, or -1. Thread-safe. */
  long epoch() {
    return epoch;
  }

  Uuid incarnation() {
    return incarnation;
  }

  /** Returns whether the controller has responded within a session. Thread-safe. */
  boolean isConnected() {
    return epoch >= 0
        && lane.clock().monotonicMs() - lastResponseMs <= settings.session().timeoutMs();
  }

  /**
   * Returns a future that completes like the given one, unless the time for the quorum runs out.
   * Thread-safe.
   */
  CompletableFuture<Void> awaitQuorum(CompletableFuture<Void> caughtUp) {
    CompletableFuture<Void> result = caughtUp.copy();
    if (waitLimit != null) {
      String message = waitLimit.message();
      Runnable giveUp = () -> result.completeExceptionally(new BrokerClusterJoinException(message));
      lane.execute(() -> lane.schedule(settings.session().registrationTimeoutMs(), giveUp));
    }
    return result;
  }

  /**
   * Registers the broker, or amends its registration.
   *
   * @param previousEpoch the epoch whose records the logs still have in full, or -1 (KIP-966)
   * @param done receives null, or why the registration has failed
   */
  void register(
      List<BrokerEndpoint> endpoints, long previousEpoch, Consumer<@Nullable String> done) {
    if (epoch < 0) {
      // The controller may commit the registration although its response is lost. Directories that
      // kept the old epoch would then look like a restored backup at the next start.
      directories.setBrokerEpoch(-1);
    }
    register(
        endpoints,
        previousEpoch,
        lane.clock().monotonicMs() + settings.session().registrationTimeoutMs(),
        done);
  }

  private void register(
      List<BrokerEndpoint> endpoints,
      long previousEpoch,
      long deadlineMs,
      Consumer<@Nullable String> done) {
    channel.send(
        BrokerRegistration.Response.class,
        (version, versions) -> registration(version, endpoints, previousEpoch),
        BrokerRegistration.Response::errorCode,
        settings.session().timeoutMs(),
        response -> {
          ErrorCode error = ErrorCode.forCode(response.errorCode());
          if (error == ErrorCode.NONE) {
            epoch = response.brokerEpoch();
            lastResponseMs = lane.clock().monotonicMs();
            directories.setBrokerEpoch(epoch);
            StartupProgress.lacksQuorum(false);
            log.info("Registered with the controller broker={} epoch={}", settings.nodeId(), epoch);
            heartbeatNow();
            done.accept(null);
          } else if ((error == ErrorCode.DUPLICATE_BROKER_REGISTRATION
                  || error == ErrorCode.CLUSTER_AUTHORIZATION_FAILED
                  || error == ErrorCode.UNKNOWN_SERVER_ERROR
                  || error == ErrorCode.REQUEST_TIMED_OUT)
              && lane.clock().monotonicMs() < deadlineMs) {
            // The session of a process that was killed has to expire first, or an ACL to arrive.
            lane.schedule(
                REGISTRATION_RETRY_MS, () -> register(endpoints, previousEpoch, deadlineMs, done));
          } else {
            done.accept(
                "The controller refused to register broker "
                    + settings.nodeId()
                    + " ("
                    + error
                    + "). "
                    + remedy(error));
          }
        },
        failure -> {
          long nowMs = lane.clock().monotonicMs();
          QuorumWaitLimit limit = epoch < 0 ? waitLimit : null;
          long nextDeadlineMs =
              limit != null ? deadlineMs : nowMs + settings.session().registrationTimeoutMs();
          if (limit != null && nowMs >= deadlineMs) {
            done.accept(limit.message());
            return;
          }
          log.warn("Cannot register with the controller; retrying. {}", failure.getMessage());
          lane.schedule(
              REGISTRATION_RETRY_MS,
              () -> register(endpoints, previousEpoch, nextDeadlineMs, done));
        });
  }

  private static String remedy(ErrorCode error) {
    return switch (error) {
      case DUPLICATE_BROKER_REGISTRATION ->
          "Another broker is running with this node.id. Stop it, or change node.id";
      case INCONSISTENT_CLUSTER_ID ->
          "meta.properties names another cluster. Check the controllers' addresses, or use empty directories";
      case INVALID_REGISTRATION ->
          "A directory.id in meta.properties may be another broker's. Do not copy that file between nodes";
      case CLUSTER_AUTHORIZATION_FAILED ->
          "Give this broker's principal ClusterAction, or add it to super.users on the controllers";
      default -> "See the active controller's log";
    };
  }

  private BrokerRegistration.Request registration(
      int version, List<BrokerEndpoint> endpoints, long previousEpoch) {
    return new BrokerRegistration.Request(
        settings.nodeId(),
        settings.clusterId(),
        incarnation,
        endpoints.stream()
            .map(e ->
                new BrokerRegistration.Request.Listener(
                    e.listener(),
                    e.host(),
                    e.port(),
                    Registrations.protocolId(e.securityProtocol())))
            .toList(),
        KraftFeatures.SUPPORTED.entrySet().stream()
            .filter(f -> version >= FIRST_WITH_LEVEL_0 || f.getValue().min() > 0)
            .map(f ->
                new BrokerRegistration.Request.Feature(
                    f.getKey(), (short) f.getValue().min(), (short) f.getValue().max()))
            .toList(),
        config.identity().rack(),
        false,
        ids(directories.online().stream().map(LogDirectory::path).toList()),
        previousEpoch);
  }

  private List<Uuid> ids(Collection<Path> paths) {
    return paths.stream().map(settings.directoryIds()::get).filter(Objects::nonNull).toList();
  }

  /** Asks to be unfenced. The replicas must have their roles, and the listeners must accept. */
  void onReady() {
    isReady = true;
    heartbeatNow();
  }

  void setWantsFence(boolean wanted) {
    wantsFence = wanted;
    heartbeatNow();
  }

  /** Sends a heartbeat without waiting for its interval, because there is news. */
  void heartbeatNow() {
    isDue = true;
    if (inFlight || epoch < 0 || mayStop.isDone()) {
      return;
    }
    if (nextHeartbeat != null) {
      nextHeartbeat.cancel();
    }
    inFlight = true;
    isDue = false;
    // Counted before the request is built, so that its response never passes for the report of a
    // directory that has failed since.
    int failures = directories.offline().size();
    if (failures > reportedFailures && unreportedSinceMs < 0) {
      unreportedSinceMs = lane.clock().monotonicMs();
    }
    channel.send(
        BrokerHeartbeat.Response.class,
        (version, versions) ->
            new BrokerHeartbeat.Request(
                settings.nodeId(),
                epoch,
                applied.get(),
                !isReady || wantsFence,
                stoppingSinceMs >= 0,
                version >= 1 ? ids(directories.offline()) : List.of(),
                version >= 2 && isReady ? ids(directories.cordoned()) : null),
        BrokerHeartbeat.Response::errorCode,
        settings.session().heartbeatIntervalMs(),
        response -> onResponse(response, failures),
        failure -> onFailure(String.valueOf(failure.getMessage())));
  }

  private void onResponse(BrokerHeartbeat.Response response, int failures) {
    ErrorCode error = ErrorCode.forCode(response.errorCode());
    if (error != ErrorCode.NONE) {
      onFailure(
          error == ErrorCode.STALE_BROKER_EPOCH
              ? "The broker has been unregistered. Restart it to register it again"
              : error.toString());
      return;
    }
    if (isFailing) {
      log.info("The controller responds to heartbeats again");
    }
    if (response.isFenced() && !isFenced && !wantsFence && stoppingSinceMs < 0) {
      log.warn("The controller has fenced this broker");
    }
    reportedFailures = failures;
    unreportedSinceMs = -1;
    isFailing = false;
    isFenced = response.isFenced();
    lastResponseMs = lane.clock().monotonicMs();
    if (response.shouldShutDown()) {
      mayStop.complete(null);
    }
    scheduleHeartbeat();
  }

  private void onFailure(String reason) {
    if (unreportedSinceMs >= 0
        && directories.hasFailedSinceStartup()
        && lane.clock().monotonicMs() - unreportedSinceMs
            > settings.session().dirFailureTimeoutMs()) {
      // This is deliberately not caught, and stops the broker. As long as it runs, the partitions
      // in the failed directory get no other leader (KIP-858).
      throw new IllegalStateException(
          "A log directory has failed, and no controller could be told within log.dir.failure.timeout.ms");
    }
    if (!isFailing) {
      log.warn("A heartbeat has failed; retrying. {}", reason);
    }
    isFailing = true;
    scheduleHeartbeat();
  }

  private void scheduleHeartbeat() {
    inFlight = false;
    nextHeartbeat =
        lane.schedule(
            isDue
                ? 0
                : stoppingSinceMs >= 0
                    ? SHUTDOWN_POLL_MS
                    : settings.session().heartbeatIntervalMs(),
            this::heartbeatNow);
  }

  /**
   * Returns a future that completes when the broker may stop, or the controllers are out of reach.
   */
  CompletableFuture<Void> shutDown() {
    stoppingSinceMs = lane.clock().monotonicMs();
    heartbeatNow();
    checkShutdown();
    return mayStop;
  }

  private void checkShutdown() {
    long nowMs = lane.clock().monotonicMs();
    if (mayStop.isDone()) {
      return;
    }
    // This is long enough for an election. When the whole cluster stops, its last brokers find no
    // quorum, and must not wait for one.
    long patienceMs =
        (long) settings.quorum().fetchTimeoutMs() + settings.quorum().electionTimeoutMs();
    if (!isConnected()
        || nowMs - Math.max(stoppingSinceMs, lastResponseMs) > patienceMs
        || nowMs - stoppingSinceMs > SHUTDOWN_TIMEOUT_MS) {
      log.warn("Stopping without a controlled shutdown, because no controller has confirmed one");
      mayStop.complete(null);
    } else {
      lane.schedule(SHUTDOWN_POLL_MS, this::checkShutdown);
    }
  }
}
