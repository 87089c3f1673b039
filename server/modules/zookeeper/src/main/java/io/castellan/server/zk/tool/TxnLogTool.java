package io.castellan.server.zk.tool;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;

/**
 * The equivalent of Apache ZooKeeper's {@code TxnLogToolkit}: prints a transaction log, fixes its
 * checksums, or truncates a copy of it at a zxid.
 */
public final class TxnLogTool {
  private static final int EXIT_FAILED = 1;

  private final TxnLogToolOptions options;
  private final BufferedReader in;
  private final PrintStream out;
  private final TxnLogEntryFormatter formatter = new TxnLogEntryFormatter();
  private int fixedCount;

  private TxnLogTool(TxnLogToolOptions options, BufferedReader in, PrintStream out) {
    this.options = options;
    this.in = in;
    this.out = out;
  }

  /**
   * Runs the tool.
   *
   * @param in the user's responses to the prompts for fixing entries
   * @return 0 on success, 2 if the file is not a transaction log, 1 for any other failure
   */
  public static int run(
      List<String> arguments, BufferedReader in, PrintStream out, PrintStream err) {
    return CliToolEntryPoint.runForExitCode(
        () -> {
          TxnLogToolOptions options = TxnLogToolOptions.parse(arguments);
          TxnLogTool tool = new TxnLogTool(options, in, out);
          if (options.help()) {
            out.print(TxnLogToolOptions.USAGE);
          } else if (options.chop()) {
            tool.chop();
          } else {
            tool.dump();
          }
        },
        out,
        err);
  }

  private void dump() throws ZkToolException, IOException {
    try (RawTxnLogReader log = new RawTxnLogReader(options.file())) {
      if (!options.recover()) {
        printHeader(log);
        dumpAll(log);
        return;
      }
      Path target = options.sibling(".fixed");
      try (TxnLogEntryCopier copy = new TxnLogEntryCopier(target, log.dbid())) {
        printHeader(log);
        recoverAll(log, copy);
      }
      out.printf(
          "Recovery file %s has been written with %d fixed CRC error(s)%n", target, fixedCount);
    }
  }

  private void dumpAll(RawTxnLogReader log) throws ZkToolException {
    int count = 0;
    for (RawTxnLogReader.Entry entry = log.next(); entry != null; entry = log.next()) {
      String line = formatter.of(entry.txnBytes());
      if (!entry.isIntact()) {
        out.println("CRC ERROR - " + line);
      }
      out.println(line);
      count++;
    }
    printEof(count);
  }

  private void recoverAll(RawTxnLogReader log, TxnLogEntryCopier copy)
      throws ZkToolException, IOException {
    int count = 0;
    try {
      for (RawTxnLogReader.Entry entry = log.next(); entry != null; entry = log.next()) {
        copy.append(entry.txnBytes(), checksumFor(entry));
        if (options.verbose()) {
          out.println(formatter.of(entry.txnBytes()));
        }
        count++;
      }
    } catch (ZkToolException | IOException e) {
      copy.delete();
      throw e;
    }
    copy.finish();
    printEof(count);
  }

  /**
   * Returns the checksum to write for a log entry. A bad checksum is replaced with the recomputed
   * one, unless the user declines the fix at the prompt.
   */
  private long checksumFor(RawTxnLogReader.Entry entry) throws ZkToolException, IOException {
    if (entry.isIntact()) {
      return entry.checksum();
    }
    if (options.yes()) {
      out.println("CRC FIXED - " + formatter.of(entry.txnBytes()));
    } else {
      out.println("CRC ERROR - " + formatter.of(entry.txnBytes()));
      if (!confirmFix()) {
        return entry.checksum();
      }
    }
    fixedCount++;
    return entry.computedChecksum();
  }

  private boolean confirmFix() throws ZkToolException, IOException {
    while (true) {
      out.print("Would you like to fix it (Yes/No/Abort) ? ");
      out.flush();
      String line = in.readLine();
      if (line == null) {
        throw new ZkToolException(
            EXIT_FAILED, "Recovery aborted: no input at the prompt. Use -y to fix all entries.");
      }
      String choice = line.strip().toLowerCase(Locale.ROOT);
      if (choice.startsWith("y")) {
        return true;
      } else if (choice.startsWith("n")) {
        return false;
      } else if (choice.startsWith("a")) {
        throw new ZkToolException(0, "Recovery aborted.");
      }
    }
  }

  /**
   * Copies the log's transactions, up to and including the zxid given on the command line, to a new
   * file. Fails if the log does not contain that zxid.
   */
  private void chop() throws ZkToolException {
    try (RawTxnLogReader log = new RawTxnLogReader(options.file())) {
      printHeader(log);
      Path target = options.sibling(".chopped" + options.zxid());
      try (TxnLogEntryCopier copy = new TxnLogEntryCopier(target, log.dbid())) {
        int count = 0;
        for (RawTxnLogReader.Entry entry = log.next(); entry != null; entry = log.next()) {
          if (entry.zxid() > options.zxid()) {
            break;
          }
          copy.append(entry.txnBytes(), entry.checksum());
          count++;
          if (entry.zxid() == options.zxid()) {
            copy.finish();
            out.printf("Chopping at %d new log has %d records%n", options.zxid(), count);
            return;
          }
        }
        copy.delete();
        printEof(count);
        throw new ZkToolException(
            EXIT_FAILED,
            "Failed to chop %s: no transaction 0x%s in it"
                .formatted(options.file(), Long.toHexString(options.zxid())));
      }
    }
  }

  private void printHeader(RawTxnLogReader log) {
    out.printf(
        "ZooKeeper Transactional Log File with dbid %d txnlog format version 2%n", log.dbid());
  }

  private void printEof(int count) {
    out.printf("EOF reached after %d txns.%n", count);
  }
}
