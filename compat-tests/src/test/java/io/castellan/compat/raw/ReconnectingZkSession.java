package io.castellan.compat.raw;

import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * A ZooKeeper session that can move between servers and sends one request at a time. It hides no
 * failures: after an {@link IOException}, the outcome of the request is unknown. Not thread-safe.
 */
public final class ReconnectingZkSession implements AutoCloseable {
  private static final int SESSION_TIMEOUT_MS = 20_000;
  private static final int PASSWORD_BYTES = 16;

  private final int timeoutMs;
  private @Nullable Socket socket;
  private @Nullable DataInputStream in;
  private long id;
  private byte[] password = new byte[PASSWORD_BYTES];
  private long zxid;
  private int expirations;
  private int lastXid;

  /**
   * Creates an unconnected client with no session yet.
   *
   * @param timeoutMs the connect and read timeout
   */
  public ReconnectingZkSession(int timeoutMs) {
    this.timeoutMs = timeoutMs;
  }

  /**
   * Connects to a server, resuming the session if there is one.
   *
   * @throws IOException if the server is unreachable or rejects the session
   */
  public void connect(int port) throws IOException {
    close();
    Socket opened = new Socket();
    try {
      connect(opened, port);
      socket = opened;
    } finally {
      if (socket == null) {
        opened.close();
      }
    }
  }

  private void connect(Socket opened, int port) throws IOException {
    opened.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), port), timeoutMs);
    opened.setSoTimeout(timeoutMs);
    opened.setTcpNoDelay(true);
    JuteRequestBytesBuilder request =
        new JuteRequestBytesBuilder()
            .writeInt(0)
            .writeLong(zxid)
            .writeInt(SESSION_TIMEOUT_MS)
            .writeLong(id)
            .writeBuffer(password)
            .writeBoolean(false);
    opened
        .getOutputStream()
        .write(new JuteRequestBytesBuilder().writeBuffer(request.bytes()).bytes());
    DataInputStream responses = new DataInputStream(opened.getInputStream());
    in = responses;
    ByteBuffer response = readFrame(responses);
    response.getInt();
    response.getInt();
    long grantedId = response.getLong();
    byte[] sessionPassword = new byte[response.getInt()];
    response.get(sessionPassword);
    if (grantedId == 0) {
      id = 0;
      password = new byte[PASSWORD_BYTES];
      expirations++;
      throw new IOException("The session has expired");
    }
    id = grantedId;
    password = sessionPassword;
  }

  public boolean isConnected() {
    return socket != null;
  }

  /** Returns the number of times that a server reported the session as expired. */
  public int expirations() {
    return expirations;
  }

  /**
   * Sends a request and waits for its response.
   *
   * @throws IOException if no response arrives, in which case the connection is closed
   */
  public RawZkResponse call(RawZkRequest request) throws IOException {
    Socket open = socket;
    DataInputStream responses = in;
    if (open == null || responses == null) {
      throw new IOException("Not connected");
    }
    try {
      int xid = request.xid() == RawZkRequest.NEXT_XID ? ++lastXid : request.xid();
      JuteRequestBytesBuilder frame =
          new JuteRequestBytesBuilder()
              .writeInt(xid)
              .writeInt(request.type())
              .writeRaw(request.body());
      open.getOutputStream()
          .write(new JuteRequestBytesBuilder().writeBuffer(frame.bytes()).bytes());
      RawZkResponse response = RawZkResponse.read(readFrame(responses), request.layout(), id);
      if (response.xid() != xid) {
        throw new IllegalStateException(
            "Response has unexpected xid " + response.xid() + " (expected: " + xid + ")");
      }
      zxid = Math.max(zxid, response.zxid());
      return response;
    } catch (IOException e) {
      close();
      throw e;
    }
  }

  private static ByteBuffer readFrame(DataInputStream in) throws IOException {
    int length = in.readInt();
    if (length < 0) {
      throw new EOFException("Invalid frame length: " + length + " bytes");
    }
    byte[] frame = new byte[length];
    in.readFully(frame);
    return ByteBuffer.wrap(frame);
  }

  /** Closes the connection but not the session. */
  @Override
  public void close() throws IOException {
    Socket open = socket;
    socket = null;
    in = null;
    if (open != null) {
      open.close();
    }
  }
}
