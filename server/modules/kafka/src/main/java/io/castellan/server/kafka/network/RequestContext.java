package io.castellan.server.kafka.network;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.RequestHeader;
import io.castellan.kafka.protocol.schema.Codec;
import io.castellan.kafka.protocol.schema.MessageLimitExceededException;
import io.castellan.kafka.protocol.schema.WireReader;
import io.castellan.server.auth.Principal;
import io.castellan.server.config.TopicConfig;
import io.castellan.server.kafka.quota.ClientQuotaManager;
import io.castellan.server.kafka.quota.ClientQuotaType;
import io.castellan.server.kafka.security.KafkaAclOperation;
import io.castellan.server.kafka.security.ResourceType;
import io.castellan.server.kafkaclient.CopyFence;
import io.castellan.server.lane.Clock;
import io.castellan.server.logs.LogCluster;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.EventLoop;
import java.net.InetSocketAddress;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * The header, principal and connection of one request, and the owner of the frame that it was
 * decoded from. The frame is released exactly once.
 */
public final class RequestContext {
  /** The client id of the requests that a broker sends for the AMQP server in its process. */
  public static final String LOG_CLUSTER_CLIENT_ID = "castellan-amqp";

  private final RequestHeader header;
  private final KafkaConnectionIdentity connection;
  private final KafkaConnectionAuthenticator authenticator;
  private final Authorizer authorizer;
  private final ClientQuotaManager quotas;
  private final SocketServerMetrics socketMetrics;
  private final EventLoop eventLoop;
  private final ConnectionCloseHooks closeHooks;
  private final LaneTaskBatcher taskBatcher;
  private ByteBuf frame;
  private final int frameBytes;
  private final @Nullable ProduceMemoryLimiter produceLimiter;
  private final AtomicBoolean frameReleased = new AtomicBoolean();
  private volatile int throttleMs;

  /** Estimated heap size of the decoded request. Set before a handler sees the request. */
  private long decodedBytes;

  /**
   * The decoded request, for {@link ErrorResponses}. Null unless it may be kept until the response.
   */
  @Nullable Record body;

  private boolean reservedAsLarge;
  private volatile boolean repeatsResults;

  /** The quota that throttles the client. Meaningless while the throttle time is 0. */
  private volatile ClientQuotaType throttledBy = ClientQuotaType.REQUEST_PERCENTAGE;

  private volatile boolean exempt;

  /** Set before a handler sees the request. */
  private boolean forwarded;

  /** Null unless the request's phases are measured. Set before a handler sees the request. */
  @Nullable RequestTimer timer;

  private ClientSoftwareInfo software = ClientSoftwareInfo.UNKNOWN;

  /**
   * Creates the context of a request that was read from a connection.
   *
   * @param frame the request bytes; this context takes ownership of them
   * @param produceLimiter the limiter that the frame counts against until it is released, or null
   */
  public RequestContext(
      RequestHeader header,
      KafkaConnectionAuthenticator authenticator,
      ListenerContext listenerContext,
      EventLoop eventLoop,
      ConnectionCloseHooks closeHooks,
      LaneTaskBatcher taskBatcher,
      ByteBuf frame,
      @Nullable ProduceMemoryLimiter produceLimiter) {
    this.header = header;
    this.connection = authenticator.identity();
    this.authenticator = authenticator;
    this.authorizer = listenerContext.authorizer();
    this.quotas = listenerContext.quotas();
    this.socketMetrics = listenerContext.metrics();
    this.eventLoop = eventLoop;
    this.closeHooks = closeHooks;
    this.taskBatcher = taskBatcher;
    this.frame = frame;
    this.frameBytes = frame.readableBytes();
    this.produceLimiter = produceLimiter;
  }

  /**
   * Creates a context for a request that was not read from a socket and therefore has no frame
   * buffer.
   */
  public static RequestContext withoutFrame(
      RequestHeader header, KafkaConnectionIdentity connection, EventLoop eventLoop) {
    return new RequestContext(
        header,
        new KafkaConnectionAuthenticator(connection, null, Clock.SYSTEM),
        ListenerContext.unlimited(),
        eventLoop,
        new ConnectionCloseHooks(),
        new LaneTaskBatcher(),
        Unpooled.EMPTY_BUFFER,
        null);
  }

