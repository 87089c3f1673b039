package io.castellan.server.firststart;

import io.castellan.kafka.protocol.schema.Codecs;
import io.castellan.server.config.ConfigException;
import io.castellan.server.config.Endpoint;
import io.castellan.server.config.HostPort;
import io.castellan.server.config.QuorumWaitLimit;
import io.castellan.server.config.RetryBackoff;
import io.castellan.server.config.kraft.KraftConfig;
import io.castellan.server.config.kraft.QuorumVoter;
import io.castellan.server.ensemble.ControllerHandshakeRequest;
import io.castellan.server.ensemble.ControllerListener;
import io.castellan.server.kafka.network.ControllerAuthHandler;
import io.castellan.server.kafka.network.ListenerAuthConfig;
import io.castellan.server.kafka.security.runtime.ControllerListenerSecurity;
import io.castellan.server.lifecycle.Closer;
import io.castellan.server.logging.StartupProgress;
import io.castellan.server.net.NettyTransport;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.SimpleChannelInboundHandler;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Asks the controllers, before a new node's first start, whether they run KRaft or the embedded
 * ensemble, and for their cluster id. Meanwhile a new voter answers the same question on its
 * controller listener, so that a majority of new voters can found a cluster; see {@link
 * ClusterChoice}. Used by the startup thread.
 */
