package io.castellan.server.zk.zab;

import io.castellan.server.zk.txn.ZkWriteRequest;
import java.util.List;

/**
 * The role during leader election, in which the server serves no clients and ignores all events.
 */
public final class ZabLookingRole implements ZabRole {
  @Override
  public List<ZabStateMachineAction> onRequest(ZkWriteRequest request, long wallClockMs) {
    return List.of();
  }

  @Override
  public List<ZabStateMachineAction> onSync(long sessionId, int cxid) {
    return List.of();
  }

  @Override
  public List<ZabStateMachineAction> onRevalidate(long sessionId, int timeoutMs) {
    return List.of();
  }

  @Override
  public List<ZabStateMachineAction> onFsynced(long zxid) {
    return List.of();
  }

  @Override
  public List<ZabStateMachineAction> onMessage(
      long connection, ZabMessage message, long nowMs, long wallClockMs) {
    return List.of();
  }

  @Override
  public List<ZabStateMachineAction> onClosed(long connection) {
    return List.of();
  }

  @Override
  public List<ZabStateMachineAction> onTick(long nowMs) {
    return List.of();
  }

  @Override
  public List<ZabStateMachineAction> onRoleEnded() {
    return List.of();
  }

  @Override
  public void onTreeReplaced() {}

  @Override
  public int outstanding() {
    return 0;
  }

  @Override
  public ZabPhase phase() {
    return ZabPhase.ELECTION;
  }

  @Override
  public String mode() {
    return "looking";
  }
}
