package io.castellan.compat.bench;

import io.castellan.compat.raw.JuteRequestBytesBuilder;
import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.apache.zookeeper.ZooDefs.OpCode;

/**
 * ZooKeeper sessions that watch the root znode, on plain sockets and the caller's thread. Apache's
 * client has two threads for each session, and would itself be the bottleneck.
 */
final class RawWatchers implements AutoCloseable {
  private static final int TIMEOUT_MS = 40_000;
  private static final int EVENT_XID = -1;

  private final List<Socket> sockets = new ArrayList<>();
  private final List<Session> watchers = new ArrayList<>();
  private final Session writer;

  private record Session(Socket socket, DataInputStream in) {
    void send(JuteRequestBytesBuilder request) throws IOException {
      byte[] body = request.bytes();
      socket
          .getOutputStream()
          .write(ByteBuffer.allocate(4 + body.length).putInt(body.length).put(body).array());
    }

    ByteBuffer receive() throws IOException {
      byte[] frame = new byte[in.readInt()];
      in.readFully(frame);
      return ByteBuffer.wrap(frame);
    }

    void expect(int xid) throws IOException {
      ByteBuffer header = receive();
      if (header.getInt(0) != xid || header.getInt(12) != 0) {
        throw new IOException(
            "Expected xid %d, but got xid %d with error %d"
                .formatted(xid, header.getInt(0), header.getInt(12)));
      }
    }
  }

  RawWatchers(int port, int count) throws IOException {
    writer = open(port);
    for (int i = 0; i < count; i++) {
      watchers.add(open(port));
    }
  }

  private Session open(int port) throws IOException {
    Socket socket = new Socket(InetAddress.getLoopbackAddress(), port);
    sockets.add(socket);
    socket.setTcpNoDelay(true);
    socket.setSoTimeout(TIMEOUT_MS);
    Session session =
        new Session(socket, new DataInputStream(new BufferedInputStream(socket.getInputStream())));
    session.send(
        new JuteRequestBytesBuilder()
            .writeInt(0)
            .writeLong(0)
            .writeInt(TIMEOUT_MS)
            .writeLong(0)
            .writeBuffer(new byte[16]));
    session.receive();
    return session;
  }

  /** Sets all watches, changes the znode, and returns the milliseconds until the last event. */
  double change() throws IOException {
    for (Session watcher : watchers) {
      watcher.send(request(OpCode.getData).writeBoolean(true));
    }
    for (Session watcher : watchers) {
      watcher.expect(1);
    }
    long startNanos = System.nanoTime();
    writer.send(request(OpCode.setData).writeBuffer(new byte[100]).writeInt(-1));
    for (Session watcher : watchers) {
      watcher.expect(EVENT_XID);
    }
    double millis = (System.nanoTime() - startNanos) / 1e6;
    writer.expect(1);
    return millis;
  }

  private static JuteRequestBytesBuilder request(int type) {
    return new JuteRequestBytesBuilder().writeInt(1).writeInt(type).writeString("/");
  }

  @Override
  public void close() throws IOException {
    for (Socket socket : sockets) {
      socket.close();
    }
  }
}
