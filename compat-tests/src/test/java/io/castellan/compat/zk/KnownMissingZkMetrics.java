package io.castellan.compat.zk;

import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The metrics that Apache ZooKeeper reports and a standalone Castellan server does not, each with
 * the reason.
 */
final class KnownMissingZkMetrics {
  private static final String ENSEMBLE = "ensemble details that Castellan does not measure";
  private static final String COMMIT_PROCESSOR = "the commit processor exists only in quorum mode";
  private static final String WATCH_CLEANER =
      "specific to Apache ZooKeeper's WatchManagerOptimized";
  private static final String CACHE = "Castellan has no response cache";

  private static final Map<String, String> REASONS = new TreeMap<>();

  static {
    register(
        ENSEMBLE,
        "commit_process_time",
        "commit_propagation_latency",
        "ensemble_auth_skip",
        "ensemble_auth_success",
        "learner_request_processor_queue_size",
        "om_commit_process_time_ms",
        "om_proposal_process_time_ms",
        "proposal_ack_creation_latency",
        "proposal_latency",
        "quit_leading_due_to_disloyal_voter",
        "quorum_ack_latency",
        "skip_learner_request_to_next_processor_count",
        "socket_closing_time");
    register(
        COMMIT_PROCESSOR,
        "commit_commit_proc_req_queued",
        "concurrent_request_processing_in_commit_processor",
        "local_write_committed_time_ms",
        "pending_session_queue_size",
        "read_commit_proc_issued",
        "read_commit_proc_req_queued",
        "read_commitproc_time_ms",
        "read_final_proc_time_ms",
        "reads_after_write_in_session_queue",
        "reads_issued_from_session_queue",
        "request_commit_queued",
        "requests_in_session_queue",
        "requests_not_forwarded_to_commit_processor",
        "server_write_committed_time_ms",
        "session_queues_drained",
        "time_waiting_empty_pool_in_commit_processor_read_ms",
        "write_batch_time_in_commit_processor",
        "write_commit_proc_issued",
        "write_commit_proc_req_queued",
        "write_commitproc_time_ms",
        "write_final_proc_time_ms");
    register(
        WATCH_CLEANER,
        "add_dead_watcher_stall_time",
        "dead_watchers_cleaned_latency",
        "dead_watchers_cleaner_latency",
        "dead_watchers_cleared",
        "dead_watchers_queued");
    register(
        CACHE,
        "response_packet_cache_hits",
        "response_packet_cache_misses",
        "response_packet_get_children_cache_hits",
        "response_packet_get_children_cache_misses");
    register(
        "specific to Apache ZooKeeper's Netty connection factory", "netty_queued_buffer_capacity");
    register(
        "the port opens only when the server is running", "cnxn_closed_without_zk_server_running");
    register("the hand-off to the log is included in prep_process_time", "proposal_process_time");
    register("reported only if jvm.pause.monitor is enabled", "jvm_pause_time_ms");
  }

  private KnownMissingZkMetrics() {}

  private static void register(String reason, String... names) {
    for (String name : names) {
      REASONS.put(name, reason);
    }
  }

  /**
   * Returns the reason why Castellan does not report an Apache ZooKeeper metric, or null if
   * Castellan is expected to report it.
   */
  static @Nullable String reason(String metric) {
    return REASONS.get(metric);
  }

  /** Returns the base metric name of an {@code mntr} key. */
  static String metricOf(String name) {
    return name.replaceFirst("^zk_", "")
        .replaceFirst("^(avg|min|max|cnt|sum|p50|p95|p99|p999)_(?!(latency|client|file))", "");
  }
}
