package io.castellan.compat.harness;

import java.util.ArrayList;
import java.util.List;

/** Compares command-by-command transcripts from an Apache server and from Castellan. */
public final class CliTranscriptAssertions {
  private static final int MAX_DIFFERENCES_SHOWN = 12;

  private CliTranscriptAssertions() {}

  /**
   * Asserts that two transcripts are equal.
   *
   * @param prompt the prefix of a command line; the text up to the next prompt is that command's
   *     output
   * @throws AssertionError listing the commands whose outputs differ, with both outputs
   */
  public static void assertEqual(String prompt, String expected, String actual) {
    if (expected.equals(actual)) {
      return;
    }
    List<String> expectedBlocks = blocks(prompt, expected);
    List<String> actualBlocks = blocks(prompt, actual);
    List<String> differences = new ArrayList<>();
    for (int i = 0; i < Math.max(expectedBlocks.size(), actualBlocks.size()); i++) {
      String expectedBlock = i < expectedBlocks.size() ? expectedBlocks.get(i) : "(nothing)";
      String actualBlock = i < actualBlocks.size() ? actualBlocks.get(i) : "(nothing)";
      if (!expectedBlock.equals(actualBlock)) {
        differences.add(
            "Apache:\n" + expectedBlock.indent(2) + "Castellan:\n" + actualBlock.indent(2));
      }
    }
    throw new AssertionError(
        differences.size()
            + " of "
            + expectedBlocks.size()
            + " command outputs differ\n"
            + String.join(
                "\n", differences.subList(0, Math.min(MAX_DIFFERENCES_SHOWN, differences.size()))));
  }

  private static List<String> blocks(String prompt, String transcript) {
    List<String> blocks = new ArrayList<>();
    StringBuilder block = new StringBuilder();
    for (String line : transcript.lines().toList()) {
      if (line.startsWith(prompt)) {
        blocks.add(block.toString());
        block.setLength(0);
      }
      block.append(line).append('\n');
    }
    blocks.add(block.toString());
    return blocks;
  }
}
