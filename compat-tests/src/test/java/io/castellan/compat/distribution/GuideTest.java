package io.castellan.compat.distribution;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.castellan.compat.distribution.GuidePage.Step;
import io.castellan.compat.harness.CastellanLauncher;
import io.castellan.testing.Await;
import io.castellan.testing.CompatibilityMatrix;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Types the commands of each page of the guide into the release archive, and compares their output
 * with the page's. {@code -Dcastellan.pages=REGEX} chooses pages.
 */
@EnabledOnOs(OS.LINUX)
class GuideTest {
  private static final Path GUIDE = CastellanLauncher.home().resolve("docs/guide");
  private static final Set<String> FIRST_PAGES =
      Set.of("getting-started", "command-line", "topics");
  private static final String CHOSEN = System.getProperty("castellan.pages", "");

  private static Path installation;

  @BeforeAll
  static void install(@TempDir Path shared) throws Exception {
    assumeTrue(GuideMachine.isPossible(), "Namespaces need root");
    UnpackedReleaseArchive archive = new UnpackedReleaseArchive(shared);
    archive.skipClassArchives();
    // The machines cannot download anything.
    archive.run("castellan", "tools", "install", "--system", "kafka-4.4.0", "zookeeper-3.9.6");
    installation = archive.home();
    Files.copy(archive.file(), installation.resolveSibling(archive.file().getFileName()));
  }

  /** Reads every page, so that CI notices a mistake in the comments of one that it does not run. */
  static List<String> pages() throws IOException {
    List<String> pages = new ArrayList<>();
    for (Path file : UnpackedReleaseArchive.list(GUIDE, "*.md")) {
      String page = String.valueOf(file.getFileName()).replace(".md", "");
      if (!steps(page).isEmpty() && (CHOSEN.isEmpty() || page.matches(CHOSEN))) {
        pages.add(page);
      }
    }
    assertTrue(!CHOSEN.isEmpty() || pages.containsAll(FIRST_PAGES));
    return pages.stream().sorted().toList();
  }

  @ParameterizedTest
  @MethodSource("pages")
  void commandsWorkAsShown(String page, @TempDir Path directory) throws IOException {
    CompatibilityMatrix.sample(FIRST_PAGES.contains(page) || !CHOSEN.isEmpty());
    List<GuideMachine> machines = new ArrayList<>();
    List<String> wrongOutput = new ArrayList<>();
    try {
      for (Step step : steps(page)) {
        while (machines.size() < step.machine()) {
          machines.add(new GuideMachine(machines.size() + 1, installation, directory));
          if (machines.size() > 1) {
            machines.get(machines.size() - 1).connectTo(machines.get(0));
          }
        }
        GuideMachine machine = machines.get(step.machine() - 1);
        GuideMachine.Result result =
            step.repeat() ? repeat(step, machine) : machine.run(step.commands());
        String transcript =
            "%n%s.md:%d on machine %d: %s%n%s"
                .formatted(page, step.line(), step.machine(), step.commands(), result.output());
        System.out.print(transcript);
        assertEquals(step.exit(), result.exit(), wrongOutput + transcript + "Exit code");
        if (!step.shows(result.output())) {
          wrongOutput.add(transcript);
        }
      }
    } finally {
      machines.forEach(GuideMachine::close);
    }
    assertEquals(List.of(), wrongOutput, "The page shows other output");
  }

  private static GuideMachine.Result repeat(Step step, GuideMachine machine) {
    List<GuideMachine.Result> results = new ArrayList<>();
    Await.eventually(() -> {
      results.add(0, machine.run(step.commands()));
      GuideMachine.Result last = results.get(0);
      assertTrue(last.exit() == step.exit() && step.shows(last.output()), last.toString());
    });
    return results.get(0);
  }

  private static List<Step> steps(String page) throws IOException {
    return GuidePage.steps(Files.readString(GUIDE.resolve(page + ".md")));
  }
}
