package io.castellan.server.config;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.Comparator;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class ConfigNameTypoSuggesterTest {
  @Test
  void suggestsTheFirstOfTheClosestNames() {
    Random random = new Random(1);
    for (int round = 0; round < 5000; round++) {
      String unknown = word(random);
      List<String> names = Stream.generate(() -> word(random)).limit(6).toList();
      String closest =
          names.stream()
              .filter(name -> edits(unknown, name) <= Math.max(2, unknown.length() / 3))
              .min(Comparator.comparingInt(name -> edits(unknown, name)))
              .orElse(null);
      assertEquals(closest, ConfigNameTypoSuggester.nearest(unknown, names), unknown + " " + names);
    }
  }

  private static String word(Random random) {
    return random
        .ints(random.nextInt(13), 'a', 'd')
        .mapToObj(Character::toString)
        .collect(Collectors.joining());
  }

  /** Computes the whole table of distances, without any shortcut. */
  private static int edits(String a, String b) {
    int[][] table = new int[a.length() + 1][b.length() + 1];
    for (int i = 0; i <= a.length(); i++) {
      for (int j = 0; j <= b.length(); j++) {
        int least = i + j;
        if (i > 0 && j > 0) {
          least = table[i - 1][j - 1] + (a.charAt(i - 1) == b.charAt(j - 1) ? 0 : 1);
          least = Math.min(least, Math.min(table[i - 1][j], table[i][j - 1]) + 1);
        }
        if (i > 1
            && j > 1
            && a.charAt(i - 1) == b.charAt(j - 2)
            && a.charAt(i - 2) == b.charAt(j - 1)) {
          least = Math.min(least, table[i - 2][j - 2] + 1);
        }
        table[i][j] = least;
      }
    }
    return table[a.length()][b.length()];
  }
}
