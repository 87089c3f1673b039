package io.castellan.server.zk;

import io.castellan.server.net.InputEvent;
import io.castellan.server.net.Reply;
import io.castellan.server.net.ReplyQueue;
import io.castellan.server.net.RequestGate;
import io.castellan.server.tls.Handshake;
import io.castellan.server.zk.request.Client;
import io.castellan.server.zk.request.ClientPort;
import io.castellan.server.zk.request.ClientRequest;
import io.castellan.server.zk.request.Outgoing;
import io.castellan.server.zk.request.Refusal;
import io.castellan.server.zk.request.RequestHandler;
import io.castellan.server.zk.request.SaslStep;
import io.castellan.server.zk.txn.WriteRequest.NoBody;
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
 * except for the {@link ClientPort} methods, which the ensemble lane calls.
 *
 * <p>A connection is NEW until its first frame arrives, then OPEN, and finally CLOSED. All requests
 * from one socket read are passed to the ensemble lane as a single task.
 */
final class ZkConnection extends ChannelInboundHandlerAdapter implements ClientPort, Handshake {
  private static final Logger log = LoggerFactory.getLogger(ZkConnection.class);

  /**
   * Number of outstanding requests at which a connection stops reading. It is high enough for one
   * pipelining client to fill a group commit. Queued responses share the data tree's byte arrays
   * and are encoded only while the client is reading.
   */
  private static final int MAX_OUTSTANDING = 2048;

  private static final int FRAME_LENGTH_BYTES = 4;

  private enum State {
    NEW,
    OPEN,
    OVER
  }

  private final ServerRooms rooms;
  private final Channel channel;
  private final String ip;
  private final String peer;
  private final ReplyQueue replies;
  private final Client client;
  private final ClientSasl.Exchange sasl;
  private State state = State.NEW;
  private boolean counted;
  private boolean secured;
  private @Nullable Future<?> sessionlessTimer;
  private List<ClientRequest> burst = new ArrayList<>(4);
  private long burstNanos;
  private long burstBytes;

  ZkConnection(Channel channel, RequestGate gate, ServerRooms rooms) {
    this.rooms = rooms;
    this.channel = channel;
    SocketAddress remote = channel.remoteAddress();
    if (remote instanceof InetSocketAddress inet && inet.getAddress() != null) {
      ip = withoutZone(inet.getAddress().getHostAddress());
      peer = "/" + ip + ":" + inet.getPort();
    } else {
      // Netty's local transport, which is reachable only from this process.
      ip = "127.0.0.1";
      peer = remote instanceof LocalAddress ? "/127.0.0.1:0" : String.valueOf(remote);
    }
    replies =
        new ReplyQueue(
            gate,
            MAX_OUTSTANDING,
            Long.MAX_VALUE,
            ZkConnection::memoryBytes,
            ReferenceCountUtil::release,
            rooms.pushes(channel.eventLoop()));
    client = new Client(this, peer, ip, rooms.clients());
    sasl = rooms.sasl().begin();
  }

  private static int memoryBytes(Object message) {
    return message instanceof Outgoing frame
        ? frame.retainedBytes()
        : ((ByteBuf) message).readableBytes();
  }

  private static String withoutZone(String address) {
    int zone = address.indexOf('%');
    return zone < 0 ? address : address.substring(0, zone);
  }

  @Override
  public void channelActive(ChannelHandlerContext context) {
    String refusal = rooms.limits().enter(ip);
    if (refusal != null) {
      log.warn("Rejected client connection: {} client={}", refusal, peer);
      rooms.metrics().onRejected();
      state = State.OVER;
      channel.close();
      return;
    }
    counted = true;
    sessionlessTimer =
        channel
            .eventLoop()
            .schedule(this::onSessionless, rooms.sessionlessTimeoutMs(), TimeUnit.MILLISECONDS);
    rooms.lane().executeHere(client::onConnected);
  }

