package io.castellan.server.ensemble;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.DescribeQuorum.Response;
import io.castellan.kafka.protocol.message.DescribeQuorum.Response.ReplicaState;
import io.castellan.kafka.protocol.net.KafkaFrameDecoder;
import io.castellan.kafka.protocol.schema.Codec;
import io.castellan.kafka.protocol.schema.Codecs;
import io.castellan.server.config.HostPort;
import io.castellan.server.config.kraft.KraftConfig;
import io.castellan.server.config.kraft.QuorumVoter;
import io.castellan.server.kafka.handler.metadata.MetadataQuorumDescriber;
import io.castellan.server.lane.Clock;
import io.castellan.server.net.Dialer;
import io.castellan.server.net.NettyTransport;
import io.castellan.server.zk.ZkLeaderReplicationStatus;
import io.castellan.server.zk.ZooKeeperServer;
import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.util.concurrent.Future;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Builds DescribeQuorum responses from the state of the embedded ZooKeeper ensemble, reporting
 * zxids as offsets.
 *
 * <p>Only the leader knows how far its followers have replicated, so any other node queries all
 * controllers. A controller that cannot provide the state closes the connection. Thread-safe.
 */
final class QuorumDescriber implements MetadataQuorumDescriber {
  private static final int TIMEOUT_SECONDS = 10;
  private static final int MAX_RESPONSE_BYTES = 1 << 20;

  /** The DescribeQuorum version in which the leader encodes its response. */
  private static final int RESPONSE_VERSION = 2;

  /**
   * The type of quorum state request that one controller sends to another. Only the leader responds
   * to it.
   */
  private static final byte LEADER_ONLY = 0;

  /**
   * The type of quorum state request that a broker-only node sends. The receiving controller may
   * forward it to the leader, because the node's bootstrap servers may not include the leader.
   */
  private static final byte MAY_FORWARD = 1;

  private final KraftConfig config;
  private final @Nullable ZooKeeperServer localServer;
  private final NettyTransport transport;
  private final Codecs codecs;

  /**
   * The result of the latest DescribeQuorum lookup. Concurrent callers share a lookup that is in
   * flight, which limits the number of connections.
   */
  private final AtomicReference<CompletableFuture<Optional<QuorumState>>> latest =
      new AtomicReference<>(CompletableFuture.completedFuture(Optional.empty()));

  /**
   * Creates the component that responds to DescribeQuorum requests.
   *
   * @param localServer the embedded ZooKeeper server, or null on a broker-only node
   * @param transport connects to the controllers' {@link
   *     ControllerHandshakeRequest#DESCRIBE_QUORUM} service
   */
  QuorumDescriber(
      KraftConfig config,
      @Nullable ZooKeeperServer localServer,
      NettyTransport transport,
      Codecs codecs) {
    this.config = config;
    this.localServer = localServer;
    this.transport = transport;
    this.codecs = codecs;
  }

  @Override
  @SuppressWarnings("ReferenceEquality") // A later call has a future of its own.
  public CompletableFuture<Optional<QuorumState>> describe() {
    CompletableFuture<Optional<QuorumState>> result = new CompletableFuture<>();
    CompletableFuture<Optional<QuorumState>> shared =
        latest.updateAndGet(previous -> previous.isDone() ? result : previous);
    if (shared == result) {
      var timeout =
          transport
              .eventLoops()
              .schedule(() -> result.complete(Optional.empty()), TIMEOUT_SECONDS, TimeUnit.SECONDS);
      var _ = result.thenRun(() -> timeout.cancel(false));
      var unusedToo =
          describeIfLeader()
              .thenAccept(local -> {
                if (local.isPresent()) {
                  result.complete(local);
                } else {
                  requestFromControllers(result);
                }
              });
    }
    return shared;
  }

  private CompletableFuture<Optional<QuorumState>> describeIfLeader() {
    return localServer == null
        ? CompletableFuture.completedFuture(Optional.empty())
        : localServer.leaderStatus().thenApply(status -> status.map(this::toQuorumState));
  }

