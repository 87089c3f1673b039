package io.castellan.server.kafka.controller;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.ControlledShutdown;
import io.castellan.server.config.ControllerSettings;
import io.castellan.server.kafka.interbroker.BrokerLink;
import io.castellan.server.kafka.interbroker.ControlVersions;
import io.castellan.server.kafka.interbroker.Reply;
import io.castellan.server.lane.Lane;
import io.castellan.server.lane.Timer;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Asks the controller to move leadership away from this broker before it stops, so that clients do
 * not wait for failure detection. Owned by the controller lane.
 */
final class Farewell {
  private static final Logger log = LoggerFactory.getLogger(Farewell.class);

  private static final int LEAST_WAIT_MS = 1000;

  private final MetadataCache metadataCache;
  private final ControllerClient controllerClient;
  private final ControllerLink controller;
  private final int version;
  private final long backoffMs;
  private final Lane lane;
  private final Runnable done;
  private int attemptsLeft;
  private @Nullable Timer limit;

  private Farewell(
      MemberSettings brokerSettings,
      MetadataCache metadataCache,
      ControllerClient controllerClient,
      Lane lane,
      Runnable done) {
    ControllerSettings.Shutdown settings = brokerSettings.config().controller().shutdown();
    this.metadataCache = metadataCache;
    this.controllerClient = controllerClient;
    this.controller = controllerClient.link();
    this.version = ControlVersions.of(brokerSettings.protocol()).controlledShutdown();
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
  static CompletableFuture<Void> say(
      MemberSettings brokerSettings,
      MetadataCache metadataCache,
      ControllerClient controllerClient,
      Lane lane) {
    CompletableFuture<Void> done = new CompletableFuture<>();
    if (brokerSettings.config().controller().shutdown().enabled()) {
      Farewell farewell =
          new Farewell(
              brokerSettings, metadataCache, controllerClient, lane, () -> done.complete(null));
      lane.execute(farewell::say);
    } else {
      done.complete(null);
    }
    return done;
  }

  /** Makes one attempt. */
  private void say() {
    if (metadataCache.image().brokers().size() < 2) {
      done.run(); // No other broker can take over.
      return;
    }
    // If the whole cluster stops at once, there may be no controller left to respond.
    limit = lane.schedule(Math.max(LEAST_WAIT_MS, backoffMs), () -> tryAgain("request timed out"));
    int mine = attemptsLeft;
    controllerClient.askController(
        desk -> {
          if (desk == null) {
            sayToOther(mine);
          } else {
            desk.relieve(
                controllerClient.brokerId(),
                remaining ->
                    onAttemptResult(
                        mine,
                        remaining == null ? ErrorCode.NOT_CONTROLLER : ErrorCode.NONE,
                        remaining == null ? 0 : remaining.size()));
          }
        });
  }

  private void sayToOther(int mine) {
    BrokerLink link = controller.link();
    if (link == null) {
      tryAgain("no controller is available");
      return;
    }
    link.send(
        ApiKey.CONTROLLED_SHUTDOWN,
        version,
        new ControlledShutdown.Request(controllerClient.brokerId(), controllerClient.brokerEpoch()),
        ControlledShutdown.Response.class,
        new Reply<ControlledShutdown.Response>() {
          @Override
          public void onAnswer(ControlledShutdown.Response answer) {
            ErrorCode error = ErrorCode.forCode(answer.errorCode());
            int remaining = answer.remainingPartitions().size();
            lane.execute(() -> onAttemptResult(mine, error, remaining));
          }

          @Override
          public void onFailure(String reason) {
            lane.execute(
                () -> {
                  if (isOpen(mine)) {
                    tryAgain(reason);
                  }
                });
          }
        });
  }

  private void onAttemptResult(int mine, ErrorCode error, int remaining) {
    if (!isOpen(mine)) {
      return; // This attempt has already timed out.
    }
    if (error != ErrorCode.NONE) {
      tryAgain(error.toString());
    } else if (remaining > 0) {
      tryAgain(remaining + " partitions have no other in-sync replica");
    } else {
      log.info("Controlled shutdown succeeded");
      end();
    }
  }

  private void tryAgain(String reason) {
    endAttempt();
    if (--attemptsLeft > 0) {
      log.info("Controlled shutdown is incomplete, retrying reason={}", reason);
      var unused = lane.schedule(backoffMs, this::say);
    } else {
      log.warn("Controlled shutdown failed ({}), shutting down anyway", reason);
      end();
    }
  }

  private boolean isOpen(int attempt) {
    return limit != null && attemptsLeft == attempt;
  }

  private void end() {
    endAttempt();
    done.run();
  }

  private void endAttempt() {
    if (limit != null) {
      limit.cancel();
      limit = null;
    }
  }
}
