package io.castellan.compat.deployment;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.testing.ThirdParty;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Runs castellan-rollout as the last of three pods. Files stand in for Kubernetes, DNS, the server
 * and the clock.
 */
@EnabledOnOs(OS.LINUX)
class RolloutScriptTest {
  private static final int NOW = 10_000;
  private static final String WAITED = "grace period is running out";
  private static final String SAFE = "can do without";
  private static final String NOT_FOUND = "{'kind': 'Status', 'code': 404}";

  private final Path root;

  @BeforeAll
  static void requireJq() {
    ThirdParty.require(ExternalCommand.of("jq", "--version").succeeds(), "jq is not installed");
  }

  RolloutScriptTest(@TempDir Path root) throws IOException {
    this.root = root;
    program(
        "curl",
        """
        read -r header; object=${*: -1}; object=${object##*/}
        case $* in
          *DELETE*) echo $object >>deleted ;;
          *PATCH*) [[ $* == *resourceVersion???\\"$(<version)\\"* ]] ;;
          *) cat $object ;;
        esac""");
    program("castellan-health", "[ $1 = can-stop ] || exit $(<$1); exit $(<answer)");
    program("date", "cat clock");
    program("sleep", "[ $1 != 2 ] || echo $(($(<clock) + 31)) >clock");
    program("hostname", "echo c-2.c-headless.streams.svc.cluster.local");
    program("getent", "grep -qw ${2%%.*} names");
    write("names", "c-2 kubernetes");
    write("clock", NOW);
    write("token", "secret");
    write("namespace", "streams");
    write("deleted", "");
    write("version", 7);
    write("ready", 0);
    write("live", 0);
    write("answer", 1);
    status(true);
    lock("", 0);
    statefulSet(3, "'type': 'RollingUpdate'");
    pods("ready", "ready", "ready deleted");
  }

  @ParameterizedTest
  @CsvSource({
    "ready, ready, ready deleted, 0, " + SAFE,
    "ready, ready, ready deleted, 3, " + SAFE,
    "ready, ready, ready deleted, 1, " + WAITED,
    "missing, ready, ready deleted, 1, " + WAITED,
    "down, ready waiting, ready deleted, 1, " + WAITED,
    "down waiting, ready waiting, ready deleted, 1, " + WAITED,
    "ready deleted, ready deleted, ready deleted, 1, together",
    "down new, ready waiting, ready deleted, 1, together",
    "down, ready, ready, 1, does not wait",
    "down, ready, missing, 1, does not wait",
    "down, ready, ready deleted, 0, not back in the Service",
  })
  void waitsForTheServersAnswerUnlessThatIsPointless(
      String first, String second, String self, int answer, String outcome) throws IOException {
    pods(first, second, self);
    write("answer", answer);
    assertStops(outcome);
  }

  @ParameterizedTest
  @CsvSource({
    "stop, down, ready, ready deleted, c-0",
    "stop, down updated, down, ready deleted, ''",
    "start, down, down, down updated new, c-0 c-1",
    "start, down, ready, down updated new, ''",
    "start, down, down, down new, ''",
    "start, down new, down new, down updated, ''",
  })
  void replacesOnlyThePodsThatHoldUpARollout(
      String command, String first, String second, String self, String deleted) throws IOException {
    pods(first, second, self);
    (command.equals("stop") ? rollout("stop", "60", "120") : rollout(command)).output();
    assertEquals(deleted, deleted());
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      value = {"'type': 'OnDelete'", "'type': 'RollingUpdate', 'rollingUpdate': {'partition': 1}"})
  void replacesNoPodThatTheStrategyHoldsBack(String strategy) throws IOException {
    statefulSet(3, strategy);
    pods("down", "ready", "ready deleted");
    assertStops(WAITED);
    assertEquals("", deleted());
  }

  @ParameterizedTest
  @CsvSource({
    "c-1/uid, 0, 7, " + WAITED,
    "c-1/uid, 1000, 7, " + SAFE,
    "c-1/gone, 0, 7, " + SAFE,
    "'', 0, 8, " + WAITED
  })
  void takesTurns(String holder, int age, int versionAfterTheAnswer, String outcome)
      throws IOException {
    pods("ready", "ready deleted", "ready deleted");
    write("answer", 0);
    lock(holder, NOW - age);
    write("version", versionAfterTheAnswer);
    assertStops(outcome);
  }

