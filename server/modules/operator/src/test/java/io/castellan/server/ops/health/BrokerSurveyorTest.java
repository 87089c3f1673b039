package io.castellan.server.ops.health;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.server.health.PeerReport;
import io.castellan.server.health.PeerReports;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Broker 1 is the reference, and the voters are 7, 8 and 9. */
class BrokerSurveyorTest {
  @Test
  void anotherBrokerRelaysTheVotersReportsOnlyIfItMayGetMore() {
    PeerReports oneSilent = reports(node(7), PeerReport.silent(8));
    PeerReports lastReaches = reports(node(1, 8L), node(2, 8L), node(3));

    assertEquals(Optional.of(3), BrokerSurveyor.secondRelay(1, lastReaches, oneSilent));
    assertEquals(Optional.empty(), BrokerSurveyor.secondRelay(1, lastReaches, reports(node(7))));
    assertEquals(
        Optional.empty(),
        BrokerSurveyor.secondRelay(1, reports(node(1, 8L), node(2, 8L)), oneSilent));
    assertEquals(
        Optional.of(2),
        BrokerSurveyor.secondRelay(1, reports(node(2)), PeerReports.NONE),
        "the reference is Apache's");
  }

  @Test
  void voterIsSilentOnlyIfNeitherBrokerGotAResponse() {
    PeerReports first = reports(node(7), PeerReport.silent(8), PeerReport.silent(9));
    PeerReports second = reports(PeerReport.silent(7), node(8, 7L), PeerReport.silent(9));

    assertEquals(
        reports(node(7), node(8, 7L), PeerReport.silent(9)),
        BrokerSurveyor.mergeRelayed(first, second));
    assertEquals(second, BrokerSurveyor.mergeRelayed(PeerReports.NONE, second));
    assertEquals(
        reports(node(7)),
        BrokerSurveyor.mergeRelayed(first, reports(node(7))),
        "Apache's voters respond without a report");
  }

  private static PeerReport node(int id, Long... unreachableVoters) {
    return PeerReport.ofVoter(id, Set.of(unreachableVoters), "");
  }

  private static PeerReports reports(PeerReport... reports) {
    return PeerReports.of(List.of(reports));
  }
}
