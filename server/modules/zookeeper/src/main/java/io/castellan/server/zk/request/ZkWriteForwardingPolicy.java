package io.castellan.server.zk.request;

import io.castellan.server.config.LocalSessions;
import io.castellan.server.heap.StateBudget;
import io.castellan.server.heap.StateKind;
import io.castellan.server.zk.heap.Priority;
import io.castellan.server.zk.pipeline.ZkWritePipeline;
import io.castellan.server.zk.session.SessionTrackerEntry;
import io.castellan.server.zk.tree.HeapSizes;
import io.castellan.server.zk.tree.Znode;
import io.castellan.zk.protocol.CreateMode;
import io.castellan.zk.protocol.KeeperError;
import io.castellan.zk.protocol.OpCode;
import io.castellan.zk.protocol.message.Create;
import io.castellan.zk.protocol.message.CreateTtl;
import io.castellan.zk.protocol.message.Multi;
import io.castellan.zk.protocol.message.SetData;
import org.jspecify.annotations.Nullable;

/**
 * Decides which writes this server responds to itself instead of forwarding them to the leader. It
 * rejects all writes in read-only mode, and rejects ephemeral creates from a local session that
 * cannot be upgraded. It also closes local sessions itself. Owned by the ensemble lane.
 */
final class ZkWriteForwardingPolicy {
  private final ZkWritePipeline ensemble;
  private final LocalSessions localSessions;

  ZkWriteForwardingPolicy(ZkWritePipeline ensemble, LocalSessions localSessions) {
    this.ensemble = ensemble;
    this.localSessions = localSessions;
  }

  /** Returns whether this server responds to the write or sync without involving the leader. */
  boolean handlesLocally(ZkClientRequest request, SessionTrackerEntry session) {
    if (ensemble.isReadOnly()) {
      return request.op() == OpCode.SYNC || request.handler() instanceof ZkWriteRequestHandler;
    }
    return session.isLocal()
        && (request.op() == OpCode.CLOSE_SESSION
            || (localSessions != LocalSessions.UPGRADED && createsEphemeral(request)));
  }

  /**
   * Returns the response to a write that this server does not forward to the leader; see {@link
   * #handlesLocally}.
   */
  ZkResponseBody responseFor(ZkClientRequest request) {
    if (request.op() == OpCode.CLOSE_SESSION) {
      return ZkResponseBody.EMPTY;
    }
    return ZkResponseBody.error(
        ensemble.isReadOnly() ? KeeperError.NOT_READ_ONLY : KeeperError.EPHEMERAL_ON_LOCAL_SESSION);
  }

  /**
   * Returns whether a learner must refuse its own client's write for lack of heap. A Castellan
   * leader with the same heap refuses earlier, but an Apache leader never does.
   */
  boolean lacksRoomFor(ZkClientRequest request) {
    StateBudget budget = ensemble.meter().budget();
    return budget.used() > budget.limit()
        && request.handler() instanceof ZkWriteRequestHandler
        && !ensemble.role().expiresSessions()
        && lacksRoomFor(request.body(), budget);
  }

  private boolean lacksRoomFor(Object body, StateBudget budget) {
    return switch (body) {
      case Multi.Request multi ->
          multi.parts().stream().anyMatch(part -> lacksRoomFor(part.op(), budget));
      case Create.Request create ->
          lacksRoomToCreate(create.path(), create.data(), isEphemeral(create), budget);
      case CreateTtl.Request create ->
          lacksRoomToCreate(create.path(), create.data(), false, budget);
      case SetData.Request set -> {
        Znode node = ensemble.tree().image().find(set.path());
        yield node != null
            && Priority.ofSetData(set.path(), set.data(), node.dataBytes()) == Priority.NEW
            && !budget.admitsNew(StateKind.ZNODES, HeapSizes.data(set.data()));
      }
      default -> false;
    };
  }

  private boolean lacksRoomToCreate(
      String path, byte @Nullable [] data, boolean ephemeral, StateBudget budget) {
    // Clients that make sure that a path exists rely on NodeExists.
    return ensemble.tree().image().find(path) == null
        && Priority.ofCreate(path, data) == Priority.NEW
        && !budget.admitsNew(
            ephemeral ? StateKind.EPHEMERAL_ZNODES : StateKind.ZNODES,
            HeapSizes.znode(path, data, !ephemeral));
  }

  /** Returns whether the request creates an ephemeral znode, which requires a global session. */
  static boolean createsEphemeral(ZkClientRequest request) {
    if (request.body() instanceof Create.Request create) {
      return isEphemeral(create);
    }
    if (request.body() instanceof Multi.Request multi) {
      for (Multi.Part part : multi.parts()) {
        if (part.op() instanceof Create.Request create && isEphemeral(create)) {
          return true;
        }
      }
    }
    return false;
  }

  private static boolean isEphemeral(Create.Request create) {
    CreateMode mode = CreateMode.fromFlags(create.flags());
    return mode != null && mode.isEphemeral();
  }
}
