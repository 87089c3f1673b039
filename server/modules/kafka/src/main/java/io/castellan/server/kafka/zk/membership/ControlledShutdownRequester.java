package io.castellan.server.kafka.zk.membership;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.ControlledShutdown;
import io.castellan.server.config.ControllerSettings;
import io.castellan.server.kafka.interbroker.ControllerRpcVersions;
import io.castellan.server.kafka.membership.MetadataCache;
import io.castellan.server.kafka.zk.controller.BrokerMembershipConfig;
import io.castellan.server.kafkaclient.BrokerClient;
import io.castellan.server.lane.Lane;
import io.castellan.server.lane.ScheduledTaskHandle;
import io.castellan.server.text.NumberAndTimeFormatter;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Asks the controller to move leadership away from this broker before it stops, so that clients do
 * not wait for failure detection. Owned by the controller lane.
 */
final class ControlledShutdownRequester {
  private static final Logger log = LoggerFactory.getLogger(ControlledShutdownRequester.class);

  private static final int MIN_TIMEOUT_MS = 1000;

  private final MetadataCache metadataCache;
  private final ZkControllerClient controllerClient;
  private final RemoteControllerConnection controller;
  private final int version;
  private final long backoffMs;
  private final Lane lane;
  private final Runnable done;
  private int attemptsLeft;
  private @Nullable ScheduledTaskHandle timeout;

  private ControlledShutdownRequester(
      BrokerMembershipConfig membershipConfig,
      MetadataCache metadataCache,
      ZkControllerClient controllerClient,
      Lane lane,
      Runnable done) {
    ControllerSettings.Shutdown settings = membershipConfig.config().controller().shutdown();
    this.metadataCache = metadataCache;
    this.controllerClient = controllerClient;
    this.controller = controllerClient.connection();
    this.version =
        ControllerRpcVersions.of(membershipConfig.interBrokerVersion()).controlledShutdown();
    this.attemptsLeft = settings.attempts();
    this.backoffMs = settings.backoffMs();
    this.lane = lane;
    this.done = done;
  }

  /**
   * Starts a controlled shutdown if it is enabled. May be called from any thread.
   *
   * @return a future that completes when leadership has moved or the retries are exhausted
   */
  static CompletableFuture<Void> request(
      BrokerMembershipConfig membershipConfig,
      MetadataCache metadataCache,
      ZkControllerClient controllerClient,
      Lane lane) {
    CompletableFuture<Void> done = new CompletableFuture<>();
    if (membershipConfig.config().controller().shutdown().enabled()) {
      ControlledShutdownRequester requester =
          new ControlledShutdownRequester(
              membershipConfig, metadataCache, controllerClient, lane, () -> done.complete(null));
      lane.execute(requester::request);
    } else {
      done.complete(null);
    }
    return done;
  }

  /** Makes one controlled shutdown attempt. */
  private void request() {
    if (metadataCache.image().brokers().size() < 2) {
      // This is the only live broker, so no other broker can take over its partitions.
      done.run();
      return;
    }
    // Give this controlled shutdown attempt a timeout. If the whole cluster stops at once, there
    // may be no controller left to respond.
    timeout = lane.schedule(Math.max(MIN_TIMEOUT_MS, backoffMs), () -> retry("request timed out"));
    int attempt = attemptsLeft;
    controllerClient.withController(controllerApi -> {
      if (controllerApi == null) {
        sendToRemoteController(attempt);
      } else {
        controllerApi.controlledShutdown(
            controllerClient.brokerId(),
            remaining ->
                onAttemptResult(
                    attempt,
                    remaining == null ? ErrorCode.NOT_CONTROLLER : ErrorCode.NONE,
                    remaining == null ? 0 : remaining.size()));
      }
    });
  }

  private void sendToRemoteController(int attempt) {
    BrokerClient client = controller.client();
    if (client == null) {
      retry("no controller is available");
      return;
    }
    client.send(
        ApiKey.CONTROLLED_SHUTDOWN,
        version,
        new ControlledShutdown.Request(controllerClient.brokerId(), controllerClient.brokerEpoch()),
        ControlledShutdown.Response.class,
        response -> {
          ErrorCode error = ErrorCode.forCode(response.errorCode());
          int remaining = response.remainingPartitions().size();
          lane.execute(() -> onAttemptResult(attempt, error, remaining));
        },
        failure ->
            lane.execute(() -> {
              if (isCurrentAttempt(attempt)) {
                retry(failure.getMessage());
              }
            }));
  }

  private void onAttemptResult(int attempt, ErrorCode error, int remaining) {
    if (!isCurrentAttempt(attempt)) {
      // Ignore a late result of a controlled shutdown attempt that has already timed out.
      return;
    }
    if (error != ErrorCode.NONE) {
      retry(error.toString());
    } else if (remaining > 0) {
      retry(
          "no other replica is in sync for "
              + NumberAndTimeFormatter.count(remaining, "partition"));
    } else {
      log.info("Controlled shutdown succeeded");
      finish();
    }
  }

  private void retry(String reason) {
    endAttempt();
    if (--attemptsLeft > 0) {
      log.info("Controlled shutdown is incomplete, retrying reason={}", reason);
      var _ = lane.schedule(backoffMs, this::request);
    } else {
      log.warn("Controlled shutdown failed ({}), shutting down anyway", reason);
      finish();
    }
  }

  private boolean isCurrentAttempt(int attempt) {
    return timeout != null && attemptsLeft == attempt;
  }

  private void finish() {
    endAttempt();
    done.run();
  }

  private void endAttempt() {
    if (timeout != null) {
      timeout.cancel();
      timeout = null;
    }
  }
}
