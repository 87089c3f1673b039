package io.castellan.server.zk.metrics;

import static io.castellan.server.metrics.SummaryMetric.Detail.ADVANCED;
import static io.castellan.server.metrics.SummaryMetric.Detail.BASIC;

import io.castellan.server.metrics.KeyedMetrics;
import io.castellan.server.metrics.MetricRegistry;
import io.castellan.server.metrics.SingleWriterCounter;
import io.castellan.server.metrics.SummaryMetric;
import io.castellan.zk.protocol.EventType;

/** The request, session and watch metrics that the ensemble lane updates. Owned by that lane. */
public final class ZkRequestProcessingMetrics {
  /** The serialized size of a Stat, which is added to the byte count of every znode read. */
  private static final int STAT_BYTES = 68;

  private final SingleWriterCounter requestsDequeued;
  private final SingleWriterCounter changesQueued;
  private final SingleWriterCounter changesApplied;
  private final SingleWriterCounter sessionsExpired;
  private final SingleWriterCounter connectRequests;
  private final SingleWriterCounter connectionsLost;
  private final SingleWriterCounter authFailures;
  private final SummaryMetric queueSize;
  private final SummaryMetric queueMs;
  private final SummaryMetric prepMs;
  private final SummaryMetric closeSessionPrepMs;
  private final SummaryMetric readMs;
  private final SummaryMetric updateMs;
  private final SummaryMetric propagationMs;
  private final SummaryMetric createdWatchCount;
  private final SummaryMetric deletedWatchCount;
  private final SummaryMetric dataChangedWatchCount;
  private final SummaryMetric childrenChangedWatchCount;
  private final SingleWriterCounter revalidatedConnections;
  private final SingleWriterCounter wrongEnsemble;
  private final SingleWriterCounter rightEnsemble;
  private final SingleWriterCounter uncheckedEnsemble;
  private final KeyedMetrics<SingleWriterCounter> quotaErrors;
  private final NamespaceTraffic readBytes;
  private final NamespaceTraffic writtenBytes;

  ZkRequestProcessingMetrics(MetricRegistry registry) {
    requestsDequeued = registry.counter("prep_processor_request_queued");
    changesQueued = registry.counter("outstanding_changes_queued");
    changesApplied = registry.counter("outstanding_changes_removed");
    sessionsExpired = registry.counter("stale_sessions_expired");
    connectRequests = registry.counter("connection_request_count");
    connectionsLost = registry.counter("connection_drop_count");
    revalidatedConnections = registry.counter("connection_revalidate_count");
    wrongEnsemble = registry.counter("ensemble_auth_fail");
    rightEnsemble = registry.counter("ensemble_auth_success");
    uncheckedEnsemble = registry.counter("ensemble_auth_skip");
    // auth_failed_count is a counter, but it is registered as a gauge because Apache ZooKeeper
    // exposes it as one.
    authFailures = registry.unlistedCounter();
    registry.gauge("auth_failed_count", authFailures::value);
    queueSize = registry.summary("prep_processor_queue_size", BASIC);
    queueMs = registry.summary("prep_processor_queue_time_ms", ADVANCED);
    prepMs = registry.summary("prep_process_time", BASIC);
    closeSessionPrepMs = registry.summary("close_session_prep_time", ADVANCED);
    readMs = registry.summary("readlatency", ADVANCED);
    updateMs = registry.summary("updatelatency", ADVANCED);
    propagationMs = registry.summary("propagation_latency", ADVANCED);
    createdWatchCount = registry.summary("node_created_watch_count", BASIC);
    deletedWatchCount = registry.summary("node_deleted_watch_count", BASIC);
    dataChangedWatchCount = registry.summary("node_changed_watch_count", BASIC);
    childrenChangedWatchCount = registry.summary("node_children_watch_count", BASIC);
    quotaErrors =
        registry.counterSet("quota_exceeded_error_per_namespace", NamespaceTraffic.MAX_NAMESPACES);
    readBytes =
        new NamespaceTraffic(
            registry.summarySet("read_per_namespace", BASIC, NamespaceTraffic.MAX_NAMESPACES));
    writtenBytes =
        new NamespaceTraffic(
            registry.summarySet("write_per_namespace", BASIC, NamespaceTraffic.MAX_NAMESPACES));
  }

