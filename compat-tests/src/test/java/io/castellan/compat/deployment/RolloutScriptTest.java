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
 * Runs castellan-rollout as the third pod. Files stand in for Kubernetes, DNS, the server and the
 * clock.
 */
@EnabledOnOs(OS.LINUX)
class RolloutScriptTest {
  private static final int NOW = 10_000;
  private static final String WAITED = "grace period is running out";
  private static final String SAFE = "can do without";
  private static final String NOT_FOUND = "{'kind': 'Status', 'status': 'Failure', 'code': 404}";
  private static final String UNAVAILABLE = "{'kind': 'Status', 'status': 'Failure', 'code': 503}";

  private final Path root;
  private int voters = 3;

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
          */) cat namespace.json ;;
          *) cat $object; [ ! -e $object.next ] || mv $object.next $object ;;
        esac\
        """);
    program(
        "castellan-health",
        "[ $1 = can-stop ] || exit $(<$1); [ \"$2\" != --code ] || cat code; exit $(<answer)");
    program("date", "cat clock");
    program("sleep", "[ $1 != 2 ] || echo $(($(<clock) + 31)) >clock");
    program("hostname", "[ $1 = --fqdn ] && echo c-2.c.streams.svc.local || echo 192.0.2.10");
    program("getent", "grep -qw ${2%%.*} names && echo $(<address) $2");
    write("address", "192.0.2.10");
    write("code", "");
    write("names", "c-2 kubernetes");
    write("clock", NOW);
    write("token", "secret");
    write("namespace", "streams");
    write("namespace.json", "{'status': {'phase': 'Active'}}");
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
    "ready deleted, ready deleted, ready deleted, 1, " + WAITED,
    "down new, ready waiting, ready deleted, 1, " + WAITED,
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
    "stop, down, down, ready deleted, c-0",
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
    "true, 0, missing, " + WAITED,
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
    write("c", "{'kind': 'Status', 'status': 'Failure', 'code': 401}");
    write("names", names);
    write("answer", answer);
    assertStops(outcome);
  }

  @ParameterizedTest
  @CsvSource({
    "5, ready/ready/down deleted/down/ready, unknown, is not ready",
    "5, ready/ready/down deleted/down/ready, needed, " + WAITED,
    "5, ready/down/down deleted/down/ready, unknown, " + WAITED,
    "0, ready/down/down deleted, unknown, is not ready",
    "3, ready/down/down deleted/ready/ready, unknown, " + WAITED,
    "3, ready/ready/down deleted/failing waiting, needed, is not ready",
    "3, ready/ready/down deleted/down waiting, needed, " + WAITED,
    "3, ready/ready/down deleted/down waiting, no-redundancy, " + WAITED,
    "3, ready/failing waiting/down deleted, unknown, " + WAITED,
  })
  void brokenServerWaitsForAnotherOnlyIfThatHelps(
      int voters, String pods, String code, String outcome) throws IOException {
    this.voters = voters;
    String[] states = pods.split("/", -1);
    statefulSet(states.length, "");
    pods(states);
    write("ready", 1);
    write("code", code);
    assertStops(outcome);
  }

  @Test
  void lastBrokerOfDedicatedControllersWaits() throws IOException {
    voters = 0;
    pods("missing", "down new", "ready deleted");
    assertStops(WAITED);
    pods("missing", "ready deleted", "ready deleted");
    assertStops(WAITED);
  }

  @Test
  void shortGracePeriodStopsThePodWithoutAsking() throws IOException {
    pods("ready deleted", "ready deleted", "ready deleted");
    assertEquals(
        "castellan: c-2 stops: the pod was given no time to wait",
        rollout("stop", "600", "180").output().strip());
  }

  @Test
  void endOfTheWaitNamesWhatThePodWaitedFor() throws IOException {
    program("castellan-health", "[ $1 != can-stop ] || { echo no quorum; exit 1; }");
    assertStops(WAITED + ", so clients may see an outage (no quorum)");
  }

  @ParameterizedTest
  @CsvSource({"foregroundDeletion, being removed", "orphan, " + WAITED})
  void statefulSetThatIsBeingDeletedStopsItsPodsUnlessItOrphansThem(
      String finalizer, String outcome) throws IOException {
    write(
        "c",
        "{'metadata': {'deletionTimestamp': 'now', 'finalizers': ['%s']}, 'spec': {'replicas': 3}}"
            .formatted(finalizer));
    assertStops(outcome);
  }

  /** The Role of chart 0.5 does not allow reading the namespace. */
  @Test
  void namespaceThatIsBeingDeletedStopsItsPods() throws IOException {
    write("namespace.json", "{'kind': 'Status', 'status': 'Failure', 'code': 403}");
    assertStops(WAITED);
    write("namespace.json", "{'status': {'phase': 'Terminating'}}");
    assertStops("being removed");
  }

  /** The clock is 10 s past the half minute, and this pod's turn is at 20 s. */
  @ParameterizedTest
  @CsvSource({"0, " + SAFE, "3, " + SAFE, "1, " + WAITED})
  void podWithoutATokenAsksAgainInItsOwnTurn(int secondAnswer, String outcome) throws IOException {
    write("token", "");
    write("answer", 0);
    program(
        "sleep",
        """
        [ $1 != 2 ] || echo $(($(<clock) + 31)) >clock
        [ $1 != 10 ] || { echo %d >answer; touch turn; }\
        """
            .formatted(secondAnswer));
    assertStops(outcome);
    assertTrue(Files.exists(root.resolve("turn")));
  }

  @Test
  void apiServerThatFailsOnceChangesNothing() throws IOException {
    write("answer", 0);
    lock("c-1/uid", NOW);
    respondOnce(UNAVAILABLE);
    assertStops(WAITED);

    pods("down", "down", "down updated new");
    respondOnce(UNAVAILABLE);
    rollout("start").output();
    assertEquals("c-0 c-1", deleted());
  }

  @Test
  void apiServerThatNeverRespondsLeavesItToTheServer() throws IOException {
    write("answer", 0);
    write("c", UNAVAILABLE);
    assertStops(SAFE);
  }

  @Test
  void statefulSetThatIsCreatedAgainStopsNoPod() throws IOException {
    pods("down", "ready", "ready deleted");
    write("c", Files.readString(root.resolve("c")).replace("updateRevision", "none"));
    respondOnce(NOT_FOUND);
    assertStops(WAITED);
    assertEquals("", deleted());
  }

  @Test
  void podWithoutATokenStopsWhenASuccessorHasItsName() throws IOException {
    write("token", "");
    write("address", "192.0.2.1");
    assertStops("by force");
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

  private void respondOnce(String forStatefulSet) throws IOException {
    Files.move(root.resolve("c"), root.resolve("c.next"));
    write("c", forStatefulSet);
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
        .with("QUORUM_SIZE=" + Math.max(voters, 3))
        .with("KAFKA_PROCESS_ROLES=" + (voters == 0 ? "broker" : ""))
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
              {'kind': 'Pod', 'status': {'conditions': [{'type': 'Ready', 'status': '%s'}, {'type': 'ContainersReady', 'status': '%s'}]}, 'metadata':
                {'name': 'c-%d', 'uid': 'uid', 'creationTimestamp': '%s', 'labels': {'controller-revision-hash': '%s'}%s}}
              """
                  .formatted(
                      state.contains("ready") ? "True" : "False",
                      state.contains("failing") ? "False" : "True",
                      ordinal,
                      Instant.ofEpochSecond(state.contains("new") ? NOW : 0),
                      state.contains("updated") ? "b" : "a",
                      more));
    }
  }

  private void statefulSet(int replicas, String strategy) throws IOException {
    write(
        "c",
        "{'kind': 'StatefulSet', 'spec': {'replicas': %d, 'updateStrategy': {%s}}, 'status': {'updateRevision': 'b'}}"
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
