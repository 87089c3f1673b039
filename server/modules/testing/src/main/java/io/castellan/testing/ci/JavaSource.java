package io.castellan.testing.ci;

import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A Java file, as far as its path describes it. The file may have been deleted.
 *
 * @param module the module's directory, from the root of the repository
 * @param sourceSet {@code main}, {@code test} or {@code dist}
 */
public record JavaSource(String module, String sourceSet, String className) {
  private static final Pattern PATH = Pattern.compile("(.+)/src/(\\w+)/java/(io/.+)\\.java");
  private static final Pattern PREFIX =
      Pattern.compile("^io\\.castellan\\.((server|compat|testing|testkit)\\.)?");

  /** Names a class in CI's tables and reports, as in {@code server/accident.PowerCutTest}. */
  public static String id(String module, String className) {
    return module.substring(module.lastIndexOf('/') + 1)
        + "/"
        + PREFIX.matcher(className).replaceFirst("");
  }

  String id() {
    return id(module, className);
  }

  static Optional<JavaSource> at(String path) {
    Matcher parts = PATH.matcher(path);
    return parts.matches()
        ? Optional.of(
            new JavaSource(parts.group(1), parts.group(2), parts.group(3).replace('/', '.')))
        : Optional.empty();
  }

  boolean isTestCode() {
    return sourceSet.equals("test") || module.equals("server/modules/testing");
  }

  boolean isTest() {
    return sourceSet.equals("test") && (className.endsWith("Test") || className.endsWith("IT"));
  }
}
