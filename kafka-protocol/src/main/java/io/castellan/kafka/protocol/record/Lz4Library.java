package io.castellan.kafka.protocol.record;

import net.jpountz.lz4.LZ4Factory;
import net.jpountz.xxhash.XXHashFactory;

/**
 * The native LZ4 implementation, or the one in Java where the native library cannot be loaded.
 * Chosen once: lz4-java would throw and catch a {@link LinkageError} for every batch.
 */
final class Lz4Library {
  static final LZ4Factory CODECS = LZ4Factory.fastestInstance();
  static final XXHashFactory HASHES = XXHashFactory.fastestInstance();

  private Lz4Library() {}
}