  /**
   * Records that the ensemble lane has taken a client request from its queue.
   *
   * @param queuedNanos the time that the request spent in the queue
   */
  public void onRequestDequeued(long queuedNanos) {
    requestsDequeued.increment();
    queueMs.addMillis(queuedNanos);
  }

  /**
   * Records the metrics for one batch of tasks that the ensemble lane has run.
   *
   * @param elapsedNanos the time taken to run the batch
   * @param queued the number of tasks now waiting in the lane's queue
   */
  public void onDrained(long elapsedNanos, int queued) {
    prepMs.addMillis(elapsedNanos);
    queueSize.add(queued);
  }

  /** Counts a connect request for a new or existing session. */
  public void onConnectRequest() {
    connectRequests.increment();
  }

  /** Counts a client that disconnected without closing its session. */
  public void onConnectionLost() {
    connectionsLost.increment();
  }

  /** Counts a connect request that asks to resume an existing session. */
  public void onSessionResumeRequest() {
    revalidatedConnections.increment();
  }

  /** Counts a client that was rejected because it expected a different {@code ensembleAuthName}. */
  public void onWrongEnsemble() {
    wrongEnsemble.increment();
  }

  /** Counts an {@code ensemble} auth request whose name was right, or was not compared. */
  public void onEnsembleAccepted(boolean compared) {
    (compared ? rightEnsemble : uncheckedEnsemble).increment();
  }

  /** Counts a failed authentication. */
  public void onAuthFailed() {
    authFailures.increment();
  }

  /** Returns the number of failed authentications since the last reset. */
  public long authFailedCount() {
    return authFailures.value();
  }

  public void resetAuthFailed() {
    authFailures.reset();
  }

  /** Counts expired sessions. */
  public void onSessionsExpired(int count) {
    sessionsExpired.add(count);
  }

  /**
   * Records the time taken to prepare a closeSession transaction, including the deletion of its
   * ephemerals.
   */
  public void onCloseSessionPrepared(long elapsedNanos) {
    closeSessionPrepMs.addMillis(elapsedNanos);
  }

  /** Counts the znode changes of a transaction that has been prepared but not yet applied. */
  public void onPrepared(int changes) {
    changesQueued.add(changes);
  }

  /**
   * Records that a transaction was applied.
   *
   * @param changes the number of znode changes in the transaction
   * @param sincePreparedMs the wall-clock time since the transaction was prepared
   */
  public void onApplied(int changes, long sincePreparedMs) {
    changesApplied.add(changes);
    propagationMs.add(Math.max(0, sincePreparedMs));
  }

  /** Records the latency of a read request. */
  public void onRead(long latencyMs) {
    readMs.add(latencyMs);
  }

  /** Records the latency of a write request. */
  public void onWrite(long latencyMs) {
    updateMs.add(latencyMs);
  }

  /**
   * Counts the bytes of a getData, exists or getChildren response for the znode's namespace (its
   * top-level znode). Child names are not counted, because there may be many.
   */
  public void onNodeRead(String path, int dataBytes) {
    readBytes.add(path, path.length() + dataBytes + STAT_BYTES);
  }

  /** Adds the size of a znode write to the bytes-written metric of the znode's top-level path. */
  public void onNodeWritten(String path, int dataBytes) {
    writtenBytes.add(path, path.length() + dataBytes);
  }

  /** Counts a write that exceeded a hard quota. */
  public void onQuotaExceeded(String path) {
    int slash = path.indexOf('/', 1);
    String namespace = path.substring(1, slash < 0 ? path.length() : slash);
    if (namespace.length() <= NamespaceTraffic.MAX_NAME_LENGTH) {
      SingleWriterCounter counter = quotaErrors.of(namespace);
      if (counter != null) {
        counter.increment();
      }
    }
  }

  /** Records the number of watches that an event triggered. */
  public void onWatchesTriggered(EventType type, int count) {
    switch (type) {
      case NODE_CREATED -> createdWatchCount.add(count);
      case NODE_DELETED -> deletedWatchCount.add(count);
      case NODE_DATA_CHANGED -> dataChangedWatchCount.add(count);
      case NODE_CHILDREN_CHANGED -> childrenChangedWatchCount.add(count);
      case NONE, DATA_WATCH_REMOVED, CHILD_WATCH_REMOVED, PERSISTENT_WATCH_REMOVED -> {}
    }
  }
}
