package io.castellan.server.simulation;

/**
 * The faults that the simulated network applies to messages.
 *
 * @param minDelayMs the minimum latency
 * @param maxDelayMs the maximum latency, unless the message waits behind an earlier one on its link
 * @param lossProbability the probability that a message is dropped
 * @param duplicateProbability the probability that a message is delivered twice
 * @param ordered whether each link delivers messages in order
 */
public record SimulatedNetworkFaultConfig(
    long minDelayMs,
    long maxDelayMs,
    double lossProbability,
    double duplicateProbability,
    boolean ordered) {
  /** A network with low latency and no faults. */
  public static final SimulatedNetworkFaultConfig NONE =
      new SimulatedNetworkFaultConfig(0, 2, 0, 0, true);
}
