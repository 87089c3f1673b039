package io.castellan.server.console.messages;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;

/**
 * Chooses a key's partition as Apache Kafka's Java producer does, with the MurmurHash2 function.
 */
final class KeyPartitioner {
  private static final int SEED = 0x9747b28c;
  private static final int MULTIPLIER = 0x5bd1e995;

  private KeyPartitioner() {}

  static int partition(byte[] key, int partitionCount) {
    return (murmur2(key) & Integer.MAX_VALUE) % partitionCount;
  }

  private static int murmur2(byte[] key) {
    ByteBuffer words = ByteBuffer.wrap(key).order(ByteOrder.LITTLE_ENDIAN);
    int hash = SEED ^ key.length;
    while (words.remaining() >= Integer.BYTES) {
      int word = words.getInt() * MULTIPLIER;
      hash = (hash * MULTIPLIER) ^ ((word ^ (word >>> 24)) * MULTIPLIER);
    }
    if (words.hasRemaining()) {
      for (int shift = 0; words.hasRemaining(); shift += Byte.SIZE) {
        hash ^= Byte.toUnsignedInt(words.get()) << shift;
      }
      hash *= MULTIPLIER;
    }
    hash = (hash ^ (hash >>> 13)) * MULTIPLIER;
    return hash ^ (hash >>> 15);
  }
}
