package io.castellan.server.amqp.frontend;

import io.castellan.amqp.protocol.AmqpException;
import io.castellan.amqp.protocol.ReplyCode;
import io.castellan.server.heap.StateBudget;
import io.castellan.server.heap.StateKind;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Counts the memory of a connection's messages, and decides when its socket is read. */
public final class InputFlow {
  private static final Logger log = LoggerFactory.getLogger(InputFlow.class);

  /** Reading stops at this many bytes that are received but not stored, or replies not sent. */
  private static final int MAX_IN_FLIGHT_BYTES = 1 << 20;

  private static final int MAX_REPLY_BYTES = 4 << 20;
  private static final long WAKE_POLL_MS = 100;

  private final ClientSocket client;
  private final PublishMemory intake;

  /** The heap of its messages: partly received, not stored yet, in transactions, or unacked. */
  private final StateBudget.Account messages;

  /**
   * The input that an alarm holds back. A connection is blocked only once it publishes, so one that
   * only consumes can go on draining queues. From then on all input waits here, to keep its order.
   */
  private final Deque<Object> held = new ArrayDeque<>(0);

  private boolean blocked;

  /**
   * Whether all input is held because the node has been paused. The socket is still read, so that
   * the input of a client that has given up is followed by its end, and discarded.
   */
  private boolean waking;

  private boolean full;
  private long inFlightBytes;
  private long storingBytes;
  private long keptBytes;
  private long blockedBytes;

  /** The bytes of a WebSocket frame that has partly arrived, and its whole size. */
  private long frameBytes;

  private long frameSize;

  /** The bytes of whole WebSocket frames that wait for room, and what passes them on. */
  private long waitingBytes;

  private @Nullable Runnable onRoom;

  InputFlow(ClientSocket client) {
    this.client = client;
    intake =
        new PublishMemory(
            client.broker.memory().arrivals, client.worker.loop(), this::updateReading);
    messages = client.broker.budget().open(StateKind.MESSAGES);
  }

  /** Notes that the next input is a publish. */
  public void onPublish(int bodyBytes) {
    intake.onBody(bodyBytes);
    blockOnAlarm();
  }

  /** Passes decoded input to the protocol, once no alarm or pause holds it back. */
  public void receive(Object input) {
    if (!waking && mayBeOld()) {
      waking = true;
      awaitWaking();
    }
    if (blocked || waking) {
      held.add(input);
      countInFlight(client.protocol().sizeOf(input));
    } else {
      client.protocol().handle(input);
    }
  }

  /** An isolated node has closed its connections, and must be able to refuse new ones. */
  private boolean mayBeOld() {
    return client.broker.lease().hasSlept() && !client.registry.isIsolated();
  }

  private void awaitWaking() {
    if (!mayBeOld()) {
      // In a task, behind those that close the connections which the node has lost.
      client
          .worker
          .loop()
          .execute(() -> {
            waking = false;
            release();
          });
    } else if (client.socket.isOpen()) {
      client.worker.loop().schedule(this::awaitWaking, WAKE_POLL_MS, TimeUnit.MILLISECONDS);
    }
  }

  /** Counts a frame of a layer below the protocol, which passes on only whole ones. */
  public void setPartialFrame(long bytes, long size) {
    frameBytes = bytes;
    frameSize = size;
  }

  /**
   * Counts the whole frames that such a layer holds back. While there are any, the socket is not
   * read, and the action runs once there {@linkplain #hasRoom is room}.
   */
  public void setWaitingFrames(long bytes, Runnable action) {
    waitingBytes = bytes;
    onRoom = bytes > 0 ? action : null;
    onRead(0);
  }

  private long partialBytes() {
    return frameBytes + waitingBytes + client.protocol().partialBytes();
  }

  private void blockOnAlarm() {
    String reason = client.broker.blockedReason();
    if (reason != null && !blocked && client.isOpen()) {
      blocked = true;
      client.protocol().onBlocked(reason);
    }
  }

  void onRead(int bytes) {
    intake.trim(inFlightBytes);
    long announcedBytes = Math.max(frameSize + waitingBytes, client.protocol().announcedBytes());
    intake.onRead(bytes, client.isOpen() ? announcedBytes : 0);
    updateReading();
  }

  void onReadComplete() {
    long partialBytes = partialBytes();
    long growth = inFlightBytes + keptBytes + partialBytes - messages.bytes();
    // Blocking would not help: a message that is never finished is never freed.
    if (partialBytes > MAX_IN_FLIGHT_BYTES && !messages.admitsGrowth(growth)) {
      client
          .protocol()
          .fail(
              new AmqpException(
                  ReplyCode.RESOURCE_ERROR, "the node's heap has no room for this message"));
      client.output.close();
    }
    messages.add(growth);
  }

