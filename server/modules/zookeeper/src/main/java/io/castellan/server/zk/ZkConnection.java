package io.castellan.server.zk;

import io.castellan.server.net.ConnectionHalfCloseEvent;
import io.castellan.server.net.InboundBackpressureHandler;
import io.castellan.server.net.ResponseQueue;
import io.castellan.server.net.ResponseSlot;
import io.castellan.server.tls.TlsHandshakeListener;
import io.castellan.server.zk.request.SaslStepResult;
import io.castellan.server.zk.request.ZkClientRequest;
import io.castellan.server.zk.request.ZkOutgoingFrame;
import io.castellan.server.zk.request.ZkRejectedRequestHandler;
import io.castellan.server.zk.request.ZkRequestHandler;
import io.castellan.server.zk.request.ZkServerCnxn;
import io.castellan.server.zk.request.ZkServerConnectionHandle;
import io.castellan.server.zk.txn.ZkWriteRequest.NoBody;
import io.castellan.zk.protocol.OpCode;
import io.castellan.zk.protocol.jute.JuteException;
import io.castellan.zk.protocol.jute.JuteReader;
import io.castellan.zk.protocol.message.Connect;
import io.castellan.zk.protocol.message.Sasl;
import io.castellan.zk.protocol.net.FourLetterWord;
import io.castellan.zk.protocol.net.SetTraceMask;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.local.LocalAddress;
import io.netty.handler.codec.DecoderException;
import io.netty.util.ReferenceCountUtil;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import javax.security.auth.x500.X500Principal;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A ZooKeeper client connection, which decodes frames into requests. Owned by its event loop,
 * except for the {@link ZkServerConnectionHandle} methods, which the ensemble lane calls.
 *
 * <p>A connection is NEW until its first frame arrives, then OPEN, and finally CLOSED. All requests
 * from one socket read are passed to the ensemble lane as a single task.
 */
