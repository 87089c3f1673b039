package io.castellan.server.zk.tool;

import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The command-line options of the transaction log tool. Short options may be combined, as in {@code
 * -rvy}, and the file may appear in any position.
 */
record TxnLogToolOptions(
    Path file,
    boolean help,
    boolean recover,
    boolean verbose,
    boolean yes,
    boolean chop,
    long zxid) {
  static final String USAGE =
      """
      usage: TxnLogToolkit [-dhrvyc] <txn_log_file_name> (-z <zxid>)
       -c,--chop         Write the log up to a zxid to a new file, <name>.chopped<zxid>
       -d,--dump         Print all entries of the log (this is the default)
       -h,--help         Print this help
       -r,--recover      Write the log to a new file, <name>.fixed, with corrected checksums
       -v,--verbose      With -r: print all entries, not only those with a wrong checksum
       -y,--yes          With -r: correct all checksums without asking
       -z,--zxid <arg>   With -c: the last zxid to keep, decimal or 0x...
      """;

  private static final int EXIT_USAGE = 1;

  /**
   * Parses the arguments.
   *
   * @throws ZkToolException with the error and the usage text
   */
  static TxnLogToolOptions parse(List<String> arguments) throws ZkToolException {
    Parser parser = new Parser();
    for (int i = 0; i < arguments.size(); i++) {
      i += parser.consume(arguments.get(i), i + 1 < arguments.size() ? arguments.get(i + 1) : null);
    }
    return parser.options();
  }

  /** Returns the path of the input transaction log with a suffix appended to its file name. */
  Path sibling(String suffix) {
    return file.resolveSibling(file.getFileName() + suffix);
  }

  private static ZkToolException usageError(String reason) {
    return new ZkToolException(EXIT_USAGE, reason + "\n" + USAGE.stripTrailing());
  }

  private static final class Parser {
    private @Nullable String file;
    private @Nullable Long zxid;
    private boolean help;
    private boolean recover;
    private boolean verbose;
    private boolean yes;
    private boolean chop;

    /** Parses one argument and returns the number of following arguments that it consumed. */
    int consume(String word, @Nullable String next) throws ZkToolException {
      if (word.equals("-z") || word.equals("--zxid")) {
        if (next == null) {
          throw usageError("Missing argument for option: z");
        }
        zxid = parseZxid(next);
        return 1;
      }
      if (word.startsWith("--")) {
        set(word, word);
      } else if (word.startsWith("-") && word.length() > 1) {
        for (int i = 1; i < word.length(); i++) {
          set("-" + word.charAt(i), word);
        }
      } else if (file == null) {
        file = word;
      } else {
        throw usageError("More than one file: " + file + ", " + word);
      }
      return 0;
    }

    private void set(String option, String word) throws ZkToolException {
      switch (option) {
        case "-c", "--chop" -> chop = true;
        // Dumping the log is the default mode, so there is nothing to set.
        case "-d", "--dump" -> {}
        case "-h", "--help" -> help = true;
        case "-r", "--recover" -> recover = true;
        case "-v", "--verbose" -> verbose = true;
        case "-y", "--yes" -> yes = true;
        default -> throw usageError("Unrecognized option: " + word);
      }
    }

    TxnLogToolOptions options() throws ZkToolException {
      if (file == null && !help) {
        throw usageError("Missing transaction log file");
      }
      if (chop && zxid == null) {
        throw usageError("Option -c requires -z <zxid>");
      }
      return new TxnLogToolOptions(
          Path.of(file == null ? "" : file),
          help,
          recover,
          verbose,
          yes,
          chop,
          zxid == null ? 0 : zxid);
    }

    private static long parseZxid(String text) throws ZkToolException {
      try {
        return Long.decode(text);
      } catch (NumberFormatException e) {
        throw usageError("zxid: " + text + " (expected: a number, decimal or 0x...)");
      }
    }
  }
}
