package io.castellan.server.fuzz;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Path;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * A parser under fuzzing. As a JUnit test, a target runs on its seeds and on a fixed series of
 * mutations of them. {@link JazzerEntryPoint} runs the same target with coverage guidance.
 */
public interface FuzzTarget {
  /**
   * Returns the valid inputs from which the fuzzer derives its mutated inputs. Called once, before
   * the first call of {@link #fuzz}.
   *
   * @param directory an empty scratch directory
   */
  List<byte[]> seeds(Path directory) throws Exception;

  /**
   * Parses one input and checks the result. Any exception that is thrown counts as a bug.
   *
   * @param directory a scratch directory, which is emptied after each input
   * @return true if the parser accepted the input, false if it rejected the input in the documented
   *     way
   */
  boolean fuzz(byte[] input, Path directory) throws Exception;

  /** Returns how many mutated inputs to try when this fuzz target runs as a JUnit test. */
  int mutations();

  /**
   * Returns how many bytes {@link #fuzz} may allocate for an input of the given size. This counts
   * all allocations, including temporary objects and those made by the target's assertions.
   */
  default long allocationLimitBytes(int inputBytes) {
    return (4L << 20) + 1024L * inputBytes;
  }

  @Test
  @Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
  default void acceptsSeedsAndSurvivesMutations(@TempDir Path directory) throws Exception {
    try (FuzzRunner runner = new FuzzRunner(this, directory, 0)) {
      List<byte[]> seeds = runner.seeds();
      for (int i = 0; i < seeds.size(); i++) {
        assertTrue(accepts(runner, seeds.get(i)), "seed " + i + " was rejected");
      }
      FuzzInputMutator mutator = new FuzzInputMutator(seeds);
      boolean allAccepted = true;
      for (int i = 0; i < mutations(); i++) {
        allAccepted &= accepts(runner, mutator.next());
      }
      assertFalse(allAccepted, "no mutation reached an error path");
    }
  }

  private static boolean accepts(FuzzRunner runner, byte[] input) {
    try {
      return runner.accepts(input);
    } catch (Exception | AssertionError e) {
      throw new AssertionError("Failed on input " + HexFormat.of().formatHex(input), e);
    }
  }
}
