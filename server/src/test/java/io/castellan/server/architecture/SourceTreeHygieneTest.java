package io.castellan.server.architecture;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Source tree checks that the compiler cannot make. The search patterns are split into pieces so
 * that this file does not match them.
 */
class SourceTreeHygieneTest {
  static final Path ROOT = root();
  private static final Set<String> TOP_LEVEL =
      Set.of(
          "LICENSE",
          "README.md",
          "CHANGELOG.md",
          "SECURITY.md",
          "amqp-protocol",
          "bin",
          "compat-tests",
          "config",
          "docs",
          "kafka-protocol",
          "libexec",
          "pom.xml",
          "server",
          "testkit",
          "zk-protocol");
  private static final Set<String> GENERATED_DIRS =
      Set.of("target", "conf", "data", "logs", "tools");
  static final List<Path> FILES = listFiles();

  @Test
  void repositoryRootHasNoUnexpectedFilesOrDirectories() throws IOException {
    Set<String> found = new TreeSet<>();
    try (Stream<Path> entries = Files.list(ROOT)) {
      entries
          .map(entry -> String.valueOf(entry.getFileName()))
          .filter(name -> !name.startsWith(".") && !GENERATED_DIRS.contains(name))
          .forEach(found::add);
    }

    found.removeAll(TOP_LEVEL);
    assertEquals(Set.of(), found);
  }

  @Test
  void sourcesContainNoTodoCommentsDisabledTestsOrSleepCalls() {
    for (String word : List.of("TO" + "DO", "FIX" + "ME", "XX" + "X")) {
      Pattern wholeWord = Pattern.compile("\\b" + word + "\\b");
      assertEquals(List.of(), linesWith(anyOf(word).and(wholeWord.asPredicate()), file -> true));
    }
    assertEquals(List.of(), linesWith(anyOf("@Dis" + "abled", "Thread.sl" + "eep("), file -> true));
  }

  /** A test waits with {@code Await}, unless the passing of time is itself what it needs. */
  @Test
  void everySleepInAModulesTestsHasACommentThatSaysWhy() {
    Predicate<String> sleep = anyOf("S.sl" + "eep(", "park" + "Nanos(", "park" + "Until(");
    List<String> unexplained = new ArrayList<>();
    for (Path file : FILES) {
      if (file.toString().contains("/src/test/") && !relative(file).startsWith("compat-tests")) {
        List<String> lines = text(file).lines().toList();
        for (int i = 1; i < lines.size(); i++) {
          if (sleep.test(lines.get(i)) && !lines.get(i - 1).contains("// Sleep ")) {
            unexplained.add(relative(file) + ":" + (i + 1));
          }
        }
      }
    }

    assertEquals(
        List.of(), unexplained, "Use Await, or say why in the line above: // Sleep to ...");
  }

  @Test
  void onlyCommandLineCodePrintsToConsole() {
    Pattern print = Pattern.compile("System\\.(out|err)\\b|\\.printStackTrace\\(\\)");

    assertEquals(
        List.of(),
        linesWith(
            print,
            file ->
                isMainCode(file)
                    && !file.endsWith("server/Castellan.java")
                    && !file.endsWith("main/ZooKeeperTools.java")
                    && !file.endsWith("main/ConsoleMain.java")
                    && !file.endsWith("clienttools/ClientToolsMain.java")
                    && !file.endsWith("strimzi/StrimziJvmOptions.java")
                    && !file.startsWith(ROOT.resolve("compat-tests"))));
  }

  @Test
  void onlyRetryBackoffDoublesABackoff() {
    Pattern doubling =
        Pattern.compile(
            "(?i)2L? \\* (backoff|retry|pause|delay)Ms|(backoff|retry|pause|delay)_?Ms(\\(\\))? (<<|\\*=? 2\\b)");
    assertTrue(doubling.matcher("backoffMs = Math.min(2 * backoffMs, MAX);").find());
    assertEquals(List.of(), linesWith(doubling, SourceTreeHygieneTest::isMainCode));
  }

  @Test
  void onlyAuthorizationHeaderHandlesBasicCredentials() {
    assertEquals(
        List.of(),
        linesWith(
            Pattern.compile("(?i)\"Basic \""),
            file -> isMainCode(file) && !file.endsWith("http/AuthorizationHeader.java")));
  }

  @Test
  void hasNoMachineSpecificPaths() {
    Predicate<String> machinePath =
        anyOf("/wo" + "rk/", "../sha" + "red/", "/ro" + "ot/", "bri" + "ef.md");

    assertEquals(List.of(), linesWith(machinePath, file -> true));
  }

