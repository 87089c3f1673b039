package io.castellan.server.simulation;

/**
 * A property that must hold after every simulated event. Each is its own class, so that a failure
 * identifies it.
 */
@FunctionalInterface
public interface SimulationInvariant {
  /**
   * Checks the property.
   *
   * @throws AssertionError describing the violation
   */
  void check();
}