  /**
   * Decodes the frame within the {@link KafkaResourceLimits}. Called once, on the event loop.
   *
   * @throws RequestLimitExceededException if the request exceeds a limit
   */
  <Q extends Record> Q decode(Codec<Q> codec) throws RequestLimitExceededException {
    KafkaResourceLimits limits = KafkaResourceLimits.get();
    WireReader reader = new WireReader(frame, limits.forApi(api()));
    Q request;
    try {
      request = codec.read(reader);
    } catch (MessageLimitExceededException e) {
      throw new RequestLimitExceededException(KafkaResourceLimits.describe(e), false);
    }
    long fieldBytes = reader.copiedBytes() + GroupIdOverhead.extraBytes(request, reader.entries());
    if (fieldBytes > limits.forApi(api()).maxCopiedBytes()) {
      throw new RequestLimitExceededException(limits.repeatedGroupIdMessage(), false);
    }
    decodedBytes = (long) reader.entries() * KafkaResourceLimits.BYTES_PER_ENTRY + fieldBytes;
    if (decodedBytes > LargeMessageMemoryLimiter.THRESHOLD_BYTES
        && isRetainedUntilResponse(api())) {
      LargeMessageMemoryLimiter.INSTANCE.reserveRequest(decodedBytes, limits);
      reservedAsLarge = true;
    }
    body = isRetainedUntilResponse(api()) ? request : null;
    if (api() != ApiKey.PRODUCE) {
      // Only records are views of the frame. A node that stops may never respond, and so would
      // never release it.
      frame.release();
      frame = Unpooled.EMPTY_BUFFER;
    }
    return request;
  }

  /**
   * Returns whether a large decoded request of this API counts against the process-wide memory
   * limit until it is answered. Fetch is exempt, because a delayed fetch retains only one entry per
   * existing partition. Requests between the controller and brokers are also exempt.
   */
  private static boolean isRetainedUntilResponse(ApiKey api) {
    return api != ApiKey.FETCH && !KafkaResourceLimits.isControlPlane(api);
  }

  /**
   * Records that the request has duplicate entries, each of which gets its own copy of the result
   * in the response. The response size is then limited in proportion to the request size. Otherwise
   * a small request could keep a coordinator or log thread busy encoding a huge response.
   */
  public void onRepeatedResults() {
    repeatsResults = true;
  }

  /**
   * Returns the extra limit on the response size that applies if the request has duplicate entries;
   * see {@link #onRepeatedResults}. Returns {@code Integer.MAX_VALUE} if it has none.
   */
  int maxBytesWithRepeats() {
    return repeatsResults
        ? (int)
            Math.min(LargeMessageMemoryLimiter.THRESHOLD_BYTES + decodedBytes, Integer.MAX_VALUE)
        : Integer.MAX_VALUE;
  }

  /**
   * Returns the bytes that this request counts against its connection's limit on outstanding
   * requests: the larger of its frame size and its decoded size.
   */
  int weightBytes() {
    return (int) Math.min(Math.max(frameBytes, decodedBytes), Integer.MAX_VALUE);
  }

  public ApiKey api() {
    return header.apiKey();
  }

  /** Returns the API version of the request and its response. */
  public short version() {
    return header.apiVersion();
  }

  public RequestHeader header() {
    return header;
  }

  /** Returns the client ID, or an empty string if the header has none. */
  public String clientId() {
    String clientId = header.clientId();
    return clientId == null ? "" : clientId;
  }

  public KafkaConnectionIdentity connection() {
    return connection;
  }

  public Principal principal() {
    return connection.principal();
  }

  /** Returns whether the caller may perform the operation on the resource. A denial is logged. */
  public boolean authorize(KafkaAclOperation operation, ResourceType type, String name) {
    return authorizer.authorize(connection, api(), operation, type, name);
  }

  /** Returns whether the caller may perform the operation on the topic. */
  public boolean authorizeTopic(KafkaAclOperation operation, String topic) {
    return authorizer.authorize(connection, api(), operation, ResourceType.TOPIC, topic);
  }

  /** Returns whether the caller may perform the operation on the group. */
  public boolean authorizeGroup(KafkaAclOperation operation, String group) {
    return authorizer.authorize(connection, api(), operation, ResourceType.GROUP, group);
  }

  /** Returns whether the caller may perform the operation on the transactional ID. */
  public boolean authorizeTransactionalId(KafkaAclOperation operation, String transactionalId) {
    return authorizer.authorize(
        connection, api(), operation, ResourceType.TRANSACTIONAL_ID, transactionalId);
  }

  /** Returns whether the caller may perform the operation on the cluster. */
  public boolean authorizeCluster(KafkaAclOperation operation) {
    return authorizer.authorize(
        connection, api(), operation, ResourceType.CLUSTER, ResourceType.CLUSTER_NAME);
  }

  /**
   * Returns whether the caller has DESCRIBE on a resource, without logging a denial. Used to filter
   * listings.
   */
  public boolean canDescribe(ResourceType type, String name) {
    return authorizer.authorizeWithoutLogging(connection, KafkaAclOperation.DESCRIBE, type, name);
  }

  /**
   * Checks a permission without logging a denial. Use this where a denial does not fail the
   * request, for example to filter a listing, to omit an optional response field, or when another
   * permission may be enough.
   */
  public boolean authorizeWithoutLogging(
      KafkaAclOperation operation, ResourceType type, String name) {
    return authorizer.authorizeWithoutLogging(connection, operation, type, name);
  }

  /** Checks a cluster permission without logging a denial; see {@link #authorizeWithoutLogging}. */
  public boolean authorizeClusterWithoutLogging(KafkaAclOperation operation) {
    return authorizeWithoutLogging(operation, ResourceType.CLUSTER, ResourceType.CLUSTER_NAME);
  }

