package io.castellan.server.kafkaclient;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;

/** Maps record keys to partitions. */
public final class KeyPartitioner {
  private KeyPartitioner() {}

  /** Chooses a key's partition as Apache Kafka's Java producer does, with MurmurHash2. */
  public static int partitionOf(byte[] key, int partitionCount) {
    return (murmur2(key) & Integer.MAX_VALUE) % partitionCount;
  }

  private static int murmur2(byte[] key) {
    int seed = 0x9747b28c;
    int multiplier = 0x5bd1e995;
    ByteBuffer words = ByteBuffer.wrap(key).order(ByteOrder.LITTLE_ENDIAN);
    int hash = seed ^ key.length;
    while (words.remaining() >= Integer.BYTES) {
      int word = words.getInt() * multiplier;
      hash = (hash * multiplier) ^ ((word ^ (word >>> 24)) * multiplier);
    }
    if (words.hasRemaining()) {
      for (int shift = 0; words.hasRemaining(); shift += Byte.SIZE) {
        hash ^= Byte.toUnsignedInt(words.get()) << shift;
      }
      hash *= multiplier;
    }
    hash = (hash ^ (hash >>> 13)) * multiplier;
    return hash ^ (hash >>> 15);
  }
}
