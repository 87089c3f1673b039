package io.castellan.server.console.history;

import io.castellan.server.ops.client.KafkaClusterClient;

/** Receives the result of each attempt to sample the cluster, on the sampler's thread. */
public interface MetricSampleListener {
  /**
   * Receives a finished sample. It may block briefly, which delays the next sample.
   *
   * @param kafka the client with the console's own credentials, which the listener must not close
   */
  void onSample(ClusterMetricSample sample, KafkaClusterClient kafka);

  /** Receives the reason why no sample could be taken, such as that no broker responded. */
  default void onFailure(long timeMs, String reason) {}
}
