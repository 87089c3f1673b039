package io.castellan.server.kafka;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.RequestHeader;
import io.castellan.kafka.protocol.schema.Codec;
import io.castellan.kafka.protocol.schema.LimitExceededException;
import io.castellan.kafka.protocol.schema.WireReader;
import io.castellan.server.auth.Principal;
import io.castellan.server.kafka.acl.Operation;
import io.castellan.server.kafka.acl.ResourceType;
import io.castellan.server.kafka.quota.ClientQuotas;
import io.castellan.server.kafka.quota.QuotaKey;
import io.castellan.server.lane.Clock;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.EventLoop;
import java.net.InetSocketAddress;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * The header, principal and connection of one request, and the owner of the frame that it was
 * decoded from. The frame is released exactly once.
 */
public final class RequestContext {
  private final RequestHeader header;
  private final ConnectionIdentity connection;
  private final Authentication authentication;
  private final Authorizer authorizer;
  private final ClientQuotas quotas;
  private final EventLoop eventLoop;
  private final CloseHooks closeHooks;
  private final ReadBurst burst;
  private final ByteBuf frame;
  private final int frameBytes;
  private final @Nullable RequestBudget budget;
  private final AtomicBoolean frameReleased = new AtomicBoolean();
  private volatile int throttleMs;

  /** Estimated heap size of the decoded request. Set before a handler sees the request. */
  private long decodedBytes;

  private boolean heldAsLarge;
  private volatile boolean repeatsResults;

  /** The quota that throttles the client. Meaningless while the throttle time is 0. */
  private volatile QuotaKey heldBy = QuotaKey.REQUEST_PERCENTAGE;

  private volatile boolean exempt;
  private ClientSoftware software = ClientSoftware.UNKNOWN;

  /**
   * Creates the context of a request that was read from a connection.
   *
   * @param frame the request bytes; this context takes ownership of them
   * @param budget the budget that the frame counts against until it is released, or null
   */
  public RequestContext(
      RequestHeader header,
      Authentication authentication,
      Reception reception,
      EventLoop eventLoop,
      CloseHooks closeHooks,
      ReadBurst burst,
      ByteBuf frame,
      @Nullable RequestBudget budget) {
    this.header = header;
    this.connection = authentication.identity();
    this.authentication = authentication;
    this.authorizer = reception.authorizer();
    this.quotas = reception.quotas();
    this.eventLoop = eventLoop;
    this.closeHooks = closeHooks;
    this.burst = burst;
    this.frame = frame;
    this.frameBytes = frame.readableBytes();
    this.budget = budget;
  }

  /** Creates a context for a request that did not arrive in a frame. */
  public static RequestContext withoutFrame(
      RequestHeader header, ConnectionIdentity connection, EventLoop eventLoop) {
    return new RequestContext(
        header,
        new Authentication(connection, null, Clock.SYSTEM),
        Reception.unlimited(),
        eventLoop,
        new CloseHooks(),
        new ReadBurst(),
        Unpooled.EMPTY_BUFFER,
        null);
  }

  /**
   * Decodes the frame within the {@link RequestLimits}. Called once, on the event loop.
   *
   * @throws RequestRejectedException if the request exceeds a limit
   */
  <Q extends Record> Q decode(Codec<Q> codec) throws RequestRejectedException {
    RequestLimits limits = RequestLimits.get();
    WireReader reader = new WireReader(frame, limits.forApi(api()));
    Q request;
    try {
      request = codec.read(reader);
    } catch (LimitExceededException e) {
      throw new RequestRejectedException(RequestLimits.describe(e), false);
    }
    long fieldBytes = reader.copiedBytes() + RepeatedGroupIds.bytes(request, reader.entries());
    if (fieldBytes > limits.forApi(api()).maxCopiedBytes()) {
      throw new RequestRejectedException(limits.groupIdTooOften(), false);
    }
    decodedBytes = (long) reader.entries() * RequestLimits.BYTES_PER_ENTRY + fieldBytes;
    if (decodedBytes > LargeMessages.THRESHOLD_BYTES && isHeldUntilAnswered(api())) {
      LargeMessages.OF_PROCESS.holdRequest(decodedBytes, limits);
      heldAsLarge = true;
    }
    return request;
  }

