package io.castellan.server.zk.tool;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * The command-line options of the snapshot comparer.
 *
 * @param byteThreshold data size differences up to this value are not printed
 * @param nodeThreshold node count differences up to this value are not printed
 * @param debug whether to print filtered nodes too
 * @param interactive whether the user chooses what to compare next
 */
record SnapshotComparerOptions(
    Path left,
    Path right,
    int byteThreshold,
    int nodeThreshold,
    boolean debug,
    boolean interactive) {
  static final String USAGE =
      """
      usage: SnapshotComparer -l <LEFT> -r <RIGHT> -b <BYTETHRESHOLD> -n <NODETHRESHOLD> [-d] [-i]
       -b,--bytes <BYTETHRESHOLD>   Print nodes whose data size differs by more bytes than this
       -d,--debug                   Also print the nodes that the thresholds filter out
       -i,--interactive             Prompt for the depth or path to compare next
       -l,--left <LEFT>             The left snapshot file
       -n,--nodes <NODETHRESHOLD>   Print nodes whose descendant count differs by more than this
       -r,--right <RIGHT>           The right snapshot file
      """;

  private static final int EXIT_USAGE = 2;
  private static final Map<String, String> SHORT_OPTIONS =
      Map.of(
          "--left", "-l",
          "--right", "-r",
          "--bytes", "-b",
          "--nodes", "-n",
          "--debug", "-d",
          "--interactive", "-i");

  /**
   * Parses the arguments.
   *
   * @throws ZkToolException with the error and the usage text
   */
  static SnapshotComparerOptions parse(List<String> arguments) throws ZkToolException {
    Map<String, String> given = new TreeMap<>();
    for (int i = 0; i < arguments.size(); i++) {
      String[] word = arguments.get(i).split("=", 2);
      String option = SHORT_OPTIONS.getOrDefault(word[0], word[0]);
      if (!SHORT_OPTIONS.containsValue(option)) {
        throw usageError("Unrecognized option: " + arguments.get(i));
      } else if (option.equals("-d") || option.equals("-i")) {
        given.put(option, "");
      } else if (word.length == 2) {
        given.put(option, word[1]);
      } else if (i + 1 < arguments.size()) {
        given.put(option, arguments.get(++i));
      } else {
        throw usageError("Missing argument for option: " + option.substring(1));
      }
    }
    List<String> missing = new ArrayList<>(List.of("-l", "-r", "-b", "-n"));
    missing.removeAll(given.keySet());
    if (!missing.isEmpty()) {
      throw usageError("Missing required options: " + String.join(", ", missing));
    }
    return new SnapshotComparerOptions(
        Path.of(given.getOrDefault("-l", "")),
        Path.of(given.getOrDefault("-r", "")),
        number("-b", given.getOrDefault("-b", "")),
        number("-n", given.getOrDefault("-n", "")),
        given.containsKey("-d"),
        given.containsKey("-i"));
  }

  private static int number(String option, String text) throws ZkToolException {
    try {
      return Integer.parseInt(text);
    } catch (NumberFormatException e) {
      throw usageError(option + ": " + text + " (expected: a number)");
    }
  }

  private static ZkToolException usageError(String reason) {
    return new ZkToolException(EXIT_USAGE, reason + "\n" + USAGE.stripTrailing());
  }
}
