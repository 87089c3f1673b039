package io.castellan.server.amqp.catalog.core;

import io.castellan.server.logs.LogCluster.Placement;
import java.util.List;
import java.util.function.IntPredicate;

/**
 * A topic whose replicas the AMQP server places.
 *
 * @param replicas how many a partition should have, if there are enough nodes
 * @param minInSync its present {@code min.insync.replicas}
 * @param balancing whether {@code castellan rebalance} or {@code drain} may be moving its replicas
 */
public record TopicView(
    String name,
    Kind kind,
    int replicas,
    int minInSync,
    List<Placement> partitions,
    boolean balancing) {
  /** What a topic holds. */
  public enum Kind {
    DEFINITIONS,
    CLASSIC,
    QUORUM,
    STREAM;

    /**
     * Returns how many replicas must have a record, so that every majority has one that does. Of an
     * even number, only a quorum queue needs more than half.
     */
    public int minInSync(int replicas) {
      return this == QUORUM ? replicas / 2 + 1 : (replicas + 1) / 2;
    }
  }

  /** Returns whether a partition takes writes while only some of its replicas run. */
  public boolean isWritable(int partition, IntPredicate running) {
    Placement now = partitions.get(partition);
    return now.leader() >= 0
        && now.isr().stream().filter(running::test).count()
            >= Math.min(minInSync, now.replicas().size());
  }
}