final class ClusterFinder implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(ClusterFinder.class);
  private static final RetryBackoff BACKOFF = new RetryBackoff(20, 500);

  /**
   * How long a majority of new voters waits for the rest, one of which may have the log of an
   * existing cluster.
   */
  private static final long FOUNDING_DELAY_NANOS = TimeUnit.SECONDS.toNanos(8);

  private static final long PROGRESS_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(10);

  private final KraftConfig config;
  private final Codecs codecs = Codecs.interpreted();
  private final Closer resources = new Closer();
  private final Map<Integer, HostPort> others = new TreeMap<>();
  private final boolean isVoter;
  private final String clusterId;
  private final ClusterChoice choice;

  /**
   * Creates a finder that has not opened anything yet.
   *
   * @param voters the first voters; if empty, the bootstrap servers are asked
   */
  ClusterFinder(KraftConfig config, List<QuorumVoter> voters) {
    this.config = config;
    voters.forEach(voter -> others.put(voter.id(), voter.address()));
    isVoter = others.remove(config.node().nodeId()) != null;
    if (voters.isEmpty()) {
      config.node().bootstrapServers().forEach(server -> others.put(others.size(), server));
    }
    clusterId = Objects.requireNonNullElse(config.clusterId(), "");
    choice =
        new ClusterChoice(
            config.node().nodeId(), isVoter, others.size() + (isVoter ? 1 : 0), clusterId);
  }

  /**
   * Waits until the cluster is known, and returns an {@code ENSEMBLE} or {@code RAFT} answer.
   *
   * @param scramUsers the credentials that the controller listener accepts meanwhile
   * @throws ConfigException if the controllers reject this node, or its time to wait has run out
   * @throws IOException if the controller listener cannot be bound
   */
  ControllerAnswer find(Map<String, Map<String, String>> scramUsers)
      throws IOException, InterruptedException {
    var security =
        new ControllerListenerSecurity(
            config.node().listeners(), user -> scramUsers.getOrDefault(user, Map.of()), codecs);
    NettyTransport transport = resources.add(NettyTransport.open("controller-io", 1));
    NettyTransport outbound = transport.withSecurity(security.connecting());
    Map<Integer, ControllerProbe> probes = new TreeMap<>();
    others.forEach((id, address) ->
        probes.put(id, resources.add(new ControllerProbe(outbound, codecs, address, clusterId))));
    if (isVoter) {
      listen(transport, security);
    }
    StartupProgress.lacksQuorum(true);
    log.info(
        "Asking the controllers for their cluster, because this node is new controllers={}",
        others.values());
    long startNanos = System.nanoTime();
    long loggedNanos = startNanos;
    for (int attempt = 1; ; attempt++) {
      Map<Integer, ControllerAnswer> answers = ask(probes);
      try {
        ControllerAnswer cluster =
            System.nanoTime() - startNanos < FOUNDING_DELAY_NANOS
                    && ClusterChoice.wouldExclude(answers.values())
                ? null
                : choice.decide(answers);
        if (cluster != null) {
          StartupProgress.lacksQuorum(false);
          log.info("Found the cluster: a controller {}", cluster);
          return cluster;
        }
      } catch (ConfigException e) {
        throw new ConfigException(
            "Node %d cannot join the controllers at %s: %s"
                .formatted(config.node().nodeId(), others.values(), e.getMessage()));
      }
      checkWait(System.nanoTime() - startNanos);
      if (System.nanoTime() - loggedNanos > PROGRESS_INTERVAL_NANOS) {
        loggedNanos = System.nanoTime();
        logWaiting(answers);
      }
      transport
          .eventLoops()
          .schedule(() -> {}, BACKOFF.delayMs(attempt), TimeUnit.MILLISECONDS)
          .await();
    }
  }

  /** The time for which a majority of voters waits for the rest does not count. */
  private void checkWait(long waitedNanos) {
    QuorumWaitLimit limit = config.broker() == null ? null : QuorumWaitLimit.of(config.settings());
    long countedNanos = waitedNanos - (others.size() > 1 ? FOUNDING_DELAY_NANOS : 0);
    if (limit != null && countedNanos > TimeUnit.MILLISECONDS.toNanos(limit.timeoutMs())) {
      throw new ConfigException(limit.message());
    }
  }

  private static Map<Integer, ControllerAnswer> ask(Map<Integer, ControllerProbe> probes)
      throws InterruptedException {
    Map<Integer, CompletableFuture<ControllerAnswer>> pending = new TreeMap<>();
    probes.forEach((id, probe) -> pending.put(id, probe.ask()));
    Map<Integer, ControllerAnswer> answers = new TreeMap<>();
    for (var answer : pending.entrySet()) {
      try {
        answers.put(answer.getKey(), answer.getValue().get());
      } catch (ExecutionException e) {
        throw new IllegalStateException("A probe never fails", e);
      }
    }
    return answers;
  }

  private void logWaiting(Map<Integer, ControllerAnswer> answers) {
    Map<HostPort, ControllerAnswer> byAddress = new LinkedHashMap<>();
    answers.forEach((id, answer) -> byAddress.put(others.get(id), answer));
    boolean observer = config.node().isController() && !isVoter;
    log.warn(
        "Waiting for a majority of the controllers. Check that they are running and reachable, and that all nodes use the same security protocol for the controller listener{} controllers={}",
        observer
            ? ". A new cluster needs controller.quorum.voters, or kafka-storage.sh format with --standalone or --initial-controllers"
            : "",
        byAddress);
  }

  private void listen(NettyTransport transport, ControllerListenerSecurity security)
      throws IOException {
    String name = config.node().listeners().names().get(0);
    ListenerAuthConfig auth = security.accepting(name);
    if (auth.sasl() != null) {
      resources.add(auth.sasl());
    }
    ChannelInitializer<Channel> initializer =
        new ChannelInitializer<>() {
          @Override
          protected void initChannel(Channel channel) {
            channel
                .pipeline()
                .addLast(new Responder(ControllerAuthHandler.install(channel, name, auth, codecs)));
            var _ = ControllerListener.closeAfter(channel, ControllerProbe.TIMEOUT_MS);
          }
        };
    for (Endpoint endpoint : config.node().listeners().bound()) {
      if (endpoint.name().equals(name)) {
        resources.add(ControllerListener.bind(transport, endpoint, initializer)).accept();
      }
    }
  }

  @Override
  public void close() {
    resources.close();
  }

  /**
   * Tells a probe this node's vote. Other connections are from running controllers, which try again
   * later. Owned by the connection's event loop.
   */
  private final class Responder extends SimpleChannelInboundHandler<ByteBuf> {
    private final ControllerAuthHandler authentication;

    Responder(ControllerAuthHandler authentication) {
      this.authentication = authentication;
    }

    @Override
    protected void channelRead0(ChannelHandlerContext context, ByteBuf frame) {
      ControllerHandshakeRequest hello = ControllerHandshakeRequest.read(frame);
      // A member of the ensemble has a metadata id, and would take the response for a rejection.
      if (hello == null
          || !hello.service().equals(ControllerHandshakeRequest.DESCRIBE_QUORUM)
          || !hello.identity().metadataId().isEmpty()
          || authentication.principal() == null) {
        context.close();
        return;
      }
      context
          .writeAndFlush(
              ControllerHandshakeRequest.frame(
                  context.alloc(), ControllerAnswer.NEW_PREFIX + choice.vote()))
          .addListener(ChannelFutureListener.CLOSE);
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
      context.close();
    }
  }
}
