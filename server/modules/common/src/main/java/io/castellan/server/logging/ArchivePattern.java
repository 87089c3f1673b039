package io.castellan.server.logging;

import java.nio.file.Path;
import java.text.SimpleDateFormat;
import java.time.Duration;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The names of the archives in a {@link LogConfig}: a path with {@code %d{FORMAT}} for the date and
 * {@code %i} for an index, and with {@code .gz} or {@code .zip} at the end for compression.
 */
public final class ArchivePattern {
  private static final Pattern FIELD =
      Pattern.compile("%d(?:ate)?(?:\\{([^},]*)[^}]*})?(?:\\{[^}]*})?|%(?:0\\d)?i(?:ndex)?");

  /** The absolute pattern, as Log4j 2 takes it. */
  final String path;

  /** Matches the path of every archive. */
  final Pattern names;

  private String dateLetters = "";
  private boolean hasIndex;

  /**
   * Parses a pattern.
   *
   * @throws IllegalArgumentException if it has an invalid date format or path, or no field
   */
  public ArchivePattern(String pattern) {
    path =
        Path.of(pattern)
            .toAbsolutePath()
            .normalize()
            .toString()
            .replaceAll("%d(ate)?+(?!\\{)", "%d{yyyy-MM-dd}")
            .replaceAll("(?i),\\s*aux}", "}")
            .replaceAll("(%d(?:ate)?\\{[^},]*),\\s*", "$1}{");
    StringBuilder regex = new StringBuilder();
    int end = 0;
    for (Matcher field = FIELD.matcher(path); field.find(); end = field.end()) {
      String format = field.group(1);
      hasIndex |= format == null;
      dateLetters += format == null ? "" : format.replaceAll("'[^']*'", "");
      String sample = format == null ? "1" : new SimpleDateFormat(format).format(0L);
      regex
          .append(Pattern.quote(path.substring(end, field.start())))
          .append(
              Pattern.quote(sample)
                  .replaceAll("(?<!\\\\)\\p{L}+", "\\\\E\\\\p{L}+\\\\Q")
                  .replaceAll("\\d+", "\\\\E\\\\d+\\\\Q"));
    }
    if (end == 0) {
      throw new IllegalArgumentException("it has neither %d nor %i");
    }
    names = Pattern.compile(regex + Pattern.quote(path.substring(end)));
  }

  /** Returns the time for which a date in the name lasts, at most. */
  public Duration period() {
    String[] units = {"sS", "m", "HhKk", "a", "dDEu", "wW", "ML"};
    long[] seconds = {1, 60, 3600, 43_200, 86_400, 7 * 86_400, 31 * 86_400};
    for (int i = 0; i < units.length; i++) {
      if (dateLetters.matches(".*[" + units[i] + "].*")) {
        return Duration.ofSeconds(seconds[i]);
      }
    }
    return Duration.ofDays(366);
  }

  public boolean hasIndex() {
    return hasIndex;
  }
}
