package io.castellan.server.kafka.common;

import io.castellan.kafka.protocol.Uuid;
import java.security.SecureRandom;

/** Generates random IDs for clusters, topics and delegation tokens. Thread-safe. */
public final class UuidGenerator {
  /** The topic ID that is reserved for the KRaft metadata topic (KIP-516). */
  private static final Uuid METADATA_TOPIC_ID = new Uuid(0, 1);

  private static final SecureRandom RANDOM = new SecureRandom();

  private UuidGenerator() {}

  /**
   * Returns a new ID that is not reserved and does not start with a dash, which tools would parse
   * as an option.
   */
  public static Uuid next() {
    while (true) {
      Uuid uuid =
          new Uuid(
              (RANDOM.nextLong() & ~0xf000L) | 0x4000L,
              (RANDOM.nextLong() & ~(0xc0L << 56)) | (0x80L << 56));
      if (!uuid.isZero() && !uuid.equals(METADATA_TOPIC_ID) && !uuid.toString().startsWith("-")) {
        return uuid;
      }
    }
  }
}
