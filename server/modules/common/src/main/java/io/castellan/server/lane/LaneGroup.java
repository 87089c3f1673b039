package io.castellan.server.lane;

import java.util.List;
import java.util.function.BiConsumer;
import java.util.stream.IntStream;

/** A fixed group of lanes. Keys are assigned by hash, so a key always maps to the same lane. */
public final class LaneGroup implements AutoCloseable {
  private final List<Lane> lanes;

  /**
   * Creates lanes named {@code name-0}, {@code name-1} and so on. See {@link Lane#Lane} for the
   * parameters.
   */
  public LaneGroup(
      String name, int count, int capacity, Clock clock, BiConsumer<Lane, Throwable> onFailure) {
    lanes =
        IntStream.range(0, count)
            .mapToObj(i -> new Lane(name + "-" + i, capacity, clock, onFailure))
            .toList();
  }

  /** Starts all lanes. The thread of each starts with its first task. */
  public void start() {
    lanes.forEach(Lane::startOnDemand);
  }

  /** Returns the lane to which the given hash code maps. */
  public Lane forHash(int hash) {
    return lanes.get(Math.floorMod(hash, lanes.size()));
  }

  /** Returns all lanes. */
  public List<Lane> all() {
    return lanes;
  }

  @Override
  public void close() {
    lanes.forEach(Lane::close);
  }
}
