package io.castellan.server.zk.zab;

import io.castellan.server.zk.txn.WriteRequest;
import java.util.List;

/**
 * The role during leader election, in which the server serves no clients and ignores all events.
 */
public final class LookingRole implements ZabRole {
  @Override
  public List<ZabStep> onRequest(WriteRequest request, long wallClockMs) {
    return List.of();
  }

  @Override
  public List<ZabStep> onSync(long sessionId, int cxid) {
    return List.of();
  }

  @Override
  public List<ZabStep> onRevalidate(long sessionId, int timeoutMs) {
    return List.of();
  }

  @Override
  public List<ZabStep> onFsynced(long zxid) {
    return List.of();
  }

  @Override
  public List<ZabStep> onMessage(
      long connection, ZabMessage message, long nowMs, long wallClockMs) {
    return List.of();
  }

  @Override
  public List<ZabStep> onClosed(long connection) {
    return List.of();
  }

  @Override
  public List<ZabStep> onTick(long nowMs) {
    return List.of();
  }

  @Override
  public List<ZabStep> onRoleEnded() {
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
