package io.castellan.compat.bench;

import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.Closeable;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;

/**
 * Measures the socket calls, wake-ups and appends that any three brokers need for {@link
 * SteadyLoad}, with one thread for each broker and no protocol.
 *
 * <p>A record goes to the leader's log and to both followers' logs. When both have fetched again,
 * the producer gets its response, two consumers get the record, and the followers get the high
 * watermark. Each of those four then fetches again.
 */
final class ClusterFloor implements AutoCloseable {
  private enum Message {
    RECORD(1200),
    FETCH_AFTER_APPEND(100),
    OTHER(100);

    private static final List<Message> ALL = List.of(values());
    private final int bytes;

    Message(int bytes) {
      this.bytes = bytes;
    }
  }

  private interface Handler {
    void handle(Message message) throws IOException;
  }

  private final List<Closeable> resources = new ArrayList<>();
  private final ExecutorService threads = Executors.newCachedThreadPool();

  private ClusterFloor() {}

  /** Returns the CPU microseconds that the three brokers take for each record. */
  static double measure(Path directory, int partitions, int records, int perSecond) {
    try (ClusterFloor floor = new ClusterFloor()) {
      return floor.run(directory, partitions, records, perSecond) / 1e3 / records;
    } catch (IOException | ExecutionException | InterruptedException e) {
      throw new IllegalStateException("The floor of the cluster load failed", e);
    }
  }

  private long run(Path directory, int partitions, int records, int perSecond)
      throws IOException, ExecutionException, InterruptedException {
    List<Future<Long>> brokers = new ArrayList<>();
    List<Socket> followers = new ArrayList<>();
    List<Socket> consumers = new ArrayList<>();
    for (int i = 0; i < 2; i++) {
      Logs logs = new Logs(directory, "follower-" + i, partitions);
      Socket follower = connect(followers);
      brokers.add(threads.submit(() -> fetch(follower, logs)));
      Socket consumer = connect(consumers);
      threads.submit(() -> fetch(consumer, null));
    }
    List<Socket> producers = new ArrayList<>();
    Socket producer = connect(producers);
    Leader leader =
        new Leader(new Logs(directory, "leader", partitions), producers, followers, consumers);
    brokers.add(threads.submit(leader::serve));

    long startNanos = System.nanoTime();
    for (int i = 0; i < records; i++) {
      BenchmarkMain.sleepUntil(startNanos + i * 1_000_000_000L / perSecond);
      producer.send(Message.RECORD);
      producer.receive(response -> {});
    }
    producer.channel.close();
    long nanos = 0;
    for (Future<Long> broker : brokers) {
      nanos += broker.get();
    }
    return nanos;
  }

  /** Returns the client's end of a new connection, and adds the leader's end to a list. */
  private Socket connect(List<Socket> accepted) throws IOException {
    try (ServerSocketChannel listener = ServerSocketChannel.open()) {
      listener.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
      Socket client = new Socket(SocketChannel.open(listener.getLocalAddress()));
      accepted.add(new Socket(listener.accept()));
      return client;
    }
  }

  /** Fetches until the leader stops, and returns the CPU time. A consumer has no logs. */
  private static long fetch(Socket leader, @Nullable Logs logs) throws IOException {
    long startNanos = cpuNanos();
    Handler handler =
        response -> {
          if (logs != null && response == Message.RECORD) {
            logs.append();
            leader.send(Message.FETCH_AFTER_APPEND);
          } else {
            leader.send(Message.OTHER);
          }
        };
    for (boolean open = true; open; ) {
      open = leader.receive(handler);
    }
    return cpuNanos() - startNanos;
  }

  private static long cpuNanos() {
    return ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime();
  }

  @Override
  public void close() throws IOException {
    threads.shutdownNow();
    for (Closeable resource : resources) {
      resource.close();
    }
  }

  private static final class Leader {
    private final Logs logs;
    private final List<Socket> followers;
    private final List<Socket> all = new ArrayList<>();
    private final List<Socket> consumers;
    private int appends;

    Leader(Logs logs, List<Socket> producers, List<Socket> followers, List<Socket> consumers) {
      this.logs = logs;
      this.followers = followers;
      this.consumers = consumers;
      List.of(producers, followers, consumers).forEach(all::addAll);
    }

    /** Serves until the producer disconnects, and returns the CPU time. */
    long serve() throws IOException {
      try (Selector selector = Selector.open()) {
        for (Socket socket : all) {
          socket.channel.configureBlocking(false).register(selector, SelectionKey.OP_READ, socket);
        }
        long startNanos = cpuNanos();
        for (boolean open = true; open; ) {
          selector.select();
          for (SelectionKey key : selector.selectedKeys()) {
            open &= ((Socket) key.attachment()).receive(this::handle);
          }
          selector.selectedKeys().clear();
        }
        return cpuNanos() - startNanos;
      } finally {
        for (Socket socket : all) {
          socket.channel.shutdownOutput();
        }
      }
    }

    private void handle(Message request) throws IOException {
      if (request == Message.RECORD) {
        logs.append();
        for (Socket follower : followers) {
          follower.send(Message.RECORD);
        }
      } else if (request == Message.FETCH_AFTER_APPEND && ++appends % followers.size() == 0) {
        for (Socket socket : all) {
          socket.send(consumers.contains(socket) ? Message.RECORD : Message.OTHER);
        }
      }
    }
  }

  /** One end of a connection. A message's first byte says which it is. */
  private final class Socket {
    private final SocketChannel channel;
    private final ByteBuffer in = ByteBuffer.allocateDirect(1 << 16);
    private final ByteBuffer out = ByteBuffer.allocateDirect(Message.RECORD.bytes);

    Socket(SocketChannel channel) throws IOException {
      this.channel = channel;
      resources.add(channel);
      channel.setOption(StandardSocketOptions.TCP_NODELAY, true);
    }

    void send(Message message) throws IOException {
      out.clear().put(0, (byte) Message.ALL.indexOf(message)).limit(message.bytes);
      while (out.hasRemaining()) {
        channel.write(out);
      }
    }

    /** Reads once, and handles the complete messages. Returns false at the end of the stream. */
    boolean receive(Handler handler) throws IOException {
      boolean open = channel.read(in) >= 0;
      in.flip();
      while (in.hasRemaining()) {
        Message message = Message.ALL.get(in.get(in.position()));
        if (in.remaining() < message.bytes) {
          break;
        }
        in.position(in.position() + message.bytes);
        handler.handle(message);
      }
      in.compact();
      return open;
    }
  }

  /** One broker's logs, which get a record in turn. */
  private final class Logs {
    private final List<FileChannel> files = new ArrayList<>();
    private final ByteBuffer record = ByteBuffer.allocateDirect(Message.RECORD.bytes);
    private int appends;

    Logs(Path directory, String broker, int partitions) throws IOException {
      for (int i = 0; i < partitions; i++) {
        files.add(FileChannel.open(directory.resolve(broker + "-" + i), CREATE_NEW, WRITE));
      }
      resources.addAll(files);
    }

    void append() throws IOException {
      files.get(appends++ % files.size()).write(record.clear());
    }
  }
}
