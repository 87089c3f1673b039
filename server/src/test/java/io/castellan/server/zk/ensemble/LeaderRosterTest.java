package io.castellan.server.zk.ensemble;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.config.Membership;
import io.castellan.server.zk.ensemble.quorum.Roster;
import io.castellan.zk.protocol.KeeperError;
import io.castellan.zk.protocol.OpCode;
import io.castellan.zk.protocol.message.Reconfig;
import io.castellan.zk.protocol.txn.LoggedTxn;
import io.castellan.zk.protocol.txn.SetDataTxn;
import io.castellan.zk.protocol.txn.TxnHeader;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class LeaderRosterTest {
  private static final LeadingSettings SETTINGS =
      new LeadingSettings(new EnsembleTimes(200, 10, 5), false, false);

  private static final long SELF = 1;

  private static Membership at(int port, long version) {
    return Membership.of(Map.of("server.1", "a:" + port + ":3888")).at(version);
  }

  @Test
  void rejectsConfigInWhichAllWeightsAreZero() {
    Membership last = at(2888, 1);
    LeaderRoster roster =
        new LeaderRoster(new Roster(last, last, true), SELF, SETTINGS, new LearnerTable());
    String whole = "server.1=a:1:2;9,server.2=b:1:2;9,group.1=1:2,weight.1=0,weight.2=0";

    assertEquals(
        KeeperError.NEW_CONFIG_NO_QUORUM,
        roster.decide(new Reconfig.Request(null, null, whole, -1), 2).error());
  }

  @Test
  void soleVoterRemainsLeaderAfterAddressChange() {
    LeaderRoster roster =
        new LeaderRoster(
            new Roster(at(2888, 1), at(2889, 2), true), SELF, SETTINGS, new LearnerTable());
    LoggedTxn reconfig =
        new LoggedTxn(
            new TxnHeader(7, 1, 2, 0, OpCode.RECONFIG.code()),
            new SetDataTxn("/zookeeper/config", new byte[0], 1),
            null);
    List<Step> steps = new ArrayList<>();
    roster.onCommitted(reconfig, new Proposals(), 0, steps);
    assertTrue(roster.hasResigned());
    roster.goIfAlone(0, 0, steps);
    assertTrue(steps.contains(new Step.GoOnWith(SELF)), steps.toString());
  }
}
