package io.castellan.server.config;

import static java.util.Objects.requireNonNull;

import java.util.OptionalInt;

/**
 * Castellan's own limits on the use of the log directories.
 *
 * @param maxOpenSegments the limit on segments with open files; empty to derive it from the open
 *     file limit and the heap
 * @param stallTimeoutMs how long a write may block before its directory counts as stalled
 * @param acceptLoss when missing or older logs are accepted: never, alone or always
 * @param recoveryTimeoutMs how long a leader whose log may lack its end waits for other replicas
 */
public record LogDirLimits(
    OptionalInt maxOpenSegments, long stallTimeoutMs, String acceptLoss, int recoveryTimeoutMs) {
  private static final String MAX_OPEN_SEGMENTS = "castellan.max.open.segments";

  /** Reads the limits from the broker config. */
  public static LogDirLimits of(Settings settings) {
    return new LogDirLimits(
        settings.isSet(MAX_OPEN_SEGMENTS)
            ? OptionalInt.of(settings.getInt(MAX_OPEN_SEGMENTS))
            : OptionalInt.empty(),
        settings.getLong("castellan.log.dir.stall.timeout.ms"),
        requireNonNull(settings.getString("castellan.accept.loss")),
        settings.getInt("castellan.unclean.recovery.timeout.ms"));
  }
}