  @Override
  public boolean onBegin() {
    int underWay = rooms.metrics().onHandshake();
    if (rooms.maxHandshakes() > 0 && underWay > rooms.maxHandshakes()) {
      log.warn(
          "Rejected client connection: {} TLS handshakes are already in progress client={}",
          underWay - 1,
          peer);
      rooms.metrics().onHandshakeRefused();
      state = State.OVER;
      return false;
    }
    return true;
  }

  @Override
  public void onSecured(@Nullable X509Certificate certificate) {
    rooms.metrics().onHandshakeOver(true);
    secured = true;
    X500Principal subject = certificate == null ? null : certificate.getSubjectX500Principal();
    rooms.lane().executeHere(() -> client.onSecured(subject));
  }

  @Override
  public void onFailed() {
    rooms.metrics().onHandshakeOver(false);
    state = State.OVER;
  }

  private void onSessionless() {
    if (state == State.NEW) {
      rooms.metrics().onSessionless();
      log.info(
          "Closing connection that sent no connect request within {} ms client={}",
          rooms.sessionlessTimeoutMs(),
          peer);
      state = State.OVER;
      channel.close();
    }
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object message) {
    if (message instanceof FourLetterWord word) {
      Reply reply = onWord(word.word().length());
      rooms.words().answer(word, channel, reply);
      return;
    }
    if (message instanceof SetTraceMask set) {
      Reply reply = onWord(FourLetterWord.STMK.word().length() + Long.BYTES);
      rooms.words().setTraceMask(set.mask(), channel, reply);
      return;
    }
    ByteBuf frame = (ByteBuf) message;
    try {
      switch (state) {
        case NEW -> onFirstFrame(frame);
        case OPEN -> onRequest(frame);
        case OVER -> {}
      }
    } catch (JuteException e) {
      state = State.OVER;
      log.warn("Closing connection after a malformed request: {} client={}", e.getMessage(), peer);
      channel.close();
    } finally {
      ReferenceCountUtil.release(frame);
    }
  }

  /**
   * Counts the connection if it is plaintext. Called on the first message, when the protocol is
   * known.
   */
  private void countIfPlain() {
    if (rooms.offersTls()
        && !secured
        && channel.remoteAddress() instanceof InetSocketAddress remote) {
      InetAddress from = remote.getAddress();
      rooms.metrics().onPlain(from != null && from.isLoopbackAddress());
    }
  }

  private void onFirstFrame(ByteBuf frame) {
    countIfPlain();
    int frameBytes = frame.readableBytes();
    Connect.Request request = Connect.Request.read(new JuteReader(frame, rooms.maxLengthBytes()));
    state = State.OPEN;
    rooms.metrics().onReceived(frameBytes + FRAME_LENGTH_BYTES);
    Reply reply = replies.next();
    rooms.lane().executeHere(() -> client.connect(request, reply));
  }

  private void onRequest(ByteBuf frame) {
    int bytes = frame.readableBytes();
    JuteReader reader = new JuteReader(frame, rooms.maxLengthBytes());
    int xid = reader.readInt("xid");
    int type = reader.readInt("type");
    OpCode op = OpCode.fromCode(type);
    if (op == OpCode.SASL) {
      onSasl(xid, Sasl.Request.read(reader));
      return;
    }
    if (!rooms.flow().tryAdmit(bytes)) {
      log.warn(
          "Closing connection because in-flight large requests would exceed"
              + " zookeeper.largeRequestMaxBytes bytes={} client={}",
          bytes,
          peer);
      rooms.metrics().onLargeRejected();
      submitBurst();
      state = State.OVER;
      channel.close();
      return;
    }
    RequestHandler<?> handler = rooms.requests().find(op);
    Reply reply = replies.next();
    if (burst.isEmpty()) {
      burstNanos = rooms.clock().nanoTime();
    }
    burstBytes += bytes;
    if (op == null || handler == null) {
      log.warn(
          "Closing connection after a request with an unknown opcode type={} client={}",
          type,
          peer);
      refuse(xid, OpCode.ERROR, Refusal.UNKNOWN, reply, bytes);
      submitBurst();
      state = State.OVER;
      return;
    }
    Object body;
    try {
      body = handler.decode(reader);
    } catch (JuteException e) {
      log.warn("Failed to decode ZooKeeper request: {} op={} client={}", e.getMessage(), op, peer);
      refuse(xid, op, Refusal.UNREADABLE, reply, bytes);
      return;
    }
    burst.add(new ClientRequest(xid, op, handler, body, reply, bytes, burstNanos));
  }

