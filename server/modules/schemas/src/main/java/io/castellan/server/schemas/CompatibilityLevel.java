package io.castellan.server.schemas;

import java.util.ArrayList;
import java.util.List;

/** What a subject requires of a new version. */
public enum CompatibilityLevel {
  NONE(false),
  BACKWARD(false, Direction.BACKWARD),
  BACKWARD_TRANSITIVE(true, Direction.BACKWARD),
  FORWARD(false, Direction.FORWARD),
  FORWARD_TRANSITIVE(true, Direction.FORWARD),
  FULL(false, Direction.BACKWARD, Direction.FORWARD),
  FULL_TRANSITIVE(true, Direction.BACKWARD, Direction.FORWARD);

  private final boolean transitive;
  private final boolean backward;
  private final boolean forward;

  CompatibilityLevel(boolean transitive, Direction... directions) {
    this.transitive = transitive;
    backward = List.of(directions).contains(Direction.BACKWARD);
    forward = List.of(directions).contains(Direction.FORWARD);
  }

  /** Whether a new version is checked against every live version, and not only the latest. */
  public boolean transitive() {
    return transitive;
  }

  /** Returns why {@code proposed} may not follow {@code earlier}, or nothing if it may. */
  public List<Incompatibility> check(ParsedSchema proposed, ParsedSchema earlier) {
    if (this != NONE && proposed.type() != earlier.type()) {
      String description =
          "The new schema is " + proposed.type() + ", but the old schema is " + earlier.type();
      return List.of(new Incompatibility("SCHEMA_TYPE_CHANGED", "", description));
    }
    List<Incompatibility> reasons = new ArrayList<>();
    if (backward) {
      reasons.addAll(proposed.checkReads(earlier, Direction.BACKWARD));
    }
    if (forward) {
      reasons.addAll(earlier.checkReads(proposed, Direction.FORWARD));
    }
    return reasons;
  }
}
