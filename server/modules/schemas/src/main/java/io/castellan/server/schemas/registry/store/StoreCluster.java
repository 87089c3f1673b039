package io.castellan.server.schemas.registry.store;

import io.castellan.server.kafkaclient.KafkaCall;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;

/** The cluster that has the registry's topic. Thread-safe, and methods may block. */
public interface StoreCluster extends AutoCloseable {
  String OFFSETS_TOPIC = "__consumer_offsets";

  /** Each has a connection, so that reads do not wait behind an append's replication. */
  enum Traffic {
    READ,
    WRITE
  }

  /** Looks a topic up, and returns its id, or "" if it does not exist. */
  String topicId(String topic) throws IOException;

  /** Returns the leader of each partition, or -1, as of {@link #topicId} or later. */
  List<Integer> leaders(String topic) throws IOException;

  /** Returns the number of replicas for a new topic. */
  int replicationFactor() throws IOException;

  /** Creates a topic with one partition, and completes with false if it exists. */
  CompletableFuture<Boolean> create(String topic, int replicas, Map<String, String> config)
      throws IOException;

  /** Returns a group's coordinator or -1, and nothing if the cluster has never had a group. */
  OptionalInt coordinator(String group) throws IOException;

  <T> CompletableFuture<T> send(int brokerId, KafkaCall<?, T> call, Traffic traffic)
      throws IOException;

  /** Called when a request has failed or was given up. */
  default void onFailure(Traffic traffic) {}

  /** Returns the id of the broker with whose authority the requests are sent, if there is one. */
  OptionalInt localBroker() throws IOException;

  /**
   * Returns false if this registry may only continue a {@link WriteSequence}, which no mirror has.
   */
  default boolean isLeaderEligible() {
    return true;
  }

  /** Returns the directories in which this node remembers the highest id. */
  List<Path> directories() throws IOException;

  /** Tells the operator what to do when the brokers deny a request. */
  String aclRemedy();

  @Override
  void close();
}