  /** Returns whether the topic is private and the caller is not a broker. */
  public boolean isBarredFrom(String topic) {
    return LogCluster.isPrivate(topic) && !authorizer.isBroker(connection);
  }

  /**
   * Returns whether the caller is the AMQP server, which alone creates and places the private
   * topics.
   */
  public boolean ownsTopic(String topic) {
    return LogCluster.isPrivate(topic)
        && !isBarredFrom(topic)
        && clientId().equals(LOG_CLUSTER_CLIENT_ID);
  }

  /** Returns whether a {@link CopyFence} keeps the caller from a topic with this config. */
  public boolean isFencedFrom(Map<String, String> topicConfig) {
    return clientId().equals(CopyFence.CLIENT_ID) && !topicConfig.containsKey(TopicConfig.COPY_KEY);
  }

  /** Returns whether the client has authenticated, and not by a delegation token. */
  public boolean hasOwnLogin() {
    return !principal().equals(Principal.ANONYMOUS) && !authenticator().isTokenAuthenticated();
  }

  /** Returns whether a broker has forwarded the request in an Envelope. */
  public boolean isForwarded() {
    return forwarded;
  }

  void markForwarded() {
    forwarded = true;
  }

  public boolean isSuperUser() {
    return authorizer.isSuperUser(connection);
  }

  public Authorizer authorizer() {
    return authorizer;
  }

  /**
   * Records usage against a quota. If the quota is exceeded, the client is throttled after the
   * response. Thread-safe.
   *
   * @return the throttle time in milliseconds
   */
  public int recordQuotaUsage(ClientQuotaType quotaType, double amount) {
    int waitMs = quotas.recordAndGetThrottleMs(quotaType, principal().name(), clientId(), amount);
    if (waitMs > throttleMs) {
      // A request may be charged to several quotas, possibly by different threads. The longest
      // throttle time applies.
      throttledBy = quotaType;
      throttleMs = waitMs;
    }
    return waitMs;
  }

  /**
   * Marks that the request has been through the local log, and from now on can only wait for
   * followers or for records. Thread-safe; the first call counts.
   */
  public void endLocalTime() {
    if (timer != null) {
      timer.endLocalTime();
    }
  }

  /** Adds the time and the memory that converting or decompressing records took. Thread-safe. */
  public void onConverted(long nanos, long temporaryBytes) {
    if (timer != null && temporaryBytes > 0) {
      timer.onConverted(nanos, temporaryBytes);
    }
  }

  /** Returns the client software, if known. Must be called on the event loop. */
  public ClientSoftwareInfo software() {
    return software;
  }

  void setSoftware(ClientSoftwareInfo clientSoftware) {
    software = clientSoftware;
  }

  public ClientQuotaManager quotas() {
    return quotas;
  }

  /** Returns the connection metrics of all listeners. */
  public SocketServerMetrics socketMetrics() {
    return socketMetrics;
  }

  /** Exempts this request from throttling because it comes from another broker. */
  public void exemptFromQuotas() {
    exempt = true;
  }

  boolean isExempt() {
    return exempt;
  }

  /** Returns how long the client is throttled after the response. */
  int throttleMs() {
    return exempt ? 0 : throttleMs;
  }

  /** Returns the quota that caused the throttling. */
  ClientQuotaType throttledBy() {
    return throttledBy;
  }

  /** Returns the size of the request frame. */
  public int requestBytes() {
    return frameBytes;
  }

  public InetSocketAddress remoteAddress() {
    return connection.remoteAddress();
  }

  public String listenerName() {
    return connection.listenerName();
  }

  /** Returns the event loop that calls handlers for this connection. */
  public EventLoop eventLoop() {
    return eventLoop;
  }

  /** Returns the connection's current authentication state. Use it only on the event loop. */
  public KafkaConnectionAuthenticator authenticator() {
    return authenticator;
  }

  /** Returns the connection's close hooks. Use them only on the event loop. */
  public ConnectionCloseHooks closeHooks() {
    return closeHooks;
  }

  /**
   * Returns the object that collects the lane tasks created during the current socket read and
   * submits them together. Use it only on the event loop.
   */
  public LaneTaskBatcher taskBatcher() {
    return taskBatcher;
  }

  /**
   * Releases the request's frame and its share of the memory limits before the response, for a
   * delayed request that no longer needs them. Thread-safe and idempotent.
   */
  public void releaseFrame() {
    if (frameReleased.compareAndSet(false, true)) {
      frame.release();
      if (produceLimiter != null) {
        produceLimiter.release(frameBytes);
      }
      if (reservedAsLarge) {
        LargeMessageMemoryLimiter.INSTANCE.releaseRequest(decodedBytes);
      }
    }
  }

  /**
   * Formats the request for logs: {@code Fetch v12 client=app-1 peer=10.1.2.3:51234
   * listener=PLAINTEXT}.
   */
  @Override
  public String toString() {
    return api().displayName()
        + " v"
        + version()
        + " client="
        + clientId()
        + " peer="
        + connection.peer()
        + " listener="
        + listenerName();
  }
}
