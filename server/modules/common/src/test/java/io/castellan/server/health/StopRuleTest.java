package io.castellan.server.health;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.DescribeQuorum.Response;
import io.castellan.kafka.protocol.message.DescribeQuorum.Response.ReplicaState;
import io.castellan.server.health.StopVerdict.Answer;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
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
        new StopVerdict(Answer.NOT_NOW, atMinIsr.reason(), true, true), onlyVoter.and(atMinIsr));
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

    assertEquals(expected, QuorumView.canStop(1, response).answer());
    assertEquals(StopVerdict.SAFE, QuorumView.canStop(2, response));
    assertEquals(StopVerdict.SAFE, QuorumView.canStop(7, response));
  }

  @Test
  void anErrorIsNoPermission() {
    var response = new Response(ErrorCode.REQUEST_TIMED_OUT.code(), null, List.of(), List.of());

    assertEquals(
        "cannot stop now: the controller quorum cannot be described: REQUEST_TIMED_OUT",
        QuorumView.canStop(1, response).text());
  }

  private static ReplicaState replica(int id, long caughtUpMs) {
    return new ReplicaState(id, Uuid.ZERO, 0, caughtUpMs, caughtUpMs);
  }

  private static List<Integer> ids(String digits) {
    return digits.chars().mapToObj(digit -> digit - '0').toList();
  }
}
