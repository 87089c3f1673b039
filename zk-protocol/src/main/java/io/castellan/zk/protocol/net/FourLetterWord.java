package io.castellan.zk.protocol.net;

import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * The four-letter-word commands, which a client sends instead of a connect request and which get a
 * text response.
 */
public enum FourLetterWord {
  /** Prints the server configuration. */
  CONF("conf"),
  /** Lists the client connections. */
  CONS("cons"),
  /** Resets the connection statistics. */
  CRST("crst"),
  /** Prints the sizes of the snapshot and transaction log directories. */
  DIRS("dirs"),
  /** Lists the sessions and their ephemeral znodes. */
  DUMP("dump"),
  /** Prints the server's environment. */
  ENVI("envi"),
  /** Prints the trace mask. */
  GTMK("gtmk"),
  /** Prints the recent history of the data tree digest. */
  HASH("hash"),
  /** Reports whether the server is read-only. */
  ISRO("isro"),
  /** Prints metrics for monitoring. */
  MNTR("mntr"),
  /** Reports whether the server process is running. */
  RUOK("ruok"),
  /** Resets the server statistics. */
  SRST("srst"),
  /** Prints a summary of the server's state. */
  SRVR("srvr"),
  /** Prints a summary of the server's state and lists its clients. */
  STAT("stat"),
  /** Sets the trace mask to the eight bytes that follow the command. */
  STMK("stmk"),
  /** Lists the watches by session. */
  WCHC("wchc"),
  /** Lists the watches by path. */
  WCHP("wchp"),
  /** Prints a summary of the watches. */
  WCHS("wchs"),
  /** The bytes that telnet sends for Ctrl-C, which make the server close the connection. */
  TELNET_INTERRUPT("\u00ff\u00f4\u00ff\u00fd"),
  /** Castellan only: prints the voters to which the server cannot connect. */
  LINK("link");

  private static final FourLetterWord[] WORDS = values();

  private final String word;
  private final int code;

  FourLetterWord(String word) {
    this.word = word;
    byte[] bytes = word.getBytes(StandardCharsets.ISO_8859_1);
    this.code =
        ((bytes[0] & 0xff) << 24)
            | ((bytes[1] & 0xff) << 16)
            | ((bytes[2] & 0xff) << 8)
            | (bytes[3] & 0xff);
  }

  /** Returns the command as it is sent, in lower case. */
  public String word() {
    return word;
  }

  /** Returns the command's four bytes as a big-endian int. */
  public int code() {
    return code;
  }

  /** Returns the command whose four bytes equal the given int, or null if there is none. */
  public static @Nullable FourLetterWord fromCode(int code) {
    for (FourLetterWord word : WORDS) {
      if (word.code == code) {
        return word;
      }
    }
    return null;
  }
}
