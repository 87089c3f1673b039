package io.castellan.server.zk;

import io.castellan.server.lane.Clock;
import io.castellan.server.lane.Lane;
import io.castellan.server.net.PacedExecutor;
import io.castellan.server.zk.metrics.ConnectionMetrics;
import io.castellan.server.zk.request.Clients;
import io.castellan.server.zk.request.RequestTable;
import io.netty.channel.EventLoop;
import java.util.concurrent.ConcurrentMap;

/**
 * The components and limits shared by all client connections of a server.
 *
 * @param lane the ensemble lane
 * @param clients the connected clients, owned by the ensemble lane
 * @param pushes one executor per event loop that delivers watch events to a few connections at a
 *     time; the lane releases them after draining its queue
 * @param words handles four-letter words
 * @param maxLengthBytes the maximum length of a string or byte array in a request
 * @param sessionlessTimeoutMs how long a connection may stay open without sending its first frame
 * @param offersTls whether TLS is offered, in which case plaintext connections are counted in the
 *     metrics
 * @param maxHandshakes the maximum number of concurrent TLS handshakes, or 0 for no limit
 */
record ServerRooms(
    Lane lane,
    Clients clients,
    ConcurrentMap<EventLoop, PacedExecutor> pushes,
    RequestTable requests,
    WordService words,
    ConnectionLimits limits,
    FlowControl flow,
    ConnectionMetrics metrics,
    ClientSasl sasl,
    int maxLengthBytes,
    int sessionlessTimeoutMs,
    boolean offersTls,
    int maxHandshakes) {
  PacedExecutor pushes(EventLoop loop) {
    return pushes.computeIfAbsent(loop, PacedExecutor::new);
  }

  Clock clock() {
    return lane.clock();
  }
}
