package io.castellan.server.kafka.kraft.client;

import static java.util.Objects.requireNonNull;

import io.castellan.kafka.protocol.RequestHeader;
import io.castellan.server.auth.Principal;
import io.castellan.server.config.HostPort;
import io.castellan.server.kafka.network.KafkaApiHandlerRegistry;
import io.castellan.server.kafka.network.KafkaConnectionIdentity;
import io.castellan.server.kafka.network.RequestContext;
import io.castellan.server.kafka.raft.RaftClient;
import io.castellan.server.kafkaclient.BrokerClient;
import io.castellan.server.kafkaclient.BrokerClientConfig;
import io.netty.channel.EventLoop;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Finds the active controller. Thread-safe.
 *
 * @param clients connects to a controller listener
 * @param local the handlers of this node's controller, or null if it is only a broker
 * @param eventLoop runs those handlers
 */
public record ControllerFinder(
    int nodeId,
    RaftClient raft,
    BiFunction<HostPort, BrokerClientConfig, BrokerClient> clients,
    @Nullable KafkaApiHandlerRegistry local,
    EventLoop eventLoop) {
  private static final KafkaConnectionIdentity SELF =
      new KafkaConnectionIdentity(
          "local", new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), Principal.ANONYMOUS);

  /** Returns whether this node leads the quorum. */
  public boolean isLocal() {
    return local != null && raft.leader().leaderId() == nodeId;
  }

  /** Calls this node's controller, which trusts the caller. */
  <R extends Record> void callLocal(
      RequestHeader header, Record request, Class<R> responseType, Consumer<@Nullable R> done) {
    KafkaApiHandlerRegistry.ServedApi served =
        requireNonNull(requireNonNull(local).find(header.apiKey()));
    eventLoop.execute(() ->
        served.call(
            RequestContext.withoutFrame(header, SELF, eventLoop),
            request,
            response -> done.accept(responseType.cast(response))));
  }
}