  @ParameterizedTest
  @CsvSource({
    "false, 0, down, is not ready",
    "true, 0, ready, is not ready",
    "true, 1, down, is not ready",
    "true, 0, down, " + WAITED
  })
  void brokenServerStopsUnlessItsVoteMayCount(
      boolean wasReady, int live, String first, String outcome) throws IOException {
    status(wasReady);
    write("ready", 1);
    write("live", live);
    pods(first, "ready", "down deleted");
    assertStops(outcome);
  }

  @ParameterizedTest
  @CsvSource({
    "c-2 kubernetes, 0, " + SAFE,
    "c-2 kubernetes, 1, " + WAITED,
    "'', 1, " + WAITED,
    "kubernetes, 1, uninstalled"
  })
  void waitsWithoutKubernetesUntilItsNameIsGone(String names, int answer, String outcome)
      throws IOException {
    write("c", "{'kind': 'Status', 'code': 401}");
    write("names", names);
    write("answer", answer);
    assertStops(outcome);
  }

  @Test
  void orphanWaitsButARemovedPodDoesNot() throws IOException {
    statefulSet(2, "");
    assertStops("being removed");
    write("c", NOT_FOUND);
    assertStops("being removed");
    pods("down", "ready", "ready deleted orphan");
    assertStops(WAITED);
  }

  @Test
  void shutdownThatHangsIsEnded() throws Exception {
    Process server = new ProcessBuilder("cat").start();
    try {
      write("server.pid", server.pid());
      write("answer", 0);
      assertStops(SAFE);
      assertTrue(server.waitFor(1, TimeUnit.MINUTES));
    } finally {
      server.destroyForcibly();
    }
  }

  private void assertStops(String reason) {
    ExternalCommand.Result result = rollout("stop", "60", "120").run();
    assertEquals("", result.err());
    assertTrue(result.out().contains(reason), result.out());
  }

  private ExternalCommand rollout(String... arguments) {
    return ExternalCommand.of(
            "env", "-C", root.toString(), "PATH=" + root + ":" + System.getenv("PATH"))
        .with("POD_NAME=c-2", "TMPDIR=.", "CASTELLAN_ACCOUNT_DIR=.", "CASTELLAN_READY_FILE=server")
        .with(RenderedHelmChart.DIRECTORY.resolve("../../docker/bin/castellan-rollout").toString())
        .with(arguments);
  }

  private String deleted() throws IOException {
    return String.join(
        " ", Files.readAllLines(root.resolve("deleted")).stream().distinct().toList());
  }

  /** A pod that is "new" or "deleted" has become so just now, and one that is "waiting" earlier. */
  private void pods(String... states) throws IOException {
    for (int ordinal = 0; ordinal < states.length; ordinal++) {
      List<String> state = List.of(states[ordinal].split(" ", -1));
      String more = state.contains("orphan") ? "" : ", 'ownerReferences': []";
      if (state.contains("deleted") || state.contains("waiting")) {
        more +=
            ", 'deletionGracePeriodSeconds': 180, 'deletionTimestamp': '%s'"
                .formatted(
                    Instant.ofEpochSecond(NOW + 180L - (state.contains("waiting") ? 50 : 0)));
      }
      write(
          "c-" + ordinal,
          state.contains("missing")
              ? NOT_FOUND
              : """
          {'kind': 'Pod', 'status': {'conditions': [{'type': 'Ready', 'status': '%s'}]}, 'metadata':
            {'name': 'c-%d', 'uid': 'uid', 'creationTimestamp': '%s', 'labels': {'controller-revision-hash': '%s'}%s}}
          """
                  .formatted(
                      state.contains("ready") ? "True" : "False",
                      ordinal,
                      Instant.ofEpochSecond(state.contains("new") ? NOW : 0),
                      state.contains("updated") ? "b" : "a",
                      more));
    }
  }

  private void statefulSet(int replicas, String strategy) throws IOException {
    write(
        "c",
        "{'spec': {'replicas': %d, 'updateStrategy': {%s}}, 'status': {'updateRevision': 'b'}}"
            .formatted(replicas, strategy));
  }

  private void lock(String holder, int time) throws IOException {
    write(
        "c-stopping",
        "{'metadata': {'resourceVersion': '7'}, 'data': {'pod': '%s', 'time': '%d'}}"
            .formatted(holder, time));
  }

  private void status(boolean wasReady) throws IOException {
    write("server.status", "\n\n\n\n0\n1\n" + wasReady + "\n");
  }

  private void program(String name, String script) throws IOException {
    assertTrue(write(name, "#!/bin/bash\n" + script).toFile().setExecutable(true));
  }

  private Path write(String file, Object contents) throws IOException {
    return Files.writeString(root.resolve(file), contents.toString().replace('\'', '"'));
  }
}