  @Test
  void everyPackageHasDocumentedPackageInfo() {
    Set<Path> undocumented = new TreeSet<>();
    for (Path file : FILES) {
      Path sibling = file.resolveSibling("package-info.java");
      if (isMainCode(file)
          && (!Files.exists(sibling) || !text(sibling).matches("(?s)/\\*\\*.*@NullMarked.*"))) {
        undocumented.add(relative(file).getParent());
      }
    }

    assertEquals(Set.of(), undocumented);
  }

  /** People type "sh zkServer.sh". On macOS and RHEL 8, that is a Bash which cannot parse one. */
  @Test
  void launchersHaveNoProcessSubstitution() {
    assertEquals(
        List.of(),
        linesWith(
            Pattern.compile("(?m)^(?! *eval ).* [<>]\\("),
            file ->
                (relative(file).startsWith("bin") || relative(file).startsWith("libexec"))
                    && !file.endsWith("castellan-package.sh")));
  }

  @Test
  void filesHaveUnixLineEndings() {
    assertEquals(
        List.of(),
        FILES.stream()
            .filter(file -> text(file).contains("\r\n"))
            .map(SourceTreeHygieneTest::relative)
            .toList());
  }

  @Test
  void hygieneChecksScanBothJavaSourcesAndShellScripts() {
    assertTrue(FILES.stream().anyMatch(file -> file.endsWith("SourceTreeHygieneTest.java")));
    assertTrue(FILES.stream().anyMatch(file -> file.endsWith("bin/castellan")));
  }

  /** Finds literal texts, many times faster than a regular expression does. */
  private static Predicate<String> anyOf(String... texts) {
    return searched -> Stream.of(texts).anyMatch(searched::contains);
  }

  private static List<String> linesWith(Pattern pattern, Predicate<Path> where) {
    return linesWith(pattern.asPredicate(), where);
  }

  private static List<String> linesWith(Predicate<String> finds, Predicate<Path> where) {
    List<String> found = new ArrayList<>();
    for (Path file : FILES) {
      if (where.test(file) && finds.test(text(file))) {
        List<String> lines = text(file).lines().toList();
        for (int i = 0; i < lines.size(); i++) {
          if (finds.test(lines.get(i))) {
            found.add(relative(file) + ":" + (i + 1) + ": " + lines.get(i).strip());
          }
        }
      }
    }
    return found;
  }

  private static boolean isMainCode(Path file) {
    return file.toString().contains("/src/main/java/");
  }

  /** Returns the project's text files, excluding build output and hidden tool directories. */
  private static List<Path> listFiles() {
    List<Path> files = new ArrayList<>();
    try {
      Files.walkFileTree(
          ROOT,
          new SimpleFileVisitor<>() {
            @Override
            public FileVisitResult preVisitDirectory(Path dir, BasicFileAttributes attributes) {
              String name = String.valueOf(dir.getFileName());
              boolean skipped =
                  !dir.equals(ROOT)
                      && ((name.startsWith(".") && !name.equals(".ci"))
                          || name.equals("target")
                          || (ROOT.equals(dir.getParent()) && GENERATED_DIRS.contains(name)));
              return skipped ? FileVisitResult.SKIP_SUBTREE : FileVisitResult.CONTINUE;
            }

            @Override
            public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
              if (isText(file)) {
                files.add(file);
              }
              return FileVisitResult.CONTINUE;
            }
          });
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return files;
  }

  private static boolean isText(Path file) {
    String name = String.valueOf(file.getFileName());
    return name.matches(".*\\.(java|xml|sh|md|cfg|properties|keys|txt|json|html|jte|js|css)")
        || name.matches(".*\\.(conf|service|tpl|yaml|yml)")
        || relative(file).startsWith("bin")
        || relative(file).startsWith("libexec")
        || relative(file).startsWith("config/docker/bin")
        || relative(file).startsWith("server/src/dist")
        || relative(file).startsWith(".ci");
  }

  static String text(Path file) {
    try {
      return Files.readString(file);
    } catch (IOException e) {
      throw new UncheckedIOException(file.toString(), e);
    }
  }

  static Path relative(Path file) {
    return ROOT.relativize(file);
  }

  private static Path root() {
    Path dir = Path.of("").toAbsolutePath();
    while (!Files.exists(dir.resolve("LICENSE"))) {
      dir = dir.getParent();
      if (dir == null) {
        throw new IllegalStateException("not inside the project: " + Path.of("").toAbsolutePath());
      }
    }
    return dir;
  }
}
