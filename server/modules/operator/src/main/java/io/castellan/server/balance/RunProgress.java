package io.castellan.server.balance;

import static io.castellan.server.text.NumberAndTimeFormatter.bytes;
import static io.castellan.server.text.NumberAndTimeFormatter.count;
import static io.castellan.server.text.NumberAndTimeFormatter.duration;
import static io.castellan.server.text.NumberAndTimeFormatter.number;

import org.jspecify.annotations.Nullable;

/**
 * How far a run is.
 *
 * @param leftMs an estimate, or null if there is none
 * @param waitingFor what holds the run up, or null
 */
public record RunProgress(
    int doneMoves,
    int totalMoves,
    long copiedBytes,
    long totalBytes,
    @Nullable Long leftMs,
    @Nullable String waitingFor) {
  @Override
  public String toString() {
    String moved =
        "Moved %s of %s, and %s of %s."
            .formatted(
                number(doneMoves),
                count(totalMoves, "partition"),
                bytes(copiedBytes),
                bytes(totalBytes));
    if (waitingFor != null) {
      return moved + " Waiting: " + waitingFor + ".";
    }
    return leftMs == null || doneMoves == totalMoves
        ? moved
        : moved + " About " + duration(Math.max(1000, leftMs)) + " left.";
  }
}
