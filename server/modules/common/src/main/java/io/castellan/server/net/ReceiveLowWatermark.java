package io.castellan.server.net;

import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.channel.unix.IntegerUnixChannelOption;
import java.util.Set;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Raises a socket's {@code SO_RCVLOWAT} while a large request is arriving, so that the event loop
 * is woken once for the rest of it, not for each packet or TLS record. Owned by the connection's
 * event loop.
 *
 * <p>The kernel still reports a FIN, a reset or a full receive buffer at once. A timer lowers the
 * watermark again, so that a slow sender does not look idle.
 */
final class ReceiveLowWatermark {
  /** SOL_SOCKET is 1 and SO_RCVLOWAT is 18 on amd64 and aarch64. */
  static final IntegerUnixChannelOption SO_RCVLOWAT =
      new IntegerUnixChannelOption("SO_RCVLOWAT", 1, 18);

  /** Up to one TLS record usually arrives at once, so waiting for it would save no wakeup. */
  private static final int MIN_BYTES = 16 * 1024 + 1;

  /** One full read. For a higher watermark, Linux would enlarge the socket's receive buffer. */
  private static final int MAX_BYTES = 64 * 1024;

  private static final int DEFAULT_BYTES = 1;
  private static final long RESET_DELAY_MS = 100;

  static final boolean SUPPORTED =
      Set.of("amd64", "aarch64").contains(System.getProperty("os.arch", ""))
          && isSupportedKernel(System.getProperty("os.version", ""));

  private final EpollSocketChannel channel;
  private int currentBytes = DEFAULT_BYTES;
  private boolean resetScheduled;

  ReceiveLowWatermark(EpollSocketChannel channel) {
    this.channel = channel;
  }

  /** Linux before 5.10 can stall if the receive window closes below the watermark. */
  static boolean isSupportedKernel(String release) {
    Matcher version = Pattern.compile("(\\d{1,4})\\.(\\d{1,4})").matcher(release);
    if (!version.lookingAt()) {
      return false;
    }
    int major = Integer.parseInt(version.group(1));
    return major > 5 || (major == 5 && Integer.parseInt(version.group(2)) >= 10);
  }

  /**
   * Sets the watermark after a read.
   *
   * @param missingBytes a lower bound for the bytes that the socket must still deliver before the
   *     next request is complete
   */
  void update(long missingBytes) {
    boolean raise = SUPPORTED && missingBytes >= MIN_BYTES;
    set(raise ? (int) Math.min(missingBytes, MAX_BYTES) : DEFAULT_BYTES);
    // The timer is not restarted for each request, because an early reset costs only one wakeup.
    if (raise && !resetScheduled) {
      resetScheduled = true;
      Future<?> _ =
          channel.eventLoop().schedule(this::reset, RESET_DELAY_MS, TimeUnit.MILLISECONDS);
    }
  }

  private void reset() {
    resetScheduled = false;
    set(DEFAULT_BYTES);
  }

  private void set(int bytes) {
    if (bytes != currentBytes && channel.isOpen()) {
      channel.config().setOption(SO_RCVLOWAT, bytes);
      currentBytes = bytes;
    }
  }
}
