package io.castellan.server.zk.zab;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.config.Membership;
import io.castellan.server.zk.zab.quorum.QuorumConfigTracker;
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

final class LeaderReconfigHandlerTest {
  private static final ZabLeaderConfig CONFIG =
      new ZabLeaderConfig(new QuorumTimeouts(200, 10, 5), false, false);

  private static final long SELF = 1;

  private static Membership singleServerConfig(int port, long version) {
    return Membership.of(Map.of("server.1", "a:" + port + ":3888")).at(version);
  }

  @Test
  void rejectsConfigInWhichAllWeightsAreZero() {
    Membership last = singleServerConfig(2888, 1);
    LeaderReconfigHandler handler =
        new LeaderReconfigHandler(
            new QuorumConfigTracker(last, last, true),
            SELF,
            CONFIG,
            new ConnectedLearnerRegistry(ObserverSyncLimits.DEFAULT));
    String newMembers = "server.1=a:1:2;9,server.2=b:1:2;9,group.1=1:2,weight.1=0,weight.2=0";

    assertEquals(
        KeeperError.NEW_CONFIG_NO_QUORUM,
        handler.validate(new Reconfig.Request(null, null, newMembers, -1), 2).error());
  }

  @Test
  void soleVoterRemainsLeaderAfterAddressChange() {
    LeaderReconfigHandler handler =
        new LeaderReconfigHandler(
            new QuorumConfigTracker(singleServerConfig(2888, 1), singleServerConfig(2889, 2), true),
            SELF,
            CONFIG,
            new ConnectedLearnerRegistry(ObserverSyncLimits.DEFAULT));
    LoggedTxn reconfig =
        new LoggedTxn(
            new TxnHeader(7, 1, 2, 0, OpCode.RECONFIG.code()),
            new SetDataTxn("/zookeeper/config", new byte[0], 1),
            null);
    List<ZabAction> actions = new ArrayList<>();
    handler.onCommitted(reconfig, new OutstandingProposals(), 0, actions);
    assertTrue(handler.hasResigned());
    handler.switchLeaderIfDrained(0, 0, actions);
    assertTrue(actions.contains(new ZabAction.SwitchLeader(SELF)), actions.toString());
  }
}
