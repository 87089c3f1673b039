package io.castellan.compat.raw;

import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import org.jspecify.annotations.Nullable;

/**
 * A ZooKeeper session over a plain socket that sends exactly the bytes that a test specifies. Not
 * thread-safe.
 */
public final class RawZkSession implements AutoCloseable {
  private static final int READ_TIMEOUT_MS = 20_000;
  private static final int SESSION_TIMEOUT_MS = 30_000;
  private static final int PASSWORD_BYTES = 16;
  private static final int PING_XID = -2;
  private static final int PING_TYPE = 11;
  private static final int MAX_INLINE_SEND_BYTES = 4096;

  private final Socket socket;
  private final DataInputStream in;
  private final long id;
  private final byte[] password;
  private int lastXid;

  /**
   * The server's responses to a sequence of requests.
   *
   * @param responses all frames received, including watch events, in order
   * @param closed whether the server closed the connection
   */
  public record ExchangeResult(List<RawZkResponse> responses, boolean closed) {
    /** Returns the responses as lines of text, for comparison. */
    public List<String> lines() {
      List<String> lines =
          new ArrayList<>(responses.stream().map(RawZkResponse::toString).toList());
      if (closed) {
        lines.add("closed");
      }
      return lines;
    }
  }

  private RawZkSession(Socket socket, DataInputStream in, long id, byte[] password) {
    this.socket = socket;
    this.in = in;
    this.id = id;
    this.password = password;
  }

  /** Connects and creates a new session. */
  public static RawZkSession open(int port) {
    return connect(port, 0, new byte[PASSWORD_BYTES], 0);
  }

  /** Resumes this session on a new connection, reporting {@code zxid} as the last zxid seen. */
  public RawZkSession reconnect(int port, long zxid) {
    close();
    return connect(port, id, password, zxid);
  }

  private static RawZkSession connect(int port, long sessionId, byte[] password, long zxid) {
    try {
      Socket socket = new Socket(InetAddress.getLoopbackAddress(), port);
      socket.setSoTimeout(READ_TIMEOUT_MS);
      socket.setTcpNoDelay(true);
      byte[] request =
          new JuteRequestBytesBuilder()
              .writeInt(0)
              .writeLong(zxid)
              .writeInt(SESSION_TIMEOUT_MS)
              .writeLong(sessionId)
              .writeBuffer(password)
              .writeBoolean(false)
              .bytes();
      socket.getOutputStream().write(new JuteRequestBytesBuilder().writeBuffer(request).bytes());
      DataInputStream in = new DataInputStream(socket.getInputStream());
      ByteBuffer response = readFrame(in);
      response.getInt();
      response.getInt();
      long id = response.getLong();
      byte[] sessionPassword = new byte[response.getInt()];
      response.get(sessionPassword);
      return new RawZkSession(socket, in, id, sessionPassword);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Returns the session id. */
  public long id() {
    return id;
  }

  /** Calls {@link #exchange(List)} with the given requests. */
  public ExchangeResult exchange(RawZkRequest... requests) {
    return exchange(List.of(requests));
  }

  /**
   * Pipelines the requests and returns their responses. After the last response it sends a ping,
   * whose response shows that no other frames are pending.
   */
  public ExchangeResult exchange(List<RawZkRequest> requests) {
    JuteRequestBytesBuilder frames = new JuteRequestBytesBuilder();
    Map<Integer, Deque<String>> layouts = new HashMap<>();
    for (RawZkRequest request : requests) {
      int xid = request.xid() == RawZkRequest.NEXT_XID ? ++lastXid : request.xid();
      layouts.computeIfAbsent(xid, key -> new ArrayDeque<>()).add(request.layout());
      frames.writeBuffer(
          new JuteRequestBytesBuilder()
              .writeInt(xid)
              .writeInt(request.type())
              .writeRaw(request.body())
              .bytes());
    }
    return sendAndReceive(frames.bytes(), layouts, requests.size());
  }

  /** Sends a frame of arbitrary bytes, which need not be a valid request. */
  public ExchangeResult exchangeFrame(byte[] frame) {
    return sendAndReceive(new JuteRequestBytesBuilder().writeBuffer(frame).bytes(), Map.of(), 1);
  }

  /**
   * Sends {@code length} as a frame's length prefix. If it is positive and below {@link
   * Short#MAX_VALUE}, a frame body of that many zero bytes follows.
   */
  public ExchangeResult exchangeLengthPrefix(int length) {
    JuteRequestBytesBuilder frame = new JuteRequestBytesBuilder().writeInt(length);
    if (length > 0 && length < Short.MAX_VALUE) {
      frame.writeRaw(new byte[length]);
    }
    return sendAndReceive(frame.bytes(), Map.of(), 1);
  }

  /** Waits for the server to close the connection. Returns false on timeout. */
  public boolean awaitClose() {
    try {
      while (true) {
        readFrame(in);
      }
    } catch (SocketTimeoutException e) {
      return false;
    } catch (IOException closed) {
      return true;
    }
  }

  private ExchangeResult sendAndReceive(
      byte[] bytes, Map<Integer, Deque<String>> layouts, int expected) {
    FutureTask<Void> sending = new FutureTask<>(() -> send(bytes));
    if (bytes.length <= MAX_INLINE_SEND_BYTES) {
      sending.run();
    } else {
      // The socket buffers may fill in both directions, which would deadlock a single thread.
      new Thread(sending, "raw-sender").start();
    }
    List<RawZkResponse> responses = new ArrayList<>();
    boolean closed = false;
    try {
      int replies = 0;
      boolean pinged = false;
      while (true) {
        if (replies == expected && !pinged) {
          // Send the final ping only after all responses have arrived. A server that closes a
          // connection with unread input resets it, which can discard its last response.
          send(
              new JuteRequestBytesBuilder()
                  .writeBuffer(
                      new JuteRequestBytesBuilder().writeInt(PING_XID).writeInt(PING_TYPE).bytes())
                  .bytes());
          pinged = true;
        }
        ByteBuffer frame = readFrame(in);
        int xid = frame.getInt(frame.position());
        if (xid == PING_XID) {
          break;
        }
        Deque<String> pendingLayouts = layouts.get(xid);
        String layout =
            pendingLayouts == null || pendingLayouts.isEmpty() ? "" : pendingLayouts.remove();
        responses.add(RawZkResponse.read(frame, layout, id));
        replies += xid == RawZkResponse.EVENT_XID ? 0 : 1;
      }
    } catch (EOFException | SocketException e) {
      closed = true;
    } catch (IOException e) {
      throw new UncheckedIOException("I/O error after " + responses.size() + " responses", e);
    }
    await(sending, closed);
    return new ExchangeResult(responses, closed);
  }

  private @Nullable Void send(byte[] bytes) throws IOException {
    socket.getOutputStream().write(bytes);
    return null;
  }

  private static void await(FutureTask<Void> sending, boolean closed) {
    try {
      sending.get();
    } catch (ExecutionException e) {
      if (!closed) {
        throw new IllegalStateException(e);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException(e);
    }
  }

  private static ByteBuffer readFrame(DataInputStream in) throws IOException {
    byte[] frame = new byte[in.readInt()];
    in.readFully(frame);
    return ByteBuffer.wrap(frame);
  }

  /** Closes the connection but not the session. */
  @Override
  public void close() {
    try {
      socket.close();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
