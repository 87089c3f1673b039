package io.castellan.testing.ci;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ChangeSelectionTest {
  private static final String TABLE =
      """
      # Known
      paths */src/* manual/* !*/Unknown.java

      # Scripts
      paths scripts/*
      tests server/b.Fix* !*Other*
      texts some.key
      steps lint-shell

      # Prerequisites
      tests server/b.PageTest
      steps dist
      """;

  @TempDir Path root;
  private final List<String> files = new ArrayList<>();

  @BeforeEach
  void writeSources() throws IOException {
    source("lib", "main", "a/Core", "");
    source("lib", "main", "a/Facade", "Core core;");
    source("lib", "test", "a/FacadeTest", "Facade facade;");
    source("lib", "test", "a/CommentTest", "\n  // Core");
    source("server", "main", "b/Assembly", "import io.castellan.a.Facade;");
    source("server", "test", "b/Fixture", "Assembly assembly;");
    source("server", "test", "b/FixOtherTest", "Core ofAnotherPackage;");
    source("server", "test", "b/PageTest", "Path.of(\"..\", \"manual\", \"x\", \"page.md\");");
    source("other", "test", "c/UserTest", "import static io.castellan.b.Fixture.start;");
    source("other", "test", "c/KeyTest", "set(\"some.key\"); list(\"manual/y\");");
  }

  @Test
  void classSelectsItsUsersButNotThroughTheServersAssembly() throws IOException {
    ChangeSelection selection = select(path("lib", "main", "a/Core"));
    assertEquals(List.of("lib/a.FacadeTest"), tests(selection));
    assertEquals(Set.of("lib", "server"), selection.checkedModules);
    assertEquals(Set.of(), selection.steps);
  }

  @Test
  void testSelectsItselfAndTheStepsThatItNeeds() throws IOException {
    ChangeSelection selection = select(path("server", "test", "b/PageTest"));
    assertEquals(List.of("server/b.PageTest"), tests(selection));
    assertEquals(Set.of("dist"), selection.steps);
  }

  @Test
  void deletedHelperSelectsItsUsers() throws IOException {
    String helper = path("server", "test", "b/Fixture");
    Files.delete(root.resolve(helper));
    assertEquals(List.of("other/c.UserTest"), tests(select(helper)));
  }

  @Test
  void packageInfoSelectsItsPackage() throws IOException {
    assertEquals(
        List.of("lib/a.CommentTest", "lib/a.FacadeTest"),
        tests(select(path("lib", "main", "a/package-info"))));
  }

  @Test
  void fileSelectsTheTestsThatNameItOrItsDirectory() throws IOException {
    assertEquals(List.of("server/b.PageTest"), tests(select("manual/x/page.md")));
    assertEquals(List.of("other/c.KeyTest"), tests(select("manual/y/z/page.md")));
    assertEquals(List.of(), tests(select("manual/x/other.md")));
  }

  @Test
  void rowSelectsTheUsersOfItsHelpersAndTheTestsWithItsTexts() throws IOException {
    ChangeSelection selection = select("scripts/start");
    assertEquals(List.of("other/c.KeyTest", "other/c.UserTest"), tests(selection));
    assertEquals(Set.of(), selection.checkedModules);
    assertEquals(Set.of("lint-shell"), selection.steps);
  }

  @Test
  void pathWithoutARowIsUnknown() throws IOException {
    assertEquals(
        List.of("pom.xml", "lib/src/Unknown.java"),
        select("pom.xml", "scripts/start", "lib/src/Unknown.java").unknownPaths);
  }

  @Test
  void misspelledKeywordIsRefused() {
    assertThrows(IllegalArgumentException.class, () -> AffectedRow.parse("# A\npaths a\ntest b"));
  }

  private ChangeSelection select(String... changed) throws IOException {
    return new ChangeSelection(
        AffectedRow.parse(TABLE), new SourceGraph(root, files), List.of(changed));
  }

  private void source(String module, String sourceSet, String name, String code)
      throws IOException {
    Path file = root.resolve(path(module, sourceSet, name));
    Files.createDirectories(file.getParent());
    Files.writeString(file, code);
    files.add(path(module, sourceSet, name));
  }

  private static String path(String module, String sourceSet, String name) {
    return module + "/src/" + sourceSet + "/java/io/castellan/" + name + ".java";
  }

  private static List<String> tests(ChangeSelection selection) {
    return selection.tests.stream().map(JavaSource::id).sorted().toList();
  }
}