  private void refuse(int xid, OpCode op, Refusal refusal, Reply reply, int bytes) {
    burst.add(new ClientRequest(xid, op, refusal, NoBody.INSTANCE, reply, bytes, burstNanos));
  }

  /**
   * Evaluates a SASL token on the event loop to keep the CPU cost off the ensemble lane. Requests
   * read before the token are submitted first.
   */
  private void onSasl(int xid, Sasl.Request request) {
    Reply reply = replies.next();
    SaslStep step = sasl.answer(request.token(), peer);
    submitBurst();
    if (step.isOver()) {
      state = State.OVER;
    }
    rooms.lane().executeHere(() -> client.onSasl(xid, step, reply));
  }

  @Override
  public void channelReadComplete(ChannelHandlerContext context) {
    submitBurst();
    replies.onReadComplete();
  }

  private void submitBurst() {
    if (burst.isEmpty()) {
      return;
    }
    List<ClientRequest> requests = burst;
    burst = new ArrayList<>(Math.min(requests.size(), MAX_OUTSTANDING));
    rooms.metrics().onReceived(burstBytes + (long) FRAME_LENGTH_BYTES * requests.size());
    rooms.flow().onAdmitted(replies, channel.eventLoop(), requests.size(), burstBytes);
    burstBytes = 0;
    rooms.lane().executeHere(new Burst(client, requests), channel.eventLoop());
  }

  /** The requests from one socket read, processed as a single task on the ensemble lane. */
  private record Burst(Client client, List<ClientRequest> requests) implements Runnable {
    @Override
    public void run() {
      for (int i = 0; i < requests.size(); i++) {
        client.process(requests.get(i));
      }
    }
  }

  private Reply onWord(int bytes) {
    countIfPlain();
    rooms.metrics().onReceived(bytes);
    state = State.OVER;
    Reply reply = replies.next();
    rooms.lane().executeHere(() -> client.onFourLetterWord());
    return reply;
  }

  @Override
  public void channelWritabilityChanged(ChannelHandlerContext context) {
    replies.onWritabilityChanged();
  }

  @Override
  public void userEventTriggered(ChannelHandlerContext context, Object event) {
    if (event == InputEvent.DRAINED) {
      replies.onInputDrained();
    }
  }

  @Override
  public void channelInactive(ChannelHandlerContext context) {
    boolean lost = state != State.OVER;
    state = State.OVER;
    replies.onInactive();
    sasl.close();
    if (sessionlessTimer != null) {
      sessionlessTimer.cancel(false);
    }
    if (counted) {
      rooms.limits().leave(ip);
      rooms.lane().executeHere(lost ? client::onLost : client::onGone);
    }
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
    if (cause instanceof DecoderException) {
      log.warn(
          "Closing ZooKeeper client connection after an invalid frame: {}", cause.getMessage());
    } else if (cause instanceof IOException) {
      log.debug("Lost ZooKeeper client connection: {} client={}", cause.getMessage(), peer);
    } else {
      log.error(
          "Closing ZooKeeper client connection after an unexpected exception client={}",
          peer,
          cause);
    }
    state = State.OVER;
    context.close();
  }

  @Override
  public void push(Outgoing event) {
    replies.push(event);
  }

  /**
   * Closes the connection after the responses and watch events that the lane has already queued.
   * The close is always a separate task, because the lane may be running on the event loop's
   * thread.
   */
  @Override
  public void close() {
    try {
      channel.eventLoop().execute(channel::close);
    } catch (RejectedExecutionException eventLoopEnded) {
      log.debug("Connection was already closed by the shutdown of its event loop client={}", peer);
    }
  }
}
