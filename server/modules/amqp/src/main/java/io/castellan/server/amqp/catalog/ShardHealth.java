package io.castellan.server.amqp.catalog;

/**
 * What a node knows of all shards, any of which may owe its queues a dead letter.
 *
 * @param served whether each has a leader that is heard and commits
 * @param epochs changes whenever one gets a new leader
 * @param clustered whether there are other nodes
 */
public record ShardHealth(boolean served, long epochs, boolean clustered) {
  /** A node that has not been heard for this long serves no shard. */
  public static final long SILENCE_MS = 1500;

  /** How long an outage can go unnoticed: the silence, and the ticks that report it. */
  public static final long NOTICE_MS = 2000;
}
