package io.castellan.server.storage;

import static java.util.Objects.requireNonNull;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Stream;

/** Damages a file in one bit at a time. */
public final class BitFlips {
  /** A check of the damaged file. The description names the bit, for failure messages. */
  public interface Check {
    void run(String description) throws Exception;
  }

  private BitFlips() {}

  /**
   * Runs a check for each of up to {@code maxBits} bits, chosen from a fixed seed. Before each, the
   * file's directory is restored with everything in it.
   */
  public static void forEach(Path file, int maxBits, Check check) throws Exception {
    Path directory = requireNonNull(file.getParent());
    Map<Path, byte[]> saved = new HashMap<>();
    for (Path each : filesIn(directory)) {
      saved.put(each, Files.readAllBytes(each));
    }
    byte[] intact = requireNonNull(saved.get(file), file::toString);
    int bits = Byte.SIZE * intact.length;
    for (int bit :
        new Random(39).ints(0, bits).distinct().limit(Math.min(bits, maxBits)).toArray()) {
      byte[] damaged = intact.clone();
      damaged[bit / Byte.SIZE] ^= (byte) (1 << (bit % Byte.SIZE));
      Files.write(file, damaged);
      check.run("bit " + bit + " of " + file.getFileName());
      for (Path each : filesIn(directory)) {
        Files.delete(each);
      }
      for (Map.Entry<Path, byte[]> each : saved.entrySet()) {
        Files.write(each.getKey(), each.getValue());
      }
    }
  }

  private static List<Path> filesIn(Path directory) throws IOException {
    try (Stream<Path> files = Files.walk(directory)) {
      return files.filter(Files::isRegularFile).toList();
    }
  }
}
