package io.castellan.server.amqpnode;

import io.castellan.server.health.HealthSource;
import io.castellan.server.logs.LogCluster;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * What a node's application runs on: a broker, and that broker's place in a cluster. The methods
 * block. Those that change this node's own state are called by one thread at a time.
 *
 * <p>Its health, which never blocks, is that of the servers that no other service of the node runs.
 */
interface NodeStore extends HealthSource, AutoCloseable {
  /** Returns the running broker's logs. The wait for a quorum ends only with an interrupt. */
  LogCluster startBroker() throws Exception;

  void stopBroker();

  /**
   * Returns the names of the cluster's nodes, or none if only the application knows them. It does
   * not wait for other calls.
   */
  List<String> members();

  /** Adds what other nodes need to know to this node's status. */
  void describe(Map<String, Object> status);

  /**
   * Checks that this node can join another, and returns false if it is in that cluster already.
   * Nothing has been stopped or discarded yet.
   */
  boolean needsJoin(String seed) throws IOException, InterruptedException;

  /**
   * Discards this node's data, and makes it a member of another's cluster.
   *
   * @param onAdmitted runs before anything changes here
   */
  void join(String seed, Runnable onAdmitted) throws IOException, InterruptedException;

  /** Refuses if this node's data must not be discarded. */
  void checkCanReset() throws IOException;

  /**
   * Discards this node's data.
   *
   * @param force whether to do so without leaving the cluster
   */
  void reset(boolean force) throws IOException, InterruptedException;

  /** Lets a node join, and returns what it needs for that. It must not be a member. */
  Object admit(String node) throws IOException, InterruptedException;

  /** Takes another node's {@link RollCall}. It does not wait for other calls. */
  default void onExpected(String member, @Nullable String cluster) {}

  /** Returns whether this node's cluster has removed the member that had a name and an id. */
  default boolean hasForgotten(String member, @Nullable String cluster, int id) {
    return false;
  }

  /** Returns whether a node is a member or has begun to join. */
  boolean knows(String node);

  /** Refuses unless the cluster can agree on a change of its members. */
  void checkQuorum() throws IOException, InterruptedException;

  /** Removes another node, which has no replicas left. */
  void remove(String node) throws IOException, InterruptedException;

  /** Refuses if the tools cannot change this quorum. */
  default void checkCanRemoveOffline() throws IOException {}

  /** Stops counting on another node for a quorum, without asking any other. */
  void removeOffline(String node) throws IOException, InterruptedException;

  /** Returns the nodes that have lost their vote offline, and are still to lose their replicas. */
  default List<String> halfForgotten() {
    return List.of();
  }

  @Override
  void close();
}