  private QuorumState toQuorumState(ZkLeaderReplicationStatus leader) {
    long nowMs = Clock.SYSTEM.wallClockMs();
    int leaderId = config.node().nodeId();
    Map<Integer, ReplicaState> known = new HashMap<>();
    known.put(leaderId, new ReplicaState(leaderId, Uuid.ZERO, leader.proposedZxid(), nowMs, nowMs));
    for (ZkLeaderReplicationStatus.Learner learner : leader.learners()) {
      int id = config.voterOf(learner.serverId()).id();
      long heardMs = nowMs - learner.silentMs();
      long caughtUpMs = learner.lastZxid() >= leader.committedZxid() ? heardMs : -1;
      known.put(id, new ReplicaState(id, Uuid.ZERO, learner.lastZxid(), heardMs, caughtUpMs));
    }
    List<ReplicaState> voters = new ArrayList<>();
    List<Response.Node> nodes = new ArrayList<>();
    String listener = config.node().listeners().names().get(0);
    for (QuorumVoter voter : config.voters()) {
      voters.add(
          known.getOrDefault(voter.id(), new ReplicaState(voter.id(), Uuid.ZERO, -1, -1, -1)));
      HostPort address = voter.address();
      nodes.add(
          new Response.Node(
              voter.id(),
              List.of(new Response.Listener(listener, address.host(), address.port()))));
    }
    return new QuorumState(
        new Response.Partition(
            0,
            ErrorCode.NONE.code(),
            null,
            leaderId,
            (int) leader.epoch(),
            leader.committedZxid(),
            voters,
            List.of()),
        nodes);
  }

  private void requestFromControllers(CompletableFuture<Optional<QuorumState>> result) {
    AtomicInteger open = new AtomicInteger(config.controllers().size());
    for (HostPort controller : config.controllers()) {
      InetSocketAddress address =
          InetSocketAddress.createUnresolved(controller.host(), controller.port());
      Bootstrap bootstrap =
          new Bootstrap()
              .group(transport.eventLoops())
              .channel(transport.clientChannel())
              .option(
                  ChannelOption.CONNECT_TIMEOUT_MILLIS,
                  (int) TimeUnit.SECONDS.toMillis(TIMEOUT_SECONDS))
              .handler(
                  new ChannelInitializer<Channel>() {
                    @Override
                    protected void initChannel(Channel created) {
                      transport.security().onConnecting(created, address);
                      created
                          .pipeline()
                          .addLast(
                              new KafkaFrameDecoder(MAX_RESPONSE_BYTES), new Requester(result));
                    }
                  });
      Runnable onEnd =
          () -> {
            if (open.decrementAndGet() == 0) {
              result.complete(Optional.empty());
            }
          };
      Future<Channel> connection = new Dialer().connect(bootstrap, address);
      connection.addListener(done -> {
        if (done.isSuccess()) {
          connection.getNow().closeFuture().addListener(closed -> onEnd.run());
        } else {
          onEnd.run();
        }
      });
      var _ = result.thenRun(() -> Dialer.close(connection));
    }
  }

  /**
   * Returns the channel initializer for connections on which other nodes request the quorum state.
   */
  ChannelHandler service() {
    return new ChannelInitializer<Channel>() {
      @Override
      protected void initChannel(Channel channel) {
        channel.pipeline().addLast(new Responder());
      }
    };
  }

  private Codec<Response> codec() {
    return codecs.of(Response.class, RESPONSE_VERSION);
  }

  /**
   * Asks a controller for the quorum state with a one-byte request, and reads the DescribeQuorum
   * response that the leader produced.
   */
  private final class Requester extends SimpleChannelInboundHandler<ByteBuf> {
    private final CompletableFuture<Optional<QuorumState>> result;

    Requester(CompletableFuture<Optional<QuorumState>> result) {
      this.result = result;
    }

    @Override
    public void channelActive(ChannelHandlerContext context) {
      context.writeAndFlush(
          context.alloc().buffer().writeByte(localServer == null ? MAY_FORWARD : LEADER_ONLY));
    }

    @Override
    protected void channelRead0(ChannelHandlerContext context, ByteBuf frame) {
      Response response = codec().read(frame);
      result.complete(
          Optional.of(
              new QuorumState(response.topics().get(0).partitions().get(0), response.nodes())));
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
      context.close();
    }
  }

  /**
   * Handles one request for the quorum state and then closes the connection. It sends no response
   * if the state cannot be obtained from the leader.
   */
  private final class Responder extends SimpleChannelInboundHandler<ByteBuf> {
    private boolean requested;

    @Override
    protected void channelRead0(ChannelHandlerContext context, ByteBuf request) {
      if (!requested) {
        requested = true;
        var _ =
            (request.readByte() == MAY_FORWARD ? describe() : describeIfLeader())
                .thenAccept(
                    state -> state.ifPresentOrElse(s -> respond(context, s), context::close));
      }
    }

    private void respond(ChannelHandlerContext context, QuorumState state) {
      Response.Topic topic = new Response.Topic("", List.of(state.partition()));
      ByteBuf frame = context.alloc().buffer().writeInt(0);
      codec()
          .write(new Response(ErrorCode.NONE.code(), null, List.of(topic), state.nodes()), frame);
      context
          .writeAndFlush(frame.setInt(0, frame.readableBytes() - Integer.BYTES))
          .addListener(ChannelFutureListener.CLOSE);
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
      context.close();
    }
  }
}
