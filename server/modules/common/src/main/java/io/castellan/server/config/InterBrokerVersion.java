package io.castellan.server.config;

import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A value of {@code inter.broker.protocol.version}: a release and an optional internal version, as
 * in {@code 2.7-IV1}.
 *
 * @param release major * 1000 + minor, so 2007 for 2.7 and 10 for 0.10
 * @param patch the third number for releases before 1.0, otherwise 0
 * @param internalVersion the number after {@code IV}; a version without one sorts after all
 *     internal versions of its release
 */
public record InterBrokerVersion(int release, int patch, int internalVersion)
    implements Comparable<InterBrokerVersion> {
  private static final Pattern VERSION_PATTERN =
      Pattern.compile("(\\d{1,3})\\.(\\d{1,3})(?:\\.(\\d{1,3}))?(?:\\.\\d+)?(?:-IV(\\d))?");
  private static final int PER_MAJOR = 1000;

  /**
   * Parses a version.
   *
   * @param text a version such as {@code 2.7}, {@code 3.9-IV0} or {@code 0.10.2}
   * @throws IllegalArgumentException if the text is not a valid version
   */
  public static InterBrokerVersion of(String text) {
    Matcher parts = VERSION_PATTERN.matcher(text);
    if (!parts.matches()) {
      throw new IllegalArgumentException(
          "inter.broker.protocol.version: "
              + text
              + " is not a Kafka version. Use a release such as 3.9 or 2.7-IV2");
    }
    int major = number(parts.group(1), 0);
    return new InterBrokerVersion(
        major * PER_MAJOR + number(parts.group(2), 0),
        major == 0 ? number(parts.group(3), 0) : 0,
        number(parts.group(4), Integer.MAX_VALUE));
  }

  private static int number(@Nullable String digits, int defaultValue) {
    return digits == null ? defaultValue : Integer.parseInt(digits);
  }

  /** Returns whether this version is {@code since} or later. */
  public boolean isAtLeast(String since) {
    return compareTo(of(since)) >= 0;
  }

  @Override
  public int compareTo(InterBrokerVersion other) {
    if (release != other.release) {
      return Integer.compare(release, other.release);
    }
    return patch != other.patch
        ? Integer.compare(patch, other.patch)
        : Integer.compare(internalVersion, other.internalVersion);
  }
}
