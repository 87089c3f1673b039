package io.castellan.compat.soak;

import io.castellan.compat.deployment.ExternalCommand;
import io.castellan.compat.harness.TestServer;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Delays or drops the IP packets that nodes route through the bridge's namespace, in which this JVM
 * must run. It replaces netem, which many kernels lack. Unlike a TCP proxy, it affects established
 * connections and leaves retransmission to the nodes.
 *
 * <p>The kernel forwards the packets to a TUN device, and socat passes each one to this class as a
 * UDP datagram. Sending the datagram back puts the packet on its way to its destination.
 */
final class IpPacketFaultInjector implements AutoCloseable {
  private static final String DEVICE = "relay0";
  private static final int MAX_PACKET_BYTES = 2048;

  private final DatagramSocket socket = new DatagramSocket(0, InetAddress.getLoopbackAddress());
  private final ScheduledExecutorService sender = Executors.newSingleThreadScheduledExecutor();
  private final AtomicLong delayed = new AtomicLong();
  private final AtomicLong dropped = new AtomicLong();
  private final TestServer socat;

  /** The delay that is currently added to each relayed packet, or null to drop the packets. */
  private volatile @Nullable Duration delay;

  IpPacketFaultInjector(Path directory) throws IOException {
    socat =
        TestServer.start(
            "socat",
            List.of(
                "socat",
                "TUN,tun-name=" + DEVICE + ",iff-no-pi,iff-up",
                "UDP:127.0.0.1:" + socket.getLocalPort()),
            directory,
            Map.of(),
            () ->
                ExternalCommand.of("ip", "route", "add", "default", "dev", DEVICE, "table", "100")
                    .succeeds(),
            Duration.ofSeconds(30));
    ExternalCommand.of("ip", "rule", "add", "iif", "bridge0", "table", "100").output();
    // These settings belong to the network namespace. Reverse path filtering would reject the
    // relayed packets, because their source addresses are on the bridge.
    Files.writeString(Path.of("/proc/sys/net/ipv4/ip_forward"), "1");
    for (String device : List.of("all", DEVICE)) {
      Files.writeString(Path.of("/proc/sys/net/ipv4/conf", device, "rp_filter"), "0");
    }
    new Thread(this::receive, "packet-relay").start();
  }

  void delayPackets(Duration delay) {
    this.delay = delay;
  }

  void dropPackets() {
    delay = null;
  }

  long delayedPackets() {
    return delayed.get();
  }

  long droppedPackets() {
    return dropped.get();
  }

  // A failure to relay a packet is ignored, because the node that sent the packet retransmits it.
  @SuppressWarnings("FutureReturnValueIgnored")
  private void receive() {
    try {
      while (true) {
        DatagramPacket packet = new DatagramPacket(new byte[MAX_PACKET_BYTES], MAX_PACKET_BYTES);
        socket.receive(packet);
        Duration current = delay;
        if (current == null) {
          dropped.incrementAndGet();
        } else {
          sender.schedule(
              () -> {
                socket.send(packet);
                return delayed.incrementAndGet();
              },
              current.toMillis(),
              TimeUnit.MILLISECONDS);
        }
      }
    } catch (IOException e) {
      if (!socket.isClosed()) {
        throw new UncheckedIOException(e);
      }
    }
  }

  @Override
  public void close() {
    socat.kill();
    socket.close();
    sender.shutdownNow();
  }
}
