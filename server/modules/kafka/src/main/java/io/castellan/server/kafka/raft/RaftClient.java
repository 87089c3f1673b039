package io.castellan.server.kafka.raft;

import io.castellan.server.config.HostPort;
import io.castellan.server.kafka.admin.KafkaAdminApiError;
import io.castellan.server.kafka.network.KafkaApiHandlerRegistry;
import io.castellan.server.kafka.raft.core.LeaderAndEpoch;
import io.castellan.server.kafka.raft.core.VoterSet;
import io.castellan.server.metrics.MetricRegistry;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * One node's replica of the metadata log, as a voter or an observer. Owned by one lane, which must
 * be allowed to block. Methods run on that lane unless they say otherwise.
 */
public interface RaftClient {
  /** The largest batch that Apache Kafka's replicas accept. */
  int MAX_BATCH_BYTES = 8 << 20;

  /** What {@link #append} returns if this node does not lead the epoch. */
  long NOT_LEADER = -1;

  /** Serves the quorum's APIs on a controller listener. Call before the listener opens. */
  void serve(KafkaApiHandlerRegistry registry);

  /** Declares {@code kafka.server:type=raft-metrics}. Thread-safe. */
  void declareMetrics(MetricRegistry metrics);

  /** Returns the statistics of the metadata, to which its users add their errors. Thread-safe. */
  MetadataStats stats();

  /** Sets what runs on the lane each time a write finds no space. Call before {@link #start}. */
  void whenDiskFull(Runnable makeRoom);

  /** Joins the quorum and starts to feed the listener. Thread-safe. */
  void start(RaftListener listener);

  /**
   * Appends one batch, which is committed whole or not at all. Its first record gets {@link
   * #endOffset}. All appends that are made before the lane's queue drains share one write and one
   * fsync.
   *
   * @return the offset of the last record, or {@link #NOT_LEADER}, in which case {@link
   *     RaftListener#onLeaderChange} follows
   * @throws IllegalArgumentException if the batch is empty or exceeds {@link #MAX_BATCH_BYTES}; a
   *     record takes up to 16 bytes besides its value, and a batch 61
   */
  long append(int epoch, List<byte[]> values);

  /** Returns the offset of the next record. The quorum's own control records take offsets too. */
  long endOffset();

  /**
   * Returns the offset below which records are known to be committed, or -1 until this node has
   * learnt one since it started. Thread-safe.
   */
  long highWatermark();

  /** Returns the current epoch and leader, which the listener may not know yet. Thread-safe. */
  LeaderAndEpoch leader();

  /** Returns whether this node leads, or has heard from the leader within the fetch timeout. */
  boolean hasQuorum();

  /** Returns the leader's address on the controller listener, or null. Thread-safe. */
  @Nullable HostPort leaderAddress();

  /** Returns the addresses of the known voters and the bootstrap servers. Thread-safe. */
  List<HostPort> bootstrapAddresses();

  /** Hands the leadership to another voter, if this node still leads the epoch. */
  void resign(int epoch);

  /** Returns whether this node waits for disk space or a file descriptor. Thread-safe. */
  boolean isDiskFull();

  /** Returns the latest voters, whether committed or not. Thread-safe. */
  VoterSet voters();

  /** Returns the latest {@code kraft.version}. Thread-safe. */
  int kraftVersion();

  /**
   * Raises {@code kraft.version}, which turns static voters into dynamic ones (KIP-853). It appends
   * a control batch, so the change is committed when the listener has reached {@link #endOffset}.
   *
   * @return the reason for a refusal, or null
   */
  @Nullable KafkaAdminApiError upgradeKraftVersion(int epoch, int version, boolean validateOnly);

  /**
   * Hands over the leadership, if this node has it, and closes the connections and files. The lane
   * and the controller listener must keep running until the future completes. Thread-safe.
   */
  CompletableFuture<Void> shutdown();
}