  /**
   * Returns whether the decoded request counts as held until its response. A delayed fetch keeps
   * only its distinct, existing partitions.
   */
  private static boolean isHeldUntilAnswered(ApiKey api) {
    return api != ApiKey.FETCH && !RequestLimits.isControlPlane(api);
  }

  /**
   * Notes that the response repeats results for duplicate request entries. Its size is then limited
   * in proportion to the request, because encoding it occupies a coordinator or log thread.
   */
  public void onRepeatedResults() {
    repeatsResults = true;
  }

  /** Returns the response size limit that {@link #onRepeatedResults} imposes. */
  int maxBytesWithRepeats() {
    return repeatsResults
        ? (int) Math.min(LargeMessages.THRESHOLD_BYTES + decodedBytes, Integer.MAX_VALUE)
        : Integer.MAX_VALUE;
  }

  /** Returns the memory that the decoded request counts for in its connection's backlog. */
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

  public ConnectionIdentity connection() {
    return connection;
  }

  public Principal principal() {
    return connection.principal();
  }

  /** Returns whether the caller may perform the operation on the resource. A denial is logged. */
  public boolean may(Operation operation, ResourceType type, String name) {
    return authorizer.allows(connection, api(), operation, type, name);
  }

  /** Returns whether the caller may perform the operation on the topic. */
  public boolean mayWithTopic(Operation operation, String topic) {
    return authorizer.allows(connection, api(), operation, ResourceType.TOPIC, topic);
  }

  /** Returns whether the caller may perform the operation on the group. */
  public boolean mayWithGroup(Operation operation, String group) {
    return authorizer.allows(connection, api(), operation, ResourceType.GROUP, group);
  }

  /** Returns whether the caller may perform the operation on the transactional ID. */
  public boolean mayWithTransaction(Operation operation, String transactionalId) {
    return authorizer.allows(
        connection, api(), operation, ResourceType.TRANSACTIONAL_ID, transactionalId);
  }

  /** Returns whether the caller may perform the operation on the cluster. */
  public boolean mayInCluster(Operation operation) {
    return authorizer.allows(
        connection, api(), operation, ResourceType.CLUSTER, ResourceType.CLUSTER_NAME);
  }

  /**
   * Returns whether the caller has DESCRIBE on a resource, without logging a denial. Used to filter
   * listings.
   */
  public boolean sees(ResourceType type, String name) {
    return authorizer.grants(connection, Operation.DESCRIBE, type, name);
  }

  /**
   * Checks a permission without logging a denial. For checks whose failure does not reject the
   * request: filters, optional response fields, and the first of two alternative permissions.
   */
  public boolean mayQuietly(Operation operation, ResourceType type, String name) {
    return authorizer.grants(connection, operation, type, name);
  }

  /** Checks a cluster permission without logging a denial; see {@link #mayQuietly}. */
  public boolean mayQuietlyInCluster(Operation operation) {
    return mayQuietly(operation, ResourceType.CLUSTER, ResourceType.CLUSTER_NAME);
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
  public int charge(QuotaKey key, double amount) {
    int waitMs = quotas.use(key, principal().name(), clientId(), amount);
    if (waitMs > throttleMs) {
      // Write only if higher: another thread may record usage for a different quota.
      heldBy = key;
      throttleMs = waitMs;
    }
    return waitMs;
  }

  /** Returns the client software, if known. Must be called on the event loop. */
  public ClientSoftware software() {
    return software;
  }

  void runsOn(ClientSoftware known) {
    software = known;
  }

  public ClientQuotas quotas() {
    return quotas;
  }

  /** Exempts this request from throttling because it comes from another broker. */
  public void exempt() {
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
  QuotaKey heldBy() {
    return heldBy;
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
  public Authentication authentication() {
    return authentication;
  }

  /** Returns the connection's close hooks. Use them only on the event loop. */
  public CloseHooks closeHooks() {
    return closeHooks;
  }

  /**
   * Returns the batcher for lane tasks of the current socket read. Use it only on the event loop.
   */
  public ReadBurst burst() {
    return burst;
  }

  /**
   * Releases the request's frame before the response, for a delayed request that no longer needs
   * its bytes. Thread-safe and idempotent.
   */
  public void releaseFrame() {
    if (frameReleased.compareAndSet(false, true)) {
      frame.release();
      if (budget != null) {
        budget.release(frameBytes);
      }
      if (heldAsLarge) {
        LargeMessages.OF_PROCESS.releaseRequest(decodedBytes);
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
