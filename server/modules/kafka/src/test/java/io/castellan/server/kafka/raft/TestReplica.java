package io.castellan.server.kafka.raft;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.castellan.kafka.protocol.message.ApiVersions;
import io.castellan.kafka.protocol.schema.Codecs;
import io.castellan.server.config.HostPort;
import io.castellan.server.kafka.network.KafkaApiHandlerRegistry;
import io.castellan.server.kafka.network.KafkaListener;
import io.castellan.server.kafka.network.ListenerAuthConfig;
import io.castellan.server.kafka.network.ListenerContext;
import io.castellan.server.kafka.raft.core.LeaderAndEpoch;
import io.castellan.server.kafka.raft.core.OffsetAndEpoch;
import io.castellan.server.kafka.raft.core.RaftBatch;
import io.castellan.server.kafkaclient.BrokerClient;
import io.castellan.server.lane.Clock;
import io.castellan.server.lane.Lane;
import io.castellan.server.net.NettyTransport;
import io.castellan.server.net.ServerSocketListener;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** A real {@link RaftClient} with its lane and listener, whose state is the list of its values. */
final class TestReplica implements RaftListener, AutoCloseable {
  /** A value that the state machine does not understand. */
  static final String POISON = "poison";

  private static final Codecs CODECS = Codecs.interpreted();

  final int id;
  final RaftClient client;
  final List<String> values = new CopyOnWriteArrayList<>();
  final CompletableFuture<Throwable> failure = new CompletableFuture<>();
  volatile LeaderAndEpoch leader = new LeaderAndEpoch(LeaderAndEpoch.NONE, 0);
  volatile boolean snapshotLoaded;
  volatile boolean caughtUp;
  volatile int valuesWhenElected = -1;
  private final Lane lane;
  private final @Nullable KafkaListener listener;

  /**
   * Starts a replica.
   *
   * @param oldApis whether to advertise only the versions of Apache Kafka 3.3
   */
  TestReplica(RaftConfig config, NettyTransport transport, ListenerContext context, boolean oldApis)
      throws IOException {
    id = config.quorum().self().id();
    lane = new Lane("raft-" + id, 1000, Clock.SYSTEM, (failed, cause) -> failure.complete(cause));
    client =
        KafkaRaftClient.open(
            config,
            read(config),
            lane,
            (address, clientConfig) ->
                new BrokerClient(
                    transport.eventLoops().next(),
                    transport,
                    CODECS,
                    address.host(),
                    address.port(),
                    clientConfig));
    lane.start();
    HostPort address = config.quorum().endpoints().get(config.quorum().listener());
    listener =
        address == null
            ? null
            : KafkaListener.bind(
                new KafkaListener.Config(
                    config.quorum().listener(),
                    new InetSocketAddress(address.host(), address.port()),
                    ServerSocketListener.SocketOptions.DEFAULT,
                    1 << 20,
                    0,
                    () -> ListenerAuthConfig.NONE,
                    null),
                transport,
                handlers(oldApis),
                CODECS,
                context);
    client.start(this);
    if (listener != null) {
      listener.accept();
    }
  }

  /** Verifies a replica's files. */
  static MetadataLogReader.Contents read(RaftConfig config) {
    return MetadataLogReader.read(
        config.logDir(),
        config.quorum().isController(),
        new RaftReader() {
          @Override
          public void onSnapshot(OffsetAndEpoch end, Iterator<byte[]> values) {}

          @Override
          public void onCommit(RaftBatch batch) {}
        });
  }

  private KafkaApiHandlerRegistry handlers(boolean oldApis) {
    KafkaApiHandlerRegistry registry = new KafkaApiHandlerRegistry();
    client.serve(registry);
    List<ApiVersions.Response.ApiVersion> apis =
        registry.servedApis().stream()
            .filter(served -> !oldApis || served.api().id() < 80)
            .map(served ->
                new ApiVersions.Response.ApiVersion(
                    served.api().id(),
                    (short) 0,
                    oldApis ? (short) (served.api().id() == 1 ? 13 : 0) : served.maxVersion()))
            .collect(Collectors.toCollection(ArrayList::new));
    apis.add(new ApiVersions.Response.ApiVersion((short) 18, (short) 0, (short) 4));
    List<ApiVersions.Response.SupportedFeatureKey> features =
        List.of(
            new ApiVersions.Response.SupportedFeatureKey("kraft.version", (short) 0, (short) 1));
    registry.<ApiVersions.Request, ApiVersions.Response>register(
        ApiVersions.Request.class,
        // Apache Kafka before 3.9 stops at a feature whose range starts at 0.
        (context, request, responder) ->
            responder.send(
                new ApiVersions.Response(
                    (short) 0,
                    apis,
                    0,
                    context.version() < 4 ? List.of() : features,
                    -1,
                    List.of(),
                    false)));
    return registry;
  }

  <T> T call(Function<RaftClient, T> action) {
    return CompletableFuture.supplyAsync(() -> action.apply(client), lane)
        .orTimeout(60, TimeUnit.SECONDS)
        .join();
  }

  long append(String value) {
    return call(raft -> raft.append(leader.epoch(), List.of(value.getBytes(UTF_8))));
  }

  boolean leads() {
    return leader.leaderId() == id;
  }

  @Override
  public void onSnapshot(OffsetAndEpoch end, Iterator<byte[]> records) {
    values.clear();
    records.forEachRemaining(this::apply);
    snapshotLoaded = true;
  }

  @Override
  public void onCommit(RaftBatch batch) {
    batch.values().forEach(this::apply);
  }

  private void apply(byte[] value) {
    String text = new String(value, UTF_8);
    if (text.equals(POISON)) {
      throw new IllegalArgumentException(POISON);
    }
    values.add(text);
  }

  @Override
  public void onDelivered() {
    caughtUp = client.highWatermark() >= 0;
  }

  @Override
  public void onLeaderChange(LeaderAndEpoch newLeader) {
    valuesWhenElected = newLeader.leaderId() == id ? values.size() : -1;
    leader = newLeader;
  }

  @Override
  public Iterable<byte[]> snapshot() {
    return values.stream().map(value -> value.getBytes(UTF_8)).toList();
  }

  @Override
  public void onFailure(RuntimeException cause) {
    failure.complete(cause);
  }

  @Override
  public void close() {
    client.shutdown().orTimeout(60, TimeUnit.SECONDS).join();
    if (listener != null) {
      listener.close();
    }
    lane.close();
  }
}
