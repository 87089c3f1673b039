package io.castellan.server.zk;

import io.castellan.server.lane.Clock;
import io.castellan.server.lane.Lane;
import io.castellan.server.net.EventLoopTaskBurstThrottle;
import io.castellan.server.zk.metrics.ZkConnectionMetrics;
import io.castellan.server.zk.request.ZkConnectionRegistry;
import io.castellan.server.zk.request.handler.ZkRequestHandlerRegistry;
import io.netty.channel.EventLoop;
import java.util.concurrent.ConcurrentMap;

/**
 * The components and limits shared by all client connections of a server.
 *
 * @param lane the ensemble lane
 * @param clients the connected clients, owned by the ensemble lane
 * @param watchEventExecutors one executor per event loop, which delivers watch events to a few
 *     connections at a time; the lane flushes these executors after draining its queue
 * @param fourLetterWords handles four-letter words
 * @param maxLengthBytes the maximum length of a string or byte array in a request
 * @param sessionlessTimeoutMs how long a connection may stay open without sending its first frame
 * @param tlsEnabled whether TLS is offered, in which case plaintext connections are counted in the
 *     metrics
 * @param maxHandshakes the maximum number of concurrent TLS handshakes, or 0 for no limit
 */
record ZkConnectionSharedState(
    Lane lane,
    ZkConnectionRegistry clients,
    ConcurrentMap<EventLoop, EventLoopTaskBurstThrottle> watchEventExecutors,
    ZkRequestHandlerRegistry requests,
    FourLetterWordHandler fourLetterWords,
    ZkConnectionLimits limits,
    ZkOutstandingRequestLimiter requestLimiter,
    ZkConnectionMetrics metrics,
    ZkSaslAuthenticator sasl,
    int maxLengthBytes,
    int sessionlessTimeoutMs,
    boolean tlsEnabled,
    int maxHandshakes) {
  EventLoopTaskBurstThrottle watchEventExecutors(EventLoop loop) {
    return watchEventExecutors.computeIfAbsent(loop, EventLoopTaskBurstThrottle::new);
  }

  Clock clock() {
    return lane.clock();
  }
}
