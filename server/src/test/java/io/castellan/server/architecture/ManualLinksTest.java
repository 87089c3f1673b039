package io.castellan.server.architecture;

import static io.castellan.server.architecture.SourceTreeHygieneTest.FILES;
import static io.castellan.server.architecture.SourceTreeHygieneTest.ROOT;
import static io.castellan.server.architecture.SourceTreeHygieneTest.relative;
import static io.castellan.server.architecture.SourceTreeHygieneTest.text;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** Checks the links between the manual's pages, and the pages that other files name. */
class ManualLinksTest {
  private static final Path INDEX = ROOT.resolve("docs/README.md");
  private static final Path ARCHIVE_README = ROOT.resolve("server/src/dist/README.md");

  /** The archive's README links to these files, which the build generates. */
  private static final Set<String> GENERATED = Set.of("NOTICE", "THIRD-PARTY-NOTICES", "licenses");

  private static final Pattern CODE_BLOCK = Pattern.compile("(?ms)^ *```.*?^ *```");
  private static final Pattern HEADING = Pattern.compile("(?m)^#+ (.*)");
  private static final Pattern RELATIVE_LINK = Pattern.compile("]\\((?!\\w+:)([^)]+)\\)");
  private static final Pattern PAGE_NAME = Pattern.compile("\\b(docs/[\\w/.-]+\\.md(#[\\w-]+)?)");

  private final Map<Path, Set<String>> anchorsByPage = new HashMap<>();

  @Test
  void everyLinkLeadsToAFileAndAHeading() {
    List<String> broken = new ArrayList<>();
    for (Path page : FILES) {
      if (isPage(page)) {
        boolean inArchive = page.equals(ARCHIVE_README);
        Path origin = inArchive ? ROOT.resolve("README.md") : page;
        for (String link : find(RELATIVE_LINK, prose(page))) {
          if (!exists(origin, link) && !(inArchive && GENERATED.contains(link))) {
            broken.add(relative(page) + ": " + link);
          }
        }
      }
    }

    assertEquals(List.of(), broken);
  }

  /** Log lines, help texts, units, samples and comments name a page by its path from the root. */
  @Test
  void everyPageThatAFileNamesExists() {
    List<String> broken = new ArrayList<>();
    for (Path file : FILES) {
      String text = text(file);
      if (text.contains("docs/")) {
        for (String name : find(PAGE_NAME, text)) {
          if (!exists(ROOT.resolve("README.md"), name)) {
            broken.add(relative(file) + ": " + name);
          }
        }
      }
    }

    assertEquals(List.of(), broken);
  }

  /** The few pages beside the index only forward the readers of installed config files. */
  @Test
  void indexListsEveryPage() {
    List<Path> pages =
        FILES.stream()
            .filter(file -> isPage(file) && relative(file).toString().matches("docs/.+/.+"))
            .toList();
    List<Path> listed =
        find(RELATIVE_LINK, prose(INDEX)).stream().map(INDEX::resolveSibling).toList();

    assertFalse(pages.isEmpty());
    assertEquals(List.of(), pages.stream().filter(page -> !listed.contains(page)).toList());
  }

  private boolean exists(Path origin, String link) {
    String[] parts = link.split("#", 2);
    Path target = parts[0].isEmpty() ? origin : origin.resolveSibling(parts[0]).normalize();
    return Files.exists(target)
        && (parts.length == 1
            || anchorsByPage.computeIfAbsent(target, ManualLinksTest::anchors).contains(parts[1]));
  }

  /** Derives the anchors from the headings as GitHub does, which numbers a repeated one. */
  private static Set<String> anchors(Path page) {
    Set<String> anchors = new HashSet<>();
    for (String heading : find(HEADING, prose(page))) {
      String name =
          heading.toLowerCase(Locale.ROOT).replaceAll("(?U)[^\\w -]", "").replace(' ', '-');
      String anchor = name;
      for (int repeat = 1; !anchors.add(anchor); repeat++) {
        anchor = name + "-" + repeat;
      }
    }
    return anchors;
  }

  private static boolean isPage(Path file) {
    return file.toString().endsWith(".md");
  }

  private static String prose(Path page) {
    return CODE_BLOCK.matcher(text(page)).replaceAll("");
  }

  private static List<String> find(Pattern pattern, String text) {
    return pattern.matcher(text).results().map(match -> match.group(1)).toList();
  }
}
