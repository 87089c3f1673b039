package io.castellan.server.kafka.membership;

import io.castellan.server.lane.Lane;

/** Owns lanes and other resources, and closes them with the broker in reverse order of creation. */
public interface BrokerResources {
  /** Registers a resource to close with the broker, and returns it. */
  <T extends AutoCloseable> T add(T resource);

  Lane startLane(String name);

  /** Starts a lane that is {@linkplain Lane#markVital vital}. */
  default Lane startVitalLane(String name) {
    Lane lane = startLane(name);
    lane.markVital();
    return lane;
  }
}
