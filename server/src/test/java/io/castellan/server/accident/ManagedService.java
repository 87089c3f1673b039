package io.castellan.server.accident;

import static io.castellan.kafka.protocol.ApiKey.DESCRIBE_CONFIGS;
import static io.castellan.kafka.protocol.ApiKey.DESCRIBE_GROUPS;
import static io.castellan.kafka.protocol.ApiKey.FETCH;
import static io.castellan.kafka.protocol.ApiKey.FIND_COORDINATOR;
import static io.castellan.kafka.protocol.ApiKey.LIST_GROUPS;
import static io.castellan.kafka.protocol.ApiKey.LIST_OFFSETS;
import static io.castellan.kafka.protocol.ApiKey.METADATA;
import static io.castellan.kafka.protocol.ApiKey.OFFSET_FETCH;
import static io.castellan.kafka.protocol.ApiKey.SASL_AUTHENTICATE;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.Bytes;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.RequestHeader;
import io.castellan.kafka.protocol.ResponseHeader;
import io.castellan.kafka.protocol.message.ApiVersions;
import io.castellan.kafka.protocol.message.ApiVersions.Response.ApiVersion;
import io.castellan.kafka.protocol.message.DescribeConfigs;
import io.castellan.kafka.protocol.message.Fetch;
import io.castellan.kafka.protocol.message.Metadata;
import io.castellan.kafka.protocol.message.OffsetFetch;
import io.castellan.kafka.protocol.message.SaslAuthenticate;
import io.castellan.kafka.protocol.message.SaslHandshake;
import io.castellan.kafka.protocol.schema.Codecs;
import io.castellan.server.kafkaclient.admin.ConfigTarget;
import io.castellan.testing.Await;
import io.castellan.testing.FreePorts;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.jspecify.annotations.Nullable;

/**
 * Imitates a managed service in front of one plaintext broker, as public reports describe it. It
 * accepts any SASL login itself.
 */
final class ManagedService implements AutoCloseable {
  enum Brand {
    /** The versions of Kafka 1.0, no replicas, two config keys, and offsets only by partition. */
    EVENT_HUBS(
        Map.of(
            FETCH,
            6,
            LIST_OFFSETS,
            2,
            METADATA,
            5,
            OFFSET_FETCH,
            3,
            FIND_COORDINATOR,
            1,
            DESCRIBE_GROUPS,
            1,
            LIST_GROUPS,
            1,
            SASL_AUTHENTICATE,
            0,
            DESCRIBE_CONFIGS,
            2)),
    /** No ACLs, quotas or log directories, and no broker's config. */
    MSK_SERVERLESS(
        Map.of(
            FETCH,
            12,
            LIST_OFFSETS,
            6,
            METADATA,
            11,
            OFFSET_FETCH,
            7,
            FIND_COORDINATOR,
            3,
            DESCRIBE_GROUPS,
            5,
            LIST_GROUPS,
            4,
            SASL_AUTHENTICATE,
            2,
            DESCRIBE_CONFIGS,
            4)),
    /** Config keys of its own, and throttled fetches. */
    CONFLUENT_CLOUD(Map.of()),
    UNCHANGED(Map.of());

    /** The highest version of each API that it has, or empty for the broker's. */
    @SuppressWarnings("ImmutableEnumChecker") // From Map.of.
    private final Map<ApiKey, Integer> versions;

    Brand(Map<ApiKey, Integer> versions) {
      this.versions = versions;
    }
  }

  private static final short OK = 0;
  private static final Codecs CODECS = Codecs.interpreted();

  final Set<ApiKey> missing = ConcurrentHashMap.newKeySet();
  final List<String> logins = new CopyOnWriteArrayList<>();

  /** Requests of these APIs wait, and so do those behind them on their connections. */
  final Set<ApiKey> held = ConcurrentHashMap.newKeySet();

  /** The APIs of which the broker has answered a request. */
  final Set<ApiKey> answered = ConcurrentHashMap.newKeySet();

  volatile ErrorCode configError = ErrorCode.NONE;

  private final Brand brand;
  private final int brokerPort;
  private final ServerSocket listener =
      new ServerSocket(FreePorts.free(), 50, InetAddress.getLoopbackAddress());
  private final ExecutorService threads = Executors.newCachedThreadPool();
  private final Map<ApiKey, Integer> counts = new ConcurrentHashMap<>();

  ManagedService(Brand brand, CopySite site) throws IOException {
    this.brand = brand;
    brokerPort = site.brokers.get(0).port("kafka");
    threads.execute(this::serve);
  }

  String address() {
    return Layouts.HOST + listener.getLocalPort();
  }

  int requests(ApiKey api) {
    return counts.getOrDefault(api, 0);
  }

  private void serve() {
    try (Socket client = listener.accept();
        Socket broker = new Socket(InetAddress.getLoopbackAddress(), brokerPort)) {
      threads.execute(this::serve);
      while (true) {
        ByteBuf frame = receive(client);
        ByteBuf body = frame.duplicate();
        RequestHeader header = RequestHeader.read(body);
        ApiKey api = header.apiKey();
        counts.merge(api, 1, Integer::sum);
        Await.strictly("the release of " + api, Duration.ofMinutes(10), () -> !held.contains(api));
        Record own =
            api == FETCH && brand == Brand.CONFLUENT_CLOUD && requests(FETCH) % 2 == 1
                ? new Fetch.Response(10, OK, 0, List.of(), List.of())
                : answer(header, body);
        if (own == null) {
          send(broker, frame);
          frame = receive(broker);
          answered.add(api);
          own = rewrite(header, frame.duplicate());
        }
        send(client, own == null ? frame : encode(header, own));
      }
    } catch (IOException closed) {
      // The client or the test has ended.
    }
  }

