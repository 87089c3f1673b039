package io.castellan.server.kafka.raft.core;

import io.castellan.server.config.HostPort;
import java.util.function.ObjLongConsumer;

/** Sends the requests of a {@link RaftNode}. */
public interface RaftNetwork {
  /**
   * Sends a request.
   *
   * @param callback receives the response or a failure, and the time; it is called exactly once,
   *     and not before this method returns
   */
  void send(HostPort address, RaftRequest request, ObjLongConsumer<RaftResponse> callback);
}
