package io.castellan.server.health;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.DescribeQuorum.Response;
import io.castellan.kafka.protocol.message.DescribeQuorum.Response.ReplicaState;
import io.castellan.server.health.StopSurvey.Controller;
import io.castellan.server.health.StopVerdict.Answer;
import io.castellan.server.health.StopVerdict.Basis;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class StopRuleTest {
  @ParameterizedTest
  @CsvSource({
    "123, 123, 2, YES",
    "123, 12, 2, NOT_NOW",
    "123, 12, 1, YES",
    "123, 23, 2, YES",
    "123, 2, 2, NOT_NOW",
    "234, 2, 2, YES",
    "1, 1, 2, NO_REDUNDANCY",
    "123, 123, 3, NO_REDUNDANCY",
    "123, 12, 3, NOT_NOW"
  })
  void nodeOneOfAPartition(String replicas, String isr, int minIsr, Answer expected) {
    assertEquals(expected, StopRule.partition(1, "t-0", ids(replicas), ids(isr), minIsr).answer());
  }

  @ParameterizedTest
  @CsvSource({
    "123, 123, YES",
    "123, 124, NOT_NOW",
    "1234, 123, NOT_NOW",
    "12345, 1234, YES",
    "234, 2, YES",
    "1, 1, NO_REDUNDANCY",
    "12, 12, NO_REDUNDANCY"
  })
  void nodeOneOfAQuorum(String voters, String inSync, Answer expected) {
    assertEquals(expected, StopRule.majority(1, ids(voters), ids(inSync)).answer());
  }

  @Test
  void aReasonToWaitIsNotHiddenByALackOfRedundancy() {
    StopVerdict onlyVoter = StopRule.majority(1, ids("1"), ids("1"));
    StopVerdict atMinIsr = StopRule.partition(1, "t-0", ids("123"), ids("12"), 2);

    assertEquals(
        new StopVerdict(Answer.NOT_NOW, atMinIsr.reason(), true, Basis.KNOWN),
        onlyVoter.and(atMinIsr));
    assertEquals(onlyVoter.and(atMinIsr), atMinIsr.and(onlyVoter).and(StopVerdict.SAFE));
  }

  /** The invariant: a stop is allowed exactly if the cluster takes all writes afterwards. */
  @Test
  void allowedStopsNeverBlockAWrite() {
    for (int seed = 0; seed < 200; seed++) {
      Random random = new Random(seed);
      List<Integer> voters =
          random.ints(0, 7).distinct().limit(1 + random.nextInt(5)).boxed().toList();
      List<Integer> replicas = random.ints(0, 7).distinct().limit(4).boxed().toList();
      int minIsr = 1 + random.nextInt(4);
      Set<Integer> up = new HashSet<>(ids("0123456"));
      for (int node : random.ints(50, 0, 7).toArray()) {
        if (!up.add(node)) {
          StopVerdict verdict =
              StopRule.majority(node, voters, up)
                  .and(StopRule.partition(node, "t-0", replicas, up, minIsr));
          up.remove(node);
          boolean writable =
              voters.stream().filter(up::contains).count() > voters.size() / 2
                  && replicas.stream().filter(up::contains).count() >= minIsr;
          assertEquals(writable, verdict.isSafe(), "seed " + seed);
          if (!writable) {
            up.add(node);
          }
        }
      }
    }
  }

  @ParameterizedTest
  @CsvSource({"8500, YES", "1000, NOT_NOW", "-1, NOT_NOW", "3600000, NOT_NOW"})
  void aVoterCountsOnlyIfItHasJustCaughtUpOnTheLeadersClock(long caughtUpMs, Answer expected) {
    List<ReplicaState> voters = List.of(replica(0, 9000), replica(1, 8500), replica(2, caughtUpMs));
    List<ReplicaState> observers = List.of(replica(2, 9000), replica(7, 9000));
    var quorum = new Response.Partition(0, (short) 0, null, 0, 1, 0, voters, observers);
    var response =
        new Response((short) 0, null, List.of(new Response.Topic("", List.of(quorum))), List.of());

    assertEquals(expected, QuorumView.canStop(1, response, PeerReports.NONE).answer());
    assertEquals(StopVerdict.SAFE, QuorumView.canStop(2, response, PeerReports.NONE));
    assertEquals(StopVerdict.SAFE, QuorumView.canStop(7, response, PeerReports.NONE));
  }

  @Test
  void anErrorIsNoPermission() {
    var response = new Response(ErrorCode.REQUEST_TIMED_OUT.code(), null, List.of(), List.of());

    assertEquals(
        "cannot stop now: the controller quorum cannot be described: REQUEST_TIMED_OUT",
        QuorumView.canStop(1, response, PeerReports.NONE).text());
  }

  @Test
  void aLinkBetweenFollowersMattersOnlyIfTheLeaderStops() {
    PeerReports cut = reports(voter(2), voter(3, 2));

    assertEquals(
        "cannot stop now: the quorum would be lost, because voter 3 cannot connect to voter 2",
        StopRule.majority(1, 1, ids("123"), ids("123"), cut).text());
    assertEquals(StopVerdict.SAFE, StopRule.majority(2, 1, ids("123"), ids("123"), cut));
    assertTrue(StopRule.majority(1, 1, ids("12345"), ids("12345"), cut).isSafe());
  }

  @Test
  void aVoterWithoutReportsIsNamedInACaveatButASilentOneIsAReasonToWait() {
    StopVerdict mixed = StopRule.majority(1, 1, ids("123"), ids("123"), reports(voter(2)));

    assertEquals("can stop", mixed.text());
    assertTrue(
        StopVerdict.SAFE.and(mixed).and(StopVerdict.SAFE).caveat().startsWith("Not checked"));
    assertEquals("", mixed.and(StopVerdict.unknown("why")).caveat());
    assertEquals(
        Basis.SILENT_PEERS,
        StopRule.majority(1, 1, ids("123"), ids("123"), reports(voter(2), PeerReport.silent(3)))
            .basis());
  }

  @Test
  void aFullDiskCountsBeforeItsReplicaHasLeftTheIsr() {
    var full = PeerReport.ofBroker(3, true, Set.of(), Set.of(), "a log directory is full (/a)", 1);
    var survey =
        new StopSurvey(1, Controller.broker(2), ids("123"), ids("123"), reports(full), Map.of());

    assertEquals(
        "t-0 would have 1 of 3 replicas in sync, and needs 2, because broker 3 reports that a log directory is full (/a)",
        survey.partition("t-0", 2, ids("123"), ids("123"), id -> 2).reason());
    assertEquals(StopVerdict.SAFE, survey.partition("t-0", 2, ids("123"), ids("123"), id -> 1));
    assertEquals(StopVerdict.LINKS_UNCHECKED, survey.controller());
  }

  @ParameterizedTest
  @CsvSource({
    // The leader, the broker that misses the fetches of broker 3, and the minimum ISR.
    "2, 2, 2, 't-0 would have 1 of 3 replicas in sync, and needs 2, because broker 3 has stopped fetching from broker 2'",
    "1, 2, 2, 't-0 would have 1 of 3 replicas in sync, and needs 2, because broker 3 has stopped fetching from broker 2'",
    "1, 1, 1, 't-0 would depend on broker 3, but broker 3 has stopped fetching from broker 1'",
    "2, 2, 1, ''",
    "2, 1, 2, ''",
    "3, 2, 2, ''"
  })
  void aFollowerWithoutReportsCountsOnlyWhileItFetches(
      int leader, int witness, int minIsr, String reason) {
    PeerReports reports = reports(voter(2), voter(witness).withSilentFollowers(Set.of(3L)));
    var survey = new StopSurvey(1, Controller.broker(2), ids("123"), ids("123"), reports, Map.of());

    assertEquals(
        reason, survey.partition("t-0", leader, ids("123"), ids("123"), id -> minIsr).reason());
  }

  @Test
  void missingFetchesAreNotHeldAgainstABrokerThatReportsOrDoesNotRespond() {
    PeerReport leader = voter(2).withSilentFollowers(Set.of(3L));
    Controller controller = Controller.broker(2);
    var reporting =
        new StopSurvey(1, controller, ids("123"), ids("123"), reports(leader, voter(3)), Map.of());
    var frozen = new StopSurvey(1, controller, ids("123"), ids("12"), reports(leader), Map.of());

    assertEquals(StopVerdict.SAFE, reporting.partition("t-0", 2, ids("123"), ids("123"), id -> 2));
    assertEquals(
        Basis.SILENT_PEERS, frozen.partition("t-0", 2, ids("123"), ids("123"), id -> 2).basis());
  }

  @Test
  void aNodeThatReachesNoPeerSaysSoUnlessTheIsrShowsThatItIsNeeded() {
    var survey =
        new StopSurvey(1, Controller.broker(2), ids("123"), ids(""), PeerReports.NONE, Map.of());
    StopVerdict doubt = survey.partition("t-0", 1, ids("123"), ids("123"), id -> 2);
    StopVerdict needed = survey.partition("t-1", 1, ids("123"), ids("12"), id -> 2);

    assertEquals(Basis.SILENT_PEERS, doubt.basis());
    assertEquals("needed", doubt.code(), "a pod stops on unknown");
    assertTrue(doubt.reason().contains("this machine gets no response from brokers 2, 3."));
    assertTrue(survey.controller().reason().contains("gets no response from broker 2."));
    assertEquals("t-1 would have 1 of 3 replicas in sync, and needs 2", needed.reason());
    assertEquals(needed, doubt.and(needed).and(survey.controller()));
    // Scripts go ahead on "no redundancy", which must not hide a peer that may be down.
    assertEquals(
        Basis.SILENT_PEERS, survey.partition("t-2", 1, ids("12"), ids("12"), id -> 2).basis());
  }

  @Test
  void aSilentVoterIsDownOnlyIfAnotherCannotReachItEither() {
    assertEquals(Basis.KNOWN, polled(Set.of(2L), Set.of(3L), voter(2, 3)).basis());
    assertEquals(Basis.SILENT_PEERS, polled(Set.of(2L), Set.of(3L), voter(2)).basis());
    assertTrue(polled(Set.of(), Set.of(2L, 3L)).reason().contains("no response from voters 2, 3."));
    assertEquals(Basis.KNOWN, polled(Set.of(), Set.of(3L)).basis(), "voter 2 is not in sync");
  }

  private static StopVerdict polled(Set<Long> inSync, Set<Long> silent, PeerReport... reports) {
    return StopRule.polled(
        1, 2, Set.of(1L, 2L, 3L), inSync, silent, left -> left.size() >= 2, reports(reports));
  }

  @ParameterizedTest
  @CsvSource({"1, YES", "2, NOT_NOW", "3, NOT_NOW", "4, YES"})
  void theHighestMinimumOfTheRemainingReplicasCounts(int strict, Answer expected) {
    var survey =
        new StopSurvey(
            1, Controller.broker(2), ids("1234"), ids("1234"), PeerReports.NONE, Map.of());

    assertEquals(
        expected,
        survey.partition("t-0", 1, ids("1235"), ids("123"), id -> id == strict ? 3 : 1).answer());
  }

  @Test
  void aRefusalOnTheQuorumPortCountsOnlyAgainstAServerThatReports() {
    var refused = new PeerReport(3, true, Set.of(), Set.of(), Set.of(2L), Set.of(), "", 0);

    assertEquals(
        "the quorum would be lost, because voter 3 cannot connect to voter 2",
        StopRule.majority(1, 1, ids("123"), ids("123"), reports(refused, voter(2))).reason());
    assertEquals(
        StopVerdict.LINKS_UNCHECKED,
        StopRule.majority(1, 1, ids("123"), ids("123"), reports(refused)));
  }

  @Test
  void reportsSurviveTheWireAndLaterFields() {
    PeerReports reports =
        reports(
            new PeerReport(
                1, false, Set.of(2L, 30L), Set.of(4L), Set.of(5L), Set.of(6L), "a=b (/c d)", 2),
            voter(2));

    assertEquals(reports, PeerReports.parse(reports.text().replace("\n", "\tlater=1\n")));
    assertEquals(reports(voter(2)), PeerReports.parse("id=2\tconnected=true\tmin_isr=x\n"));
    assertEquals(PeerReports.NONE, PeerReports.parse("not a report\nid=x\n"));
  }

  private static PeerReports reports(PeerReport... reports) {
    return PeerReports.of(List.of(reports));
  }

  private static PeerReport voter(int id, long... unreachable) {
    return PeerReport.ofVoter(
        id, LongStream.of(unreachable).boxed().collect(Collectors.toSet()), "");
  }

  private static ReplicaState replica(int id, long caughtUpMs) {
    return new ReplicaState(id, Uuid.ZERO, 0, caughtUpMs, caughtUpMs);
  }

  private static List<Integer> ids(String digits) {
    return digits.chars().mapToObj(digit -> digit - '0').toList();
  }
}