  private @Nullable Record answer(RequestHeader header, ByteBuf body) {
    return switch (header.apiKey()) {
      case SASL_HANDSHAKE -> new SaslHandshake.Response(OK, List.of());
      case SASL_AUTHENTICATE -> {
        logins.add(
            new String(
                CODECS
                    .of(SaslAuthenticate.Request.class, header.apiVersion())
                    .read(body)
                    .authBytes()
                    .toByteArray(),
                UTF_8));
        yield new SaslAuthenticate.Response(OK, null, Bytes.EMPTY, 50);
      }
      case OFFSET_FETCH ->
          brand == Brand.EVENT_HUBS
                  && CODECS.of(OffsetFetch.Request.class, header.apiVersion()).read(body).topics()
                      == null
              ? new OffsetFetch.Response(0, List.of(), OK, List.of())
              : null;
      default -> null;
    };
  }

  private @Nullable Record rewrite(RequestHeader header, ByteBuf frame) {
    short version = header.apiVersion();
    ResponseHeader.read(frame, header.apiKey().responseHeaderVersion(version));
    return switch (header.apiKey()) {
      case API_VERSIONS -> versions(CODECS.of(ApiVersions.Response.class, version).read(frame));
      case METADATA -> metadata(CODECS.of(Metadata.Response.class, version).read(frame));
      case DESCRIBE_CONFIGS ->
          new DescribeConfigs.Response(
              0,
              CODECS.of(DescribeConfigs.Response.class, version).read(frame).results().stream()
                  .map(this::config)
                  .toList());
      default -> null;
    };
  }

  private ApiVersions.Response versions(ApiVersions.Response real) {
    List<ApiVersion> apis = new ArrayList<>(real.apiKeys());
    apis.removeIf(api -> !brand.versions.isEmpty() && api.apiKey() != ApiKey.API_VERSIONS.id());
    brand.versions.forEach(
        (api, max) -> apis.add(new ApiVersion(api.id(), (short) 0, max.shortValue())));
    missing.forEach(api -> apis.removeIf(each -> each.apiKey() == api.id()));
    return new ApiVersions.Response(OK, apis, 0, List.of(), -1, List.of(), false);
  }

  private Metadata.Response metadata(Metadata.Response real) {
    int id = real.brokers().get(0).nodeId();
    var self = new Metadata.Response.Broker(id, "127.0.0.1", listener.getLocalPort(), null);
    var topics =
        brand == Brand.EVENT_HUBS
            ? real.topics().stream().map(ManagedService::withoutReplicas).toList()
            : real.topics();
    return new Metadata.Response(
        0, List.of(self), real.clusterId(), id, topics, real.clusterAuthorizedOperations(), OK);
  }

  private static Metadata.Response.Topic withoutReplicas(Metadata.Response.Topic topic) {
    var partitions =
        topic.partitions().stream()
            .map(each ->
                new Metadata.Response.Partition(
                    OK,
                    each.partitionIndex(),
                    each.leaderId(),
                    -1,
                    List.of(),
                    List.of(),
                    List.of()))
            .toList();
    return new Metadata.Response.Topic(
        topic.errorCode(),
        topic.name(),
        topic.topicId(),
        topic.isInternal(),
        partitions,
        topic.topicAuthorizedOperations());
  }

  private DescribeConfigs.Response.Result config(DescribeConfigs.Response.Result real) {
    if (brand == Brand.UNCHANGED) {
      return real;
    }
    ErrorCode error =
        real.resourceType() == ConfigTarget.Type.TOPIC.code()
            ? configError
            : ErrorCode.INVALID_REQUEST;
    var entries = new ArrayList<>(real.configs());
    if (error != ErrorCode.NONE) {
      entries.clear();
    } else if (brand == Brand.EVENT_HUBS) {
      entries.removeIf(entry -> !entry.name().matches("retention.ms|cleanup.policy"));
    } else if (brand == Brand.CONFLUENT_CLOUD) {
      entries.add(
          new DescribeConfigs.Response.ResourceResult(
              "confluent.value.schema.validation",
              "true",
              false,
              false,
              (byte) 1,
              false,
              List.of(),
              (byte) 0,
              null));
    }
    return new DescribeConfigs.Response.Result(
        error.code(), null, real.resourceType(), real.resourceName(), entries);
  }

  @SuppressWarnings("unchecked") // The codec gets only this response.
  private static ByteBuf encode(RequestHeader header, Record response) {
    ByteBuf frame = Unpooled.buffer();
    new ResponseHeader(header.correlationId())
        .write(frame, header.apiKey().responseHeaderVersion(header.apiVersion()));
    CODECS.of((Class<Record>) response.getClass(), header.apiVersion()).write(response, frame);
    return frame;
  }

  private static ByteBuf receive(Socket socket) throws IOException {
    var in = new DataInputStream(socket.getInputStream());
    byte[] frame = new byte[in.readInt()];
    in.readFully(frame);
    return Unpooled.wrappedBuffer(frame);
  }

  private static void send(Socket socket, ByteBuf frame) throws IOException {
    socket.setTcpNoDelay(true);
    socket
        .getOutputStream()
        .write(ByteBufUtil.getBytes(Unpooled.copyInt(frame.readableBytes()).writeBytes(frame)));
  }

  @Override
  public void close() throws IOException {
    held.clear();
    listener.close();
    threads.shutdown();
  }
}
