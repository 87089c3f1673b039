package io.castellan.server.zk.admin;

import io.castellan.server.config.ZooAdmin;
import io.castellan.server.http.HttpCall;
import io.castellan.server.zk.metrics.AdminServerMetrics;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The AdminServer's {@code snapshot} and {@code restore} commands (ZOOKEEPER-4570, ZOOKEEPER-4571).
 */
public final class SnapshotCommands {
  private static final Logger log = LoggerFactory.getLogger(SnapshotCommands.class);
  private static final int SERVICE_UNAVAILABLE = 503;
  private static final int TOO_MANY_REQUESTS = 429;
  private static final int INTERNAL_SERVER_ERROR = 500;
  private static final int BAD_REQUEST = 400;

  private final AdminContext context;
  private final ZooAdmin config;
  private final boolean zxidInSnapshots;
  private final ZkSnapshotRestorer restorer;
  private final AdminServerMetrics metrics;
  private final IntervalRateLimiter snapshotLimit;
  private final IntervalRateLimiter restoreLimit;

  /**
   * Creates the snapshot and restore commands.
   *
   * @param zxidInSnapshots whether snapshots end with the last processed zxid ({@code
   *     zookeeper.serializeLastProcessedZxid.enabled}), which both commands require
   */
  public SnapshotCommands(
      AdminContext context, ZooAdmin config, boolean zxidInSnapshots, ZkSnapshotRestorer restorer) {
    this.context = context;
    this.config = config;
    this.zxidInSnapshots = zxidInSnapshots;
    this.restorer = restorer;
    this.metrics = context.metrics().admin();
    // As in Apache ZooKeeper, the configured rate limit interval is read as microseconds for the
    // snapshot command and as milliseconds for the restore command.
    this.snapshotLimit =
        new IntervalRateLimiter(
            TimeUnit.MICROSECONDS.toNanos(config.rateLimitInterval()),
            context.lane().clock()::nanoTime);
    this.restoreLimit =
        new IntervalRateLimiter(
            TimeUnit.MILLISECONDS.toNanos(config.rateLimitInterval()),
            context.lane().clock()::nanoTime);
  }

  List<AdminServerCommand> all() {
    return List.of(
        AdminServerCommand.privileged(List.of("snapshot", "snap"), "GET", this::snapshot),
        AdminServerCommand.privileged(List.of("restore", "rest"), "POST", this::restore));
  }

  private void snapshot(HttpCall call, Consumer<CommandResponse> response) {
    if (!config.snapshotEnabled()) {
      response.accept(
          CommandResponse.error(SERVICE_UNAVAILABLE, "admin.snapshot.enabled is false"));
    } else if (!snapshotLimit.tryAcquire()) {
      metrics.onSnapshotRateLimited();
      response.accept(CommandResponse.error(TOO_MANY_REQUESTS, null));
    } else if (!zxidInSnapshots) {
      metrics.onSnapshotFailed();
      response.accept(lastZxidDisabledError());
    } else {
      context
          .lane()
          .execute(() ->
              context
                  .snapshots()
                  .takeAndNotify(
                      context.ensemble().snapshotImage(),
                      restorer.writer(),
                      (zxid, file) ->
                          context
                              .background()
                              .execute(() -> response.accept(snapshotResponse(call, zxid, file)))));
    }
  }

  private CommandResponse snapshotResponse(HttpCall call, long zxid, @Nullable Path file) {
    if (file == null) {
      metrics.onSnapshotFailed();
      return CommandResponse.error(
          INTERNAL_SERVER_ERROR, "Failed to write the snapshot; see the server log");
    }
    Map<String, String> headers = new LinkedHashMap<>();
    headers.put("last_zxid", "0x" + Long.toHexString(zxid));
    try {
      headers.put("snapshot_size", Long.toString(Files.size(file)));
    } catch (IOException e) {
      log.error(
          "The AdminServer snapshot command failed because the snapshot it wrote cannot be read;"
              + " check the disk file={}",
          file,
          e);
      metrics.onSnapshotFailed();
      return CommandResponse.error(
          INTERNAL_SERVER_ERROR, "Failed to read the snapshot file; see the server log");
    }
    boolean streaming = !"false".equalsIgnoreCase(call.parameter("streaming"));
    return new CommandResponse(
        CommandResponse.OK, new LinkedHashMap<>(), null, headers, streaming ? file : null);
  }

  private void restore(HttpCall call, Consumer<CommandResponse> response) {
    if (!config.restoreEnabled()) {
      response.accept(CommandResponse.error(SERVICE_UNAVAILABLE, "admin.restore.enabled is false"));
    } else if (!restoreLimit.tryAcquire()) {
      metrics.onRestoreRateLimited();
      response.accept(CommandResponse.error(TOO_MANY_REQUESTS, null));
    } else if (!zxidInSnapshots) {
      metrics.onRestoreFailed();
      response.accept(lastZxidDisabledError());
    } else {
      restorer.receive(call, outcome -> response.accept(restoreResponse(outcome)));
    }
  }

  private CommandResponse restoreResponse(ZkSnapshotRestorer.RestoreResult outcome) {
    if (outcome.error() == null) {
      return CommandResponse.of("last_zxid", outcome.zxid());
    }
    metrics.onRestoreFailed();
    return CommandResponse.error(
        outcome.emptyBody() ? BAD_REQUEST : INTERNAL_SERVER_ERROR, outcome.error());
  }

  private static CommandResponse lastZxidDisabledError() {
    return CommandResponse.error(
        INTERNAL_SERVER_ERROR, "serializeLastProcessedZxid.enabled is false");
  }
}
