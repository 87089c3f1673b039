package io.castellan.compat.harness;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.castellan.testing.FreePorts;
import java.io.BufferedInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * An HTTP proxy on 127.0.0.1 that makes an S3 server fail or answer late. It changes no header, so
 * signatures stay valid, and it streams bodies. Thread-safe.
 */
public final class S3FaultProxy implements AutoCloseable {
  private static final Pattern LENGTH = Pattern.compile("(?im)^content-length: *(\\d+)");
  private static final Pattern CHUNKED = Pattern.compile("(?im)^transfer-encoding: *chunked");

  /** What happens to one request. The server does not see it with the first four. */
  public enum Fault {
    /** 500 InternalError. */
    INTERNAL_ERROR,
    /** 503 SlowDown. */
    SLOW_DOWN,
    /** The connection is reset after the request's head. */
    RESET,
    /** The request's body is not read, and no response comes. */
    HANG,
    /** The connection is reset in place of the response. */
    LOST_RESPONSE,
    /** The connection is closed in the middle of the response's body. */
    SHORT_BODY,
    /** The response stops in the middle of its body. */
    STALLED_BODY
  }

  private record Planned(Pattern requestLine, Fault fault) {}

  private final int targetPort;
  private final ServerSocket listener;
  private final Set<Socket> clients = ConcurrentHashMap.newKeySet();
  private final AtomicLong requests = new AtomicLong();
  private final Random random;
  private final Map<Fault, Double> rates = new EnumMap<>(Fault.class);
  private final Map<Fault, Integer> injected = new EnumMap<>(Fault.class);
  private final List<Planned> planned = new ArrayList<>();
  private volatile long delayNanos;
  private volatile boolean down;

