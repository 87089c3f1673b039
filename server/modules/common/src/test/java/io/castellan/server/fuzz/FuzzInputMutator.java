package io.castellan.server.fuzz;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Random;

/**
 * Generates a reproducible series of mutations of the seeds. {@link Random} yields the same numbers
 * on every JDK.
 */
final class FuzzInputMutator {
  private static final int[] BOUNDARIES = {
    0, 1, -1, -2, 127, 128, 0x7fff, 0x8000, 1 << 26, Integer.MAX_VALUE, Integer.MIN_VALUE
  };

  private final Random random = new Random(1);
  private final List<byte[]> seeds;

  FuzzInputMutator(List<byte[]> seeds) {
    this.seeds = seeds;
  }

  byte[] next() {
    byte[] input = randomSeed().clone();
    for (int left = 1 + random.nextInt(3); left > 0 && input.length > 0; left--) {
      input = mutate(input);
    }
    return input;
  }

  private byte[] mutate(byte[] input) {
    int at = random.nextInt(input.length);
    int boundary = BOUNDARIES[random.nextInt(BOUNDARIES.length)];
    return switch (random.nextInt(8)) {
      case 0, 1 ->
          replace(input, at, 1, new byte[] {(byte) (input[at] ^ (1 << random.nextInt(8)))});
      case 2 -> replace(input, at, 1, new byte[] {(byte) random.nextInt()});
      case 3 -> replace(input, at, 1, new byte[] {(byte) boundary});
      case 4 -> replace(input, at, 4, ByteBuffer.allocate(4).putInt(boundary).array());
      case 5 -> replace(input, at, 1 + random.nextInt(16), new byte[0]);
      case 6 -> replace(input, at, 0, randomSlice(randomSeed()));
      default -> Arrays.copyOf(input, at);
    };
  }

  private byte[] randomSeed() {
    return seeds.get(random.nextInt(seeds.size()));
  }

  private byte[] randomSlice(byte[] seed) {
    int from = random.nextInt(seed.length);
    return Arrays.copyOfRange(seed, from, Math.min(seed.length, from + 1 + random.nextInt(32)));
  }

  private static byte[] replace(byte[] input, int at, int length, byte[] with) {
    int end = Math.min(input.length, at + length);
    return ByteBuffer.allocate(at + with.length + input.length - end)
        .put(input, 0, at)
        .put(with)
        .put(input, end, input.length - end)
        .array();
  }
}
