package io.castellan.server.kafka.handler;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.RequestHeader;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.CreateTopics.Request.CreatableReplicaAssignment;
import io.castellan.kafka.protocol.message.CreateTopics.Request.CreatableTopic;
import io.castellan.kafka.protocol.message.CreateTopics.Request.CreatableTopicConfig;
import io.castellan.kafka.protocol.message.IncrementalAlterConfigs.Request.AlterConfigsResource;
import io.castellan.kafka.protocol.message.IncrementalAlterConfigs.Request.AlterableConfig;
import io.castellan.kafka.protocol.message.Metadata;
import io.castellan.kafka.protocol.schema.Codecs;
import io.castellan.server.auth.Principal;
import io.castellan.server.kafka.broker.KafkaApis;
import io.castellan.server.kafka.network.Authorizer;
import io.castellan.server.kafka.network.ConnectionCloseHooks;
import io.castellan.server.kafka.network.KafkaApiHandlerBinding;
import io.castellan.server.kafka.network.KafkaApiHandlerRegistry;
import io.castellan.server.kafka.network.KafkaConnectionAuthenticator;
import io.castellan.server.kafka.network.KafkaConnectionIdentity;
import io.castellan.server.kafka.network.KafkaRequestResponder;
import io.castellan.server.kafka.network.LaneTaskBatcher;
import io.castellan.server.kafka.network.ListenerContext;
import io.castellan.server.kafka.network.RequestContext;
import io.castellan.server.kafka.partition.HostedPartitionRegistry;
import io.castellan.server.kafka.store.UnsupportedTopics;
import io.castellan.server.kafka.zk.controller.RegisteredBrokerFixture;
import io.castellan.server.lane.Clock;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.local.LocalIoHandler;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Calls request handlers as a connection would, and checks that their responses can be encoded. */
public final class KafkaHandlerTestHarness implements AutoCloseable {
  private static final short ONE_REPLICA = 1;

  public final KafkaApiHandlerRegistry table = new KafkaApiHandlerRegistry();

  /** The authorizer that applies to subsequent test requests. */
  public volatile Authorizer authorizer = Authorizer.ALLOW_ALL;

  /** The name of the thread that sent the last response. */
  public volatile String responseThread = "";

  private final Codecs codecs = Codecs.interpreted();
  private final EventLoopGroup loops =
      new MultiThreadIoEventLoopGroup(1, LocalIoHandler.newFactory());

  private @Nullable RegisteredBrokerFixture brokerFixture;

  /**
   * Joins a broker to a cluster and registers its cluster API handlers.
   *
   * @param properties additional broker config
   * @return the fixture of the registered broker, which is closed with this harness
   */
  public RegisteredBrokerFixture join(Path dir, Map<String, String> properties) throws Exception {
    RegisteredBrokerFixture fixture = new RegisteredBrokerFixture(dir, properties);
    brokerFixture = fixture;
    KafkaApis apis = new KafkaApis(table, fixture.config(), fixture.lifecycle());
    apis.serveMetadata();
    apis.serveAdmin(listeners -> {}, new UnsupportedTopics(null));
    fixture
        .lifecycle()
        .serveControlPlane(table, fixture.stateChangeApplier(), new HostedPartitionRegistry());
    return fixture;
  }

  @Override
  public void close() {
    if (brokerFixture != null) {
      brokerFixture.close();
    }
    loops.shutdownGracefully(0, 1, TimeUnit.SECONDS);
  }

  public static Metadata.Request.Topic named(String name) {
    return new Metadata.Request.Topic(Uuid.ZERO, name);
  }

  public static CreatableTopic topic(String name, int partitions, int replicationFactor) {
    return new CreatableTopic(name, partitions, (short) replicationFactor, List.of(), List.of());
  }

  public static CreatableTopic configured(String name, String key, @Nullable String value) {
    return new CreatableTopic(
        name, 1, ONE_REPLICA, List.of(), List.of(new CreatableTopicConfig(key, value)));
  }

  public static CreatableTopic assigned(String name, Map<Integer, List<Integer>> replicas) {
    return new CreatableTopic(
        name,
        -1,
        (short) -1,
        replicas.entrySet().stream()
            .map(e -> new CreatableReplicaAssignment(e.getKey(), e.getValue()))
            .toList(),
        List.of());
  }

  public static AlterableConfig op(String name, int operation, @Nullable String value) {
    return new AlterableConfig(name, (byte) operation, value);
  }

  public static AlterConfigsResource resource(byte type, String name, AlterableConfig... ops) {
    return new AlterConfigsResource(type, name, List.of(ops));
  }

  /** Encoding fails if the response sets a field that does not exist in this API version. */
  static <R extends Record> void assertEncodable(
      KafkaApiHandlerBinding<?, R> binding, int version, R response) {
    ByteBuf wire = Unpooled.buffer();
    Codecs.interpreted().of(binding.responseType(), version).write(response, wire);
  }

  // The unchecked cast is safe, because the handler registered for an API uses that API's request
  // and response types.
  @SuppressWarnings({"unchecked", "TypeParameterUnusedInFormals"})
  public <Q extends Record, R extends Record> R call(ApiKey api, int version, Q request)
      throws Exception {
    KafkaApiHandlerBinding<Q, R> binding =
        (KafkaApiHandlerBinding<Q, R>) requireNonNull(table.find(api)).binding();
    RequestContext context = context(new RequestHeader(api, (short) version, 1, "test"));
    CompletableFuture<R> future = new CompletableFuture<>();
    binding
        .handler()
        .handle(
            context,
            request,
            new KafkaRequestResponder<>() {
              @Override
              public void send(R response) {
                responseThread = Thread.currentThread().getName();
                assertEncodable(binding, version, response);
                future.complete(response);
              }

              @Override
              public void sendAndClose(R response) {
                send(response);
              }

              @Override
              public void sendNoResponse() {
                future.completeExceptionally(new AssertionError("the handler sent no response"));
              }

              @Override
              public void close(String reason) {
                future.completeExceptionally(new AssertionError(reason));
              }
            });
    R response = future.get(60, TimeUnit.SECONDS);
    assertTrue(encodedSize(binding.responseType(), version, response) > 0);
    return response;
  }

  private RequestContext context(RequestHeader header) {
    KafkaConnectionIdentity caller =
        new KafkaConnectionIdentity(
            "PLAINTEXT",
            new InetSocketAddress(InetAddress.getLoopbackAddress(), 50000),
            Principal.ANONYMOUS);
    ListenerContext unlimited = ListenerContext.unlimited();
    return new RequestContext(
        header,
        new KafkaConnectionAuthenticator(caller, null, Clock.SYSTEM),
        new ListenerContext(
            unlimited.connectionQuotas(),
            unlimited.produceLimiter(),
            unlimited.partialFrames(),
            unlimited.metrics(),
            unlimited.advertisedChecker(),
            unlimited.startupGate(),
            authorizer,
            unlimited.quotas()),
        loops.next(),
        new ConnectionCloseHooks(),
        new LaneTaskBatcher(),
        Unpooled.EMPTY_BUFFER,
        null);
  }

  /**
   * Returns the encoded size of a response. Fails if the response sets a field that does not exist
   * in the given API version.
   */
  private <R extends Record> int encodedSize(Class<R> type, int version, R response) {
    ByteBuf buffer = Unpooled.buffer();
    try {
      codecs.of(type, version).write(response, buffer);
      return buffer.readableBytes();
    } finally {
      buffer.release();
    }
  }
}