  /** Starts a proxy that passes everything on. The seed fixes the series of random faults. */
  public S3FaultProxy(int targetPort, long seed) {
    this.targetPort = targetPort;
    this.random = new Random(seed);
    try {
      listener = new ServerSocket(FreePorts.free(), 200, InetAddress.getLoopbackAddress());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    startThread(this::accept);
  }

  public int port() {
    return listener.getLocalPort();
  }

  /** Gives each of the faults to a share of the requests, from 0 to 1. */
  public synchronized void inject(double rate, Fault... faults) {
    for (Fault fault : faults) {
      rates.put(fault, rate);
    }
  }

  /** Gives a fault to the next request in whose first line a regular expression is found. */
  public synchronized void injectOnce(String requestLine, Fault fault) {
    planned.add(new Planned(Pattern.compile(requestLine), fault));
  }

  /** Holds each request for this long. */
  public void delay(Duration delay) {
    delayNanos = delay.toNanos();
  }

  /** While the proxy is down it resets every connection. Going down ends the hung ones too. */
  public void setDown(boolean down) {
    this.down = down;
    if (down) {
      clients.forEach(this::reset);
    }
  }

  /** Ends all faults, and resets the connections, some of which may hang. The delay stays. */
  public synchronized void heal() {
    rates.clear();
    planned.clear();
    setDown(true);
    setDown(false);
  }

  /** Returns how many requests have arrived. */
  public long requests() {
    return requests.get();
  }

  /** Returns how often each fault has been injected. */
  public synchronized Map<Fault, Integer> injected() {
    return new EnumMap<>(injected);
  }

  private synchronized @Nullable Fault choose(String head) {
    String line = head.substring(0, head.indexOf('\r'));
    Fault chosen = null;
    for (int i = 0; i < planned.size() && chosen == null; i++) {
      if (planned.get(i).requestLine().matcher(line).find()) {
        chosen = planned.remove(i).fault();
      }
    }
    double draw = random.nextDouble();
    for (Map.Entry<Fault, Double> rate : rates.entrySet()) {
      draw -= rate.getValue();
      if (chosen == null && draw < 0) {
        chosen = rate.getKey();
      }
    }
    if (chosen != null) {
      injected.merge(chosen, 1, Integer::sum);
    }
    return chosen;
  }

  private void accept() {
    try {
      while (true) {
        Socket client = listener.accept();
        clients.add(client);
        if (down) {
          reset(client);
        } else {
          startThread(() -> serve(client));
        }
      }
    } catch (IOException closed) {
      // The proxy was closed.
    }
  }

  /** Passes requests on until a fault ends the connection, or leaves it open and unserved. */
  private void serve(Socket client) {
    try (Socket server = new Socket(InetAddress.getLoopbackAddress(), targetPort)) {
      Pipe up = new Pipe(client, server);
      Pipe back = new Pipe(server, client);
      while (true) {
        String request = up.readHead();
        requests.incrementAndGet();
        long until = System.nanoTime() + delayNanos;
        while (until - System.nanoTime() > 0) {
          LockSupport.parkNanos(until - System.nanoTime());
        }
        Fault fault = choose(request);
        if (fault == Fault.HANG) {
          return;
        }
        if (fault == Fault.RESET) {
          break;
        }
        if (request.contains("Expect: 100-continue\r\n")) {
          request = request.replace("Expect: 100-continue\r\n", "");
          back.write("HTTP/1.1 100 Continue\r\n\r\n");
        }
        if (fault == Fault.INTERNAL_ERROR || fault == Fault.SLOW_DOWN) {
          up.in.skipNBytes(length(request));
          back.write(
              fault == Fault.SLOW_DOWN ? error(503, "SlowDown") : error(500, "InternalError"));
          continue;
        }
        up.write(request);
        up.copyBody(request);
        String response = back.readHead();
        if (fault == Fault.LOST_RESPONSE) {
          break;
        }
        if (fault != null) {
          long length = length(response);
          // Without a length, a whole head could be the whole response.
          back.write(length > 0 ? response : response.substring(0, response.length() - 2));
          back.copy(length / 2);
          if (fault == Fault.SHORT_BODY) {
            clients.remove(client);
            client.close();
          }
          return;
        }
        back.write(response);
        if (!request.startsWith("HEAD")) {
          back.copyBody(response);
        }
      }
    } catch (IOException ended) {
      // One side has closed its connection.
    }
    reset(client);
  }

  private static long length(String head) {
    Matcher length = LENGTH.matcher(head);
    return length.find() ? Long.parseLong(length.group(1)) : 0;
  }

  private static String error(int status, String code) {
    String body = "<Error><Code>" + code + "</Code><Message>Injected fault</Message></Error>";
    return "HTTP/1.1 " + status + " Error\r\nContent-Length: " + body.length() + "\r\n\r\n" + body;
  }

  private void reset(Socket client) {
    clients.remove(client);
    try (client) {
      client.setSoLinger(true, 0);
    } catch (IOException alreadyClosed) {
      // It was reset by another thread.
    }
  }

  private void startThread(Runnable task) {
    Thread thread = new Thread(task, "s3-proxy-" + targetPort);
    thread.setDaemon(true);
    thread.start();
  }

  @Override
  public void close() {
    try {
      listener.close();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    setDown(true);
  }

  /** One direction of a connection. */
  private static final class Pipe {
    private final InputStream in;
    private final OutputStream out;
    private final byte[] buffer = new byte[128 * 1024];

    Pipe(Socket from, Socket to) throws IOException {
      to.setTcpNoDelay(true);
      in = new BufferedInputStream(from.getInputStream());
      out = to.getOutputStream();
    }

    String readHead() throws IOException {
      StringBuilder head = new StringBuilder();
      String line;
      do {
        line = readLine();
        head.append(line);
      } while (!line.isBlank());
      return head.toString();
    }

    private String readLine() throws IOException {
      StringBuilder line = new StringBuilder();
      for (int next = in.read(); next >= 0; next = in.read()) {
        line.append((char) next);
        if (next == '\n') {
          return line.toString();
        }
      }
      throw new EOFException();
    }

    void write(String text) throws IOException {
      out.write(text.getBytes(ISO_8859_1));
    }

    void copyBody(String head) throws IOException {
      if (!CHUNKED.matcher(head).find()) {
        copy(length(head));
        return;
      }
      long size;
      do {
        String line = readLine();
        write(line);
        size = Long.parseLong(line.strip(), 16);
        copy(size + 2);
      } while (size > 0);
    }

    void copy(long length) throws IOException {
      for (long left = length; left > 0; ) {
        int count = in.read(buffer, 0, (int) Math.min(left, buffer.length));
        if (count < 0) {
          throw new EOFException();
        }
        out.write(buffer, 0, count);
        left -= count;
      }
    }
  }
}
