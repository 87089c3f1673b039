package io.castellan.server.copy;

import static io.castellan.server.text.NumberAndTimeFormatter.list;

import java.util.Collection;

/** Names topics in a sentence, which stays short if there are thousands. */
public final class TopicPhrases {
  private static final int MAX_NAMES = 10;

  private TopicPhrases() {}

  /** Returns "topic a" or "topics a, b". */
  public static String of(Collection<String> names) {
    return (names.size() == 1 ? "topic " : "topics ")
        + list(names.stream().sorted().limit(MAX_NAMES).toList())
        + (names.size() > MAX_NAMES ? " and " + (names.size() - MAX_NAMES) + " more" : "");
  }

  /** Returns "Topic a is" or "Topics a, b are". */
  public static String are(Collection<String> names) {
    return "T" + of(names).substring(1) + (names.size() == 1 ? " is" : " are");
  }
}
