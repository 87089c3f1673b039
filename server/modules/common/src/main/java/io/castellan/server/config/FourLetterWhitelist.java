package io.castellan.server.config;

import java.util.Set;
import java.util.TreeSet;

/**
 * The four-letter words that the server executes (ZOOKEEPER-2693), and their output format.
 *
 * @param texts the ZooKeeper release whose output is imitated ({@code castellan.4lw.texts})
 * @param all true if {@code words} lists the forbidden commands, false if it lists the allowed
 *     commands
 */
public record FourLetterWhitelist(TextRelease texts, boolean all, Set<String> words) {
  private static final String WHITELIST = "zookeeper.4lw.commands.whitelist";
  private static final String TEXTS = "zookeeper.castellan.4lw.texts";

  /**
   * ZooKeeper 3.4 allows wchp and wchc only if they are whitelisted, because they iterate over
   * every watch.
   */
  private static final Set<String> NOT_IN_3_4 = Set.of("wchp", "wchc");

  /** Returns whether the given four-letter word command is allowed. */
  public boolean allows(String word) {
    return all != words.contains(word);
  }

  static FourLetterWhitelist of(Settings settings) {
    TextRelease texts = TextRelease.parse(TEXTS, settings.getText(TEXTS));
    if (texts == TextRelease.R3_4 && !settings.isSet(WHITELIST)) {
      return new FourLetterWhitelist(texts, true, NOT_IN_3_4);
    }
    // As in Apache ZooKeeper, srvr is always allowed, because "zkServer.sh status" sends it.
    Set<String> words = new TreeSet<>(Set.of("srvr"));
    for (String word : settings.getText(WHITELIST).split(",", -1)) {
      if (!word.isBlank()) {
        words.add(word.trim());
      }
    }
    if (settings.getBoolean("readonlymode.enabled")) {
      // In read-only mode, always allow the "isro" four-letter word, which clients send to find a
      // writable server.
      words.add("isro");
    }
    return words.contains("*")
        ? new FourLetterWhitelist(texts, true, Set.of())
        : new FourLetterWhitelist(texts, false, Set.copyOf(words));
  }
}
