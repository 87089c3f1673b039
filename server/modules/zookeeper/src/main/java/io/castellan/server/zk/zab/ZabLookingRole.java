package io.castellan.server.zk.zab;

import io.castellan.server.zk.txn.ZkWriteRequest;
import java.util.List;

/**
 * The role during leader election, in which the server serves no clients and ignores all events.
 */
public final class ZabLookingRole implements ZabRole {
  @Override
  public List<ZabAction> onRequest(ZkWriteRequest request, long wallClockMs) {
    return List.of();
  }

  @Override
  public List<ZabAction> onSync(long sessionId, int cxid) {
    return List.of();
  }

  @Override
  public List<ZabAction> onRevalidate(long sessionId, int timeoutMs) {
    return List.of();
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
