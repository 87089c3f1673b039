package io.castellan.testing;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;

/** Runs the methods of {@link Fork} in JVMs of their own, as Maven runs tests. */
@Tag("slow")
@EnabledOnOs(OS.LINUX)
class ForksTest {
  private final List<Process> forks = new ArrayList<>();

  @TempDir Path directory;

  @AfterEach
  void endForks() {
    forks.forEach(fork -> fork.destroyForcibly().onExit().join());
  }

  @Test
  void threeForksShareNoPort() throws Exception {
    Set<String> ports = new HashSet<>();
    for (int i = 0; i < 3; i++) {
      fork("takesPorts").inputReader().lines().limit(500).forEach(ports::add);
    }
    assertEquals(1500, ports.size());
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2})
  void realTimersTakeTurns(int slots) throws Exception {
    String option = "-Dcastellan.timer.slots=" + slots;
    for (int i = 0; i < slots; i++) {
      assertEquals("running", fork("hasRealTimers", option).inputReader().readLine());
    }
    Process first = forks.get(0);
    Process last = fork("hasRealTimers", option);
    assertEquals("waiting", last.inputReader().readLine());
    assertFalse(last.inputReader().ready());
    first.outputWriter().append('x').flush();
    assertEquals("running", last.inputReader().readLine());
    assertTrue(first.isAlive());
  }

  @Test
  void costIncludesChildProcesses() throws Exception {
    Process fork = fork("hasABusyChild", "-Dcastellan.costs=costs");
    fork.getOutputStream().close();
    assertEquals(0, fork.waitFor());
    String[] cost = Files.readString(directory.resolve("costs")).strip().split(" ", -1);
    assertEquals(directory.getFileName() + "/ForksTest$Fork", cost[3]);
    assertTrue(Long.parseLong(cost[1]) >= 1000, cost[1]);
  }

  @Test
  void hungForkDumpsItsThreadsAndEnds() throws Exception {
    Process fork = fork("ignoresInterrupts", "-Dcastellan.timeout.seconds=2");
    assertEquals(1, fork.waitFor());
    String dump =
        Files.readString(directory.resolve("target/surefire-reports/hung-" + fork.pid() + ".txt"));
    assertTrue(dump.contains("at io.castellan.testing.ForksTest$Fork.main"), dump);
  }

  private Process fork(String method, String... options) throws IOException {
    List<String> command = new ArrayList<>(List.of(options));
    command.add(0, Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(List.of("-XX:TieredStopAtLevel=1", "-Djava.io.tmpdir=" + directory));
    command.addAll(
        List.of("-cp", System.getProperty("java.class.path"), Fork.class.getName(), method));
    Process fork = new ProcessBuilder(command).directory(directory.toFile()).start();
    forks.add(fork);
    return fork;
  }

  /** Runs one of its tests, and ends when its input does. */
  @EnabledIfSystemProperty(named = "fork", matches = "true")
  static final class Fork {
    public static void main(String[] args) throws IOException {
      System.setProperty("fork", "true");
      Thread reporter =
          new Thread(() -> {
            Await.strictly(() -> RealTimersLock.waitedNanos() > 2_000_000_000L);
            System.out.println("waiting");
          });
      reporter.setDaemon(true);
      reporter.start();
      LauncherFactory.create()
          .execute(
              LauncherDiscoveryRequestBuilder.request()
                  .selectors(DiscoverySelectors.selectMethod(Fork.class, args[0]))
                  .build());
      System.in.readAllBytes();
    }

    @Test
    void takesPorts() {
      Stream.generate(FreePorts::free).limit(500).forEach(System.out::println);
    }

    @Test
    @RealTimers
    void hasRealTimers() throws IOException {
      System.out.println("running");
      System.in.readNBytes(1);
    }

    @Test
    void hasABusyChild() throws Exception {
      Process child = new ProcessBuilder("sh", "-c", "while :; do :; done").start();
      try {
        Await.strictly(() -> child.info().totalCpuDuration().orElseThrow().toMillis() > 1100);
      } finally {
        child.destroyForcibly().waitFor();
      }
    }

    @Test
    void ignoresInterrupts() {
      new CompletableFuture<>().join();
    }
  }
}