  /** Counts bytes that have been received and are not handled or stored yet. */
  public void countInFlight(int bytes) {
    inFlightBytes += bytes;
    updateReading();
  }

  /** Counts the publishes among those bytes. */
  public void countStoring(int bytes) {
    storingBytes += bytes;
    if (full && storingBytes < MAX_IN_FLIGHT_BYTES / 2) {
      client.worker.loop().execute(client.protocol()::onRoom);
    }
    full = storingBytes >= (full ? MAX_IN_FLIGHT_BYTES / 2 : MAX_IN_FLIGHT_BYTES);
    countInFlight(bytes);
    if (bytes < 0 && intake.isStoring()) {
      account();
    }
  }

  /**
   * Reports this connection's heap to the budget, and returns the leases of stored bodies. The
   * budget comes first: a returned lease lets another connection read a body, which the budget
   * might refuse if it still counted this one.
   */
  private void account() {
    messages.set(inFlightBytes + keptBytes + partialBytes());
    intake.trim(inFlightBytes);
  }

  /** Returns whether the commands that have been read must wait. One read can have thousands. */
  public boolean isFull() {
    return full;
  }

  /** Returns whether an alarm holds the connection's input back. */
  public boolean isBlocked() {
    return blocked;
  }

  /** Counts bytes that only the client can free. Throws 406 if they grow and there is no room. */
  public void keep(int bytes, boolean mayRefuse) {
    if (mayRefuse && !messages.admitsGrowth(inFlightBytes + keptBytes + bytes - messages.bytes())) {
      throw new AmqpException(
          ReplyCode.PRECONDITION_FAILED, "the node's heap has no room for a larger transaction");
    }
    keptBytes += bytes;
  }

  /**
   * Applies back pressure by not reading the socket. After too many bytes in flight, reading
   * resumes only at half the limit, so that it is not toggled for every message. A closing
   * connection is always read, because it waits for the client's reply or for the end of the
   * stream.
   */
  void updateReading() {
    boolean room = hasRoom();
    if (room && onRoom != null) {
      client.worker.loop().execute(onRoom);
      onRoom = null;
    }
    boolean wanted =
        client.isOpen()
            ? room && !intake.isWaiting() && waitingBytes == 0
            : !waking || inFlightBytes < MAX_IN_FLIGHT_BYTES;
    if (wanted != client.socket.config().isAutoRead()) {
      client.socket.config().setAutoRead(wanted);
    }
  }

  /** Returns whether the protocol may get further bytes. */
  public boolean hasRoom() {
    boolean reading = client.socket.config().isAutoRead();
    return !client.isOpen()
        || (!blocked
            && inFlightBytes < (reading ? MAX_IN_FLIGHT_BYTES : MAX_IN_FLIGHT_BYTES / 2)
            && client.output.replyBytes() < MAX_REPLY_BYTES);
  }

  void onAlarm() {
    if (blocked && client.broker.blockedReason() == null) {
      blocked = false;
      client.protocol().onBlocked(null);
      release();
    }
  }

  private void release() {
    while (!blocked && !waking && !held.isEmpty()) {
      Object input = held.remove();
      inFlightBytes -= client.protocol().sizeOf(input);
      client.protocol().handle(input);
    }
    updateReading();
  }

  private void countBlocked() {
    long bytes = blocked ? messages.bytes() : 0;
    client.broker.alarms().countBlocked(bytes - blockedBytes);
    blockedBytes = bytes;
  }

  /** Returns whether it has memory that needs watching. */
  boolean tick(long nowMs) {
    account();
    intake.tick(nowMs);
    if (intake.isWaiting()) {
      blockOnAlarm();
    }
    countBlocked();
    updateReading();
    return blocked || partialBytes() > 0;
  }

  /** Returns RabbitMQ's name of the connection's state. */
  String state() {
    if (blocked || client.broker.blockedReason() != null) {
      return blocked ? "blocked" : "blocking";
    }
    return client.socket.config().isAutoRead() ? "running" : "flow";
  }

  /** Drops what an alarm or a pause has held back. */
  void end() {
    if (waking && !held.isEmpty()) {
      log.info(
          "Discarding what a client sent while this node was paused, because its connection has ended name={} frames={}",
          client.name(),
          held.size());
    }
    held.forEach(input -> inFlightBytes -= client.protocol().sizeOf(input));
    held.clear();
    blocked = false;
    countBlocked();
    intake.giveWay();
    updateReading();
  }

  void close() {
    messages.close();
    intake.close();
  }
}
