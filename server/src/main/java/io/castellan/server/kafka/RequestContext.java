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
 * Who asks, how, and through which door; and the lifetime of the bytes that the request was decoded
 * from. Immutable but for the frame, which is released once.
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

  /** An estimate of the heap that the decoded request takes. Set before a handler sees it. */
  private long decodedBytes;

  private boolean heldAsLarge;
  private volatile boolean repeatsResults;

  /** The limit that makes the client wait; of no meaning while none does. */
  private volatile QuotaKey heldBy = QuotaKey.REQUEST_PERCENTAGE;

  private volatile boolean exempt;
  private ClientSoftware software = ClientSoftware.UNKNOWN;

  /**
   * @param header as it was read
   * @param authentication the connection's
   * @param reception decides what the client may do, and how much
   * @param eventLoop the connection's
   * @param closeHooks the connection's
   * @param burst the connection's
   * @param frame the bytes of the request, whose release becomes this context's
   * @param budget where the frame is counted while it is held; null when it is not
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

  /** A context without a frame, for requests that did not come in one. */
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
   * Decodes the frame within the {@link RequestLimits}. On the event loop, once.
   *
   * @throws RequestRejectedException if the request exceeds one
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

  /** A fetch that waits keeps only its distinct, existing partitions. */
  private static boolean isHeldUntilAnswered(ApiKey api) {
    return api != ApiKey.FETCH && !RequestLimits.isControlPlane(api);
  }

  /**
   * The response repeats results for entries that the request repeats. Its size is then limited in
   * proportion to the request, since encoding it occupies the thread of a coordinator or a log.
   */
  public void onRepeatedResults() {
    repeatsResults = true;
  }

  /** See {@link #onRepeatedResults}. */
  int maxBytesWithRepeats() {
    return repeatsResults
        ? (int) Math.min(LargeMessages.THRESHOLD_BYTES + decodedBytes, Integer.MAX_VALUE)
        : Integer.MAX_VALUE;
  }

  /** The memory that the request stands for in its connection's backlog, once it is decoded. */
  int weightBytes() {
    return (int) Math.min(Math.max(frameBytes, decodedBytes), Integer.MAX_VALUE);
  }

  /** The API that is called. */
  public ApiKey api() {
    return header.apiKey();
  }

  /** The version of the request, which is also the answer's. */
  public short version() {
    return header.apiVersion();
  }

  /** The header as it was read. */
  public RequestHeader header() {
    return header;
  }

  /** The client's name for itself; empty when it gave none. */
  public String clientId() {
    String clientId = header.clientId();
    return clientId == null ? "" : clientId;
  }

  /** The connection that it came through. */
  public ConnectionIdentity connection() {
    return connection;
  }

  /** Who asks. */
  public Principal principal() {
    return connection.principal();
  }

  /** Whether who asks may do something to a resource. */
  public boolean may(Operation operation, ResourceType type, String name) {
    return authorizer.allows(connection, api(), operation, type, name);
  }

  /** Whether who asks may do something with a topic. */
  public boolean mayWithTopic(Operation operation, String topic) {
    return authorizer.allows(connection, api(), operation, ResourceType.TOPIC, topic);
  }

  /** Whether who asks may do something with a consumer group. */
  public boolean mayWithGroup(Operation operation, String group) {
    return authorizer.allows(connection, api(), operation, ResourceType.GROUP, group);
  }

  /** Whether who asks may do something with a producer's transactional id. */
  public boolean mayWithTransaction(Operation operation, String transactionalId) {
    return authorizer.allows(
        connection, api(), operation, ResourceType.TRANSACTIONAL_ID, transactionalId);
  }

  /** Whether who asks may do something that concerns the whole cluster. */
  public boolean mayInCluster(Operation operation) {
    return authorizer.allows(
        connection, api(), operation, ResourceType.CLUSTER, ResourceType.CLUSTER_NAME);
  }

  /** Whether who asks may see a resource that he has not asked for by its name. */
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

  /** Decides what who asks may do. */
  public Authorizer authorizer() {
    return authorizer;
  }

  /**
   * The client has used some of what it may use; if it was too much, it waits after the answer. Any
   * thread.
   *
   * @return how long, in milliseconds
   */
  public int charge(QuotaKey key, double amount) {
    int waitMs = quotas.use(key, principal().name(), clientId(), amount);
    if (waitMs > throttleMs) { // not written in vain: another thread may charge for something else
      heldBy = key;
      throttleMs = waitMs;
    }
    return waitMs;
  }

  /** What the client runs on, as far as that is known. On the event loop. */
  public ClientSoftware software() {
    return software;
  }

  void runsOn(ClientSoftware known) {
    software = known;
  }

  /** The limits that the client is held to. */
  public ClientQuotas quotas() {
    return quotas;
  }

  /** It is another broker that asks, which no limit may hold back. */
  public void exempt() {
    exempt = true;
  }

  boolean isExempt() {
    return exempt;
  }

  /** How long the client waits after the answer, in milliseconds. */
  int throttleMs() {
    return exempt ? 0 : throttleMs;
  }

  /** The limit that it waits for. */
  QuotaKey heldBy() {
    return heldBy;
  }

  /** The bytes of the request. */
  public int requestBytes() {
    return frameBytes;
  }

  /** The peer's address. */
  public InetSocketAddress remoteAddress() {
    return connection.remoteAddress();
  }

  /** The name of the listener that the request came through. */
  public String listenerName() {
    return connection.listenerName();
  }

  /** The event loop that calls handlers for this connection. */
  public EventLoop eventLoop() {
    return eventLoop;
  }

  /** How far the connection's client has proved who it is by now. On the event loop. */
  public Authentication authentication() {
    return authentication;
  }

  /** What is run when the connection closes. On the event loop. */
  public CloseHooks closeHooks() {
    return closeHooks;
  }

  /** The requests that were read together with this one. On the event loop. */
  public ReadBurst burst() {
    return burst;
  }

  /**
   * Release the request's frame before the answer: for a request that waits and needs its bytes no
   * more. From any thread; a second call does nothing.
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

  /** One line for logs: {@code Fetch v12 client=app-1 peer=10.1.2.3:51234 listener=PLAINTEXT}. */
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