final class ZkConnection extends ChannelInboundHandlerAdapter
    implements ZkServerConnectionHandle, TlsHandshakeListener {
  private static final Logger log = LoggerFactory.getLogger(ZkConnection.class);

  /**
   * The number of outstanding requests at which the server stops reading from a connection. It is
   * high enough that one pipelining client can supply a full batch of writes for each fsync. The
   * queued responses use little memory: they share the data tree's byte arrays, and are not encoded
   * until the socket is writable.
   */
  private static final int MAX_OUTSTANDING = 2048;

  private static final int FRAME_LENGTH_BYTES = 4;

  private enum State {
    NEW,
    OPEN,
    CLOSED
  }

  private final ZkConnectionSharedState serverContext;
  private final Channel channel;
  private final String ip;
  private final String remoteAddress;
  private final ResponseQueue replies;
  private final ZkServerCnxn client;
  private final ZkSaslAuthenticator.Exchange sasl;
  private State state = State.NEW;
  private boolean counted;
  private boolean usesTls;
  private @Nullable Future<?> sessionlessTimer;
  private List<ZkClientRequest> batch = new ArrayList<>(4);
  private long batchStartNanos;
  private long batchBytes;
  private long batchHeapBytes;

  ZkConnection(
      Channel channel, InboundBackpressureHandler gate, ZkConnectionSharedState serverContext) {
    this.serverContext = serverContext;
    this.channel = channel;
    SocketAddress remote = channel.remoteAddress();
    if (remote instanceof InetSocketAddress inet && inet.getAddress() != null) {
      ip = withoutZone(inet.getAddress().getHostAddress());
      remoteAddress = "/" + ip + ":" + inet.getPort();
    } else {
      // The client is in this process and connected over Netty's local transport, so report it as a
      // loopback client.
      ip = "127.0.0.1";
      remoteAddress = remote instanceof LocalAddress ? "/127.0.0.1:0" : String.valueOf(remote);
    }
    replies =
        new ResponseQueue(
            gate,
            MAX_OUTSTANDING,
            Long.MAX_VALUE,
            ZkConnection::memoryBytes,
            ReferenceCountUtil::release,
            serverContext.watchEventExecutors(channel.eventLoop()));
    client = new ZkServerCnxn(this, remoteAddress, ip, serverContext.clients());
    sasl = serverContext.sasl().begin();
  }

  private static int memoryBytes(Object message) {
    return message instanceof ZkOutgoingFrame frame
        ? frame.retainedBytes()
        : ((ByteBuf) message).readableBytes();
  }

  private static String withoutZone(String address) {
    int zone = address.indexOf('%');
    return zone < 0 ? address : address.substring(0, zone);
  }

  @Override
  public void channelActive(ChannelHandlerContext context) {
    String rejection = serverContext.limits().tryAcquire(ip);
    if (rejection != null) {
      log.warn("Rejected a ZooKeeper client connection: {} client={}", rejection, remoteAddress);
      serverContext.metrics().onRejected();
      state = State.CLOSED;
      channel.close();
      return;
    }
    counted = true;
    sessionlessTimer =
        channel
            .eventLoop()
            .schedule(
                this::onSessionlessTimeout,
                serverContext.sessionlessTimeoutMs(),
                TimeUnit.MILLISECONDS);
    serverContext.lane().executeInline(client::onConnected);
  }

  @Override
  public boolean onBegin() {
    int handshakesInProgress = serverContext.metrics().onHandshakeStarted();
    if (serverContext.maxHandshakes() > 0 && handshakesInProgress > serverContext.maxHandshakes()) {
      log.warn(
          "Rejected a ZooKeeper client connection because {} TLS handshakes are already in progress"
              + " client={}",
          handshakesInProgress - 1,
          remoteAddress);
      serverContext.metrics().onHandshakeRejected();
      state = State.CLOSED;
      return false;
    }
    return true;
  }

  @Override
  public void onSuccess(@Nullable X509Certificate certificate) {
    serverContext.metrics().onHandshakeFinished(true);
    usesTls = true;
    X500Principal subject = certificate == null ? null : certificate.getSubjectX500Principal();
    serverContext.lane().executeInline(() -> client.onTlsEstablished(subject));
  }

  @Override
  public void onFailure() {
    serverContext.metrics().onHandshakeFinished(false);
    state = State.CLOSED;
  }

  private void onSessionlessTimeout() {
    if (state == State.NEW) {
      serverContext.metrics().onSessionlessExpired();
      log.info(
          "Closing connection that sent no connect request within {} ms client={}",
          serverContext.sessionlessTimeoutMs(),
          remoteAddress);
      state = State.CLOSED;
      channel.close();
    }
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object message) {
    if (message instanceof FourLetterWord word) {
      ResponseSlot reply = onFourLetterWord(word.word().length());
      serverContext.fourLetterWords().handle(word, channel, reply);
      return;
    }
    if (message instanceof SetTraceMask traceMaskRequest) {
      ResponseSlot reply = onFourLetterWord(FourLetterWord.STMK.word().length() + Long.BYTES);
      serverContext.fourLetterWords().setTraceMask(traceMaskRequest.mask(), channel, reply);
      return;
    }
    ByteBuf frame = (ByteBuf) message;
    try {
      switch (state) {
        case NEW -> onFirstFrame(frame);
        case OPEN -> onRequest(frame);
        case CLOSED -> {}
      }
    } catch (JuteException e) {
      state = State.CLOSED;
      log.warn(
          "Closing connection after a malformed request: {} client={}",
          e.getMessage(),
          remoteAddress);
      channel.close();
    } finally {
      ReferenceCountUtil.release(frame);
    }
  }

  /**
   * Records the connection in the plaintext connection metrics if the server offers TLS but the
   * client does not use it. Called on the first message, when the protocol is known.
   */
  private void countIfPlaintext() {
    if (serverContext.tlsEnabled()
        && !usesTls
        && channel.remoteAddress() instanceof InetSocketAddress remote) {
      InetAddress from = remote.getAddress();
      serverContext.metrics().onPlaintextConnection(from != null && from.isLoopbackAddress());
    }
  }

  private void onFirstFrame(ByteBuf frame) {
    countIfPlaintext();
    int frameBytes = frame.readableBytes();
    Connect.Request request =
        Connect.Request.read(new JuteReader(frame, serverContext.maxLengthBytes()));
    state = State.OPEN;
    serverContext.metrics().onReceived(frameBytes + FRAME_LENGTH_BYTES);
    ResponseSlot reply = replies.next();
    serverContext.lane().executeInline(() -> client.connect(request, reply));
  }

  private void onRequest(ByteBuf frame) {
    int bytes = frame.readableBytes();
    JuteReader reader = new JuteReader(frame, serverContext.maxLengthBytes());
    int xid = reader.readInt("xid");
    int type = reader.readInt("type");
    OpCode op = OpCode.fromCode(type);
    if (op == OpCode.SASL) {
      onSasl(xid, Sasl.Request.read(reader));
      return;
    }
    ZkOutstandingRequestLimiter limiter = serverContext.requestLimiter();
    if ((bytes >= ZkOutstandingRequestLimiter.LARGE_BYTES && limiter.isFull())
        || !limiter.tryAdmit(bytes)) {
      log.warn(
          "Closing connection because in-flight large requests would exceed"
              + " zookeeper.largeRequestMaxBytes or the free heap bytes={} client={}",
          bytes,
          remoteAddress);
      serverContext.metrics().onLargeRequestRejected();
      submitBatch();
      state = State.CLOSED;
      channel.close();
      return;
    }
    ZkRequestHandler<?> handler = serverContext.requests().find(op);
    ResponseSlot reply = replies.next();
    if (batch.isEmpty()) {
      batchStartNanos = serverContext.clock().nanoTime();
    }
    batchBytes += bytes;
    if (op == null || handler == null) {
      log.warn(
          "Closing connection after a request with an unknown opcode type={} client={}",
          type,
          remoteAddress);
      reject(xid, OpCode.ERROR, ZkRejectedRequestHandler.UNKNOWN_OPCODE, reply, bytes);
      submitBatch();
      state = State.CLOSED;
      return;
    }
    Object body;
    try {
      body = handler.decode(reader);
    } catch (JuteException e) {
      log.warn(
          "Failed to decode ZooKeeper request: {} op={} client={}",
          e.getMessage(),
          op,
          remoteAddress);
      reject(xid, op, ZkRejectedRequestHandler.UNDECODABLE, reply, bytes);
      return;
    }
    add(new ZkClientRequest(xid, op, handler, body, reply, bytes, batchStartNanos));
    if (batchHeapBytes >= ZkOutstandingRequestLimiter.LARGE_BYTES
        && limiter.exceedsLimit(batchHeapBytes)) {
      submitBatch(); // Pauses the connection before the rest of this read is decoded.
    }
  }

  private void add(ZkClientRequest request) {
    batch.add(request);
    batchHeapBytes += request.heapBytes();
  }

  private void reject(
      int xid, OpCode op, ZkRejectedRequestHandler rejection, ResponseSlot reply, int bytes) {
    add(new ZkClientRequest(xid, op, rejection, NoBody.INSTANCE, reply, bytes, batchStartNanos));
  }

  /**
   * Evaluates a SASL token on the event loop, so that the ensemble lane does not bear the CPU cost.
   * Any requests that arrived before the token are passed to the ensemble lane before the SASL
   * result.
   */
  private void onSasl(int xid, Sasl.Request request) {
    ResponseSlot reply = replies.next();
    SaslStepResult step = sasl.evaluateToken(request.token(), remoteAddress);
    submitBatch();
    if (step.isFailure()) {
      state = State.CLOSED;
    }
    serverContext.lane().executeInline(() -> client.onSasl(xid, step, reply));
  }

  @Override
  public void channelReadComplete(ChannelHandlerContext context) {
    submitBatch();
    replies.onReadComplete();
  }

  private void submitBatch() {
    if (batch.isEmpty()) {
      return;
    }
    List<ZkClientRequest> requests = batch;
    batch = new ArrayList<>(Math.min(requests.size(), MAX_OUTSTANDING));
    serverContext.metrics().onReceived(batchBytes + (long) FRAME_LENGTH_BYTES * requests.size());
    serverContext
        .requestLimiter()
        .onAdmitted(replies, channel.eventLoop(), requests.size(), batchHeapBytes);
    batchBytes = 0;
    batchHeapBytes = 0;
    serverContext.lane().executeInline(new RequestBatch(client, requests));
  }

  /** The requests from one socket read, processed as a single task on the ensemble lane. */
  private record RequestBatch(ZkServerCnxn client, List<ZkClientRequest> requests)
      implements Runnable {
    @Override
    public void run() {
      for (int i = 0; i < requests.size(); i++) {
        client.process(requests.get(i));
      }
    }
  }

  private ResponseSlot onFourLetterWord(int bytes) {
    countIfPlaintext();
    serverContext.metrics().onReceived(bytes);
    state = State.CLOSED;
    ResponseSlot reply = replies.next();
    serverContext.lane().executeInline(() -> client.onFourLetterWord());
    return reply;
  }

  @Override
  public void channelWritabilityChanged(ChannelHandlerContext context) {
    replies.onWritabilityChanged();
  }

  @Override
  public void userEventTriggered(ChannelHandlerContext context, Object event) {
    if (event == ConnectionHalfCloseEvent.DRAINED) {
      replies.onInputDrained();
    }
  }

  @Override
  public void channelInactive(ChannelHandlerContext context) {
    boolean lost = state != State.CLOSED;
    state = State.CLOSED;
    replies.onInactive();
    sasl.close();
    if (sessionlessTimer != null) {
      sessionlessTimer.cancel(false);
    }
    if (counted) {
      serverContext.limits().release(ip);
      serverContext.lane().executeInline(lost ? client::onLost : client::onDisconnected);
    }
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
    if (cause instanceof DecoderException) {
      log.warn(
          "Closing ZooKeeper client connection after an invalid frame: {}", cause.getMessage());
    } else if (cause instanceof IOException) {
      log.debug(
          "Lost ZooKeeper client connection: {} client={}", cause.getMessage(), remoteAddress);
    } else {
      log.error(
          "Closing ZooKeeper client connection after an unexpected exception client={}",
          remoteAddress,
          cause);
    }
    state = State.CLOSED;
    context.close();
  }

  @Override
  public void push(ZkOutgoingFrame event) {
    replies.push(event);
  }

  /**
   * Closes the connection after writing the responses and watch events that are already queued. The
   * close is submitted as a new event loop task even if this method is called on the event loop.
   * Closing directly could discard output that is still waiting in earlier tasks.
   */
  @Override
  public void close() {
    try {
      channel.eventLoop().execute(channel::close);
    } catch (RejectedExecutionException eventLoopShutDown) {
      log.debug(
          "Connection was already closed by the shutdown of its event loop client={}",
          remoteAddress);
    }
  }
}
