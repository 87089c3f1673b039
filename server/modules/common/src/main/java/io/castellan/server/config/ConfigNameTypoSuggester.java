package io.castellan.server.config;

import java.util.Collection;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** Suggests the correct spelling for a misspelled config key. */
public final class ConfigNameTypoSuggester {
  private ConfigNameTypoSuggester() {}

  /**
   * Returns the closest name within an edit distance of a third of the unknown name's length (at
   * least 2), or null.
   */
  public static @Nullable String nearest(String unknown, Collection<String> names) {
    String lowerCase = unknown.toLowerCase(Locale.ROOT);
    int bestDistance = Math.max(2, lowerCase.length() / 3) + 1;
    String closest = null;
    for (String name : names) {
      if (Math.abs(name.length() - lowerCase.length()) < bestDistance) {
        int distance = distance(lowerCase, name.toLowerCase(Locale.ROOT), bestDistance);
        if (distance < bestDistance) {
          bestDistance = distance;
          closest = name;
        }
      }
    }
    return closest;
  }

  /**
   * Returns the optimal string alignment distance, which counts insertions, deletions,
   * substitutions and adjacent transpositions, or {@code limit} if that is smaller.
   */
  private static int distance(String a, String b, int limit) {
    int[] beforeLast = new int[b.length() + 1];
    int[] last = new int[b.length() + 1];
    int[] row = new int[b.length() + 1];
    for (int j = 0; j <= b.length(); j++) {
      last[j] = j;
    }
    for (int i = 1; i <= a.length(); i++) {
      row[0] = i;
      for (int j = 1; j <= b.length(); j++) {
        int cost = a.charAt(i - 1) == b.charAt(j - 1) ? 0 : 1;
        row[j] = Math.min(Math.min(row[j - 1], last[j]) + 1, last[j - 1] + cost);
        if (i > 1
            && j > 1
            && a.charAt(i - 1) == b.charAt(j - 2)
            && a.charAt(i - 2) == b.charAt(j - 1)) {
          row[j] = Math.min(row[j], beforeLast[j - 2] + 1);
        }
      }
      // Distances never fall along a diagonal, and this one ends in the result.
      int diagonal = i + b.length() - a.length();
      if (diagonal >= 0 && row[diagonal] >= limit) {
        return limit;
      }
      int[] spare = beforeLast;
      beforeLast = last;
      last = row;
      row = spare;
    }
    return Math.min(limit, last[b.length()]);
  }
}
