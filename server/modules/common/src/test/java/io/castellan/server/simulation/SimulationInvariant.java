package io.castellan.server.simulation;

/**
 * A property that must hold after every simulated event. Each invariant is a separate class, so
 * that a failure shows which one was violated.
 */
@FunctionalInterface
public interface SimulationInvariant {
  /**
   * Checks that the invariant holds.
   *
   * @throws AssertionError describing the violation
   */
  void check();
}
