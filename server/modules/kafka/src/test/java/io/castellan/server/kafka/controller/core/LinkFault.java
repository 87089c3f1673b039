package io.castellan.server.kafka.controller.core;

import io.castellan.server.kafka.controller.core.EarlyFailover.Outcome;
import java.util.stream.Stream;

/**
 * A lasting fault of the links of one node, for the simulations. A link has a direction: that in
 * which its connections are opened. The other nodes remain a connected majority.
 *
 * @param rejects whether the links refuse connections, instead of dropping their packets
 * @param other the far end, if only one pair of nodes is affected
 */
public record LinkFault(Shape shape, boolean rejects, int victim, int other) {
  /** A network that works. */
  public static final LinkFault NONE = new LinkFault(Shape.ISOLATED, false, -100, -100);

  /** Which of the victim's links fail. */
  public enum Shape {
    ISOLATED,
    NO_WAY_OUT,
    NO_WAY_IN,
    ONE_WAY,
    BOTH_WAYS
  }

  /** Returns every shape, once dropping and once rejecting. */
  public static Stream<LinkFault> all(int victim, int other) {
    return Stream.of(Shape.values())
        .flatMap(
            shape -> Stream.of(false, true).map(mode -> new LinkFault(shape, mode, victim, other)));
  }

  /** Returns whether a node can send requests to another, and gets the responses. */
  public boolean allows(int from, int to) {
    return from == to
        || !switch (shape) {
          case ISOLATED -> from == victim || to == victim;
          case NO_WAY_OUT -> from == victim;
          case NO_WAY_IN -> to == victim;
          case ONE_WAY -> from == victim && to == other;
          case BOTH_WAYS -> (from == victim && to == other) || (from == other && to == victim);
        };
  }

  /** Returns whether each pair of nodes still has a link in one direction. */
  public boolean isOneDirectional() {
    return shape != Shape.ISOLATED && shape != Shape.BOTH_WAYS;
  }

  /** Returns the result of a connection to a host, on which the process may be running. */
  public Outcome connect(int from, int to, boolean isRunning) {
    if (!allows(from, to)) {
      return rejects ? Outcome.REFUSED : Outcome.UNKNOWN;
    }
    return isRunning ? Outcome.CONNECTED : Outcome.REFUSED;
  }
}
