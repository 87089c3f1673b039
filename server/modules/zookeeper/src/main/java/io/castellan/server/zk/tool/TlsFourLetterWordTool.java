package io.castellan.server.zk.tool;

import io.castellan.server.config.ConfigException;
import io.castellan.server.config.ZooTls;
import io.castellan.server.net.Dialer;
import io.castellan.server.tls.TlsContext;
import java.io.IOException;
import java.io.PrintStream;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Sends a four-letter word to a server that has only a TLS port, for {@code zkServer.sh status}. It
 * is configured by Apache ZooKeeper's client properties, such as {@code
 * zookeeper.ssl.keyStore.location}.
 */
public final class TlsFourLetterWordTool {
  private static final int TIMEOUT_MS = 10_000;

  private TlsFourLetterWordTool() {}

  /**
   * Sends a four-letter word over TLS and prints the server's response, or a one-line error.
   *
   * @param arguments the host, the port and the four-letter word
   * @return the exit code
   */
  public static int run(List<String> arguments, PrintStream out, PrintStream err) {
    Map<String, String> properties = new TreeMap<>();
    System.getProperties()
        .forEach((key, value) -> properties.put(key.toString(), value.toString()));
    String host = arguments.get(0);
    int port = Integer.parseInt(arguments.get(1));
    try (Socket socket =
        TlsContext.open(ZooTls.ofClient(properties))
            .secure(Dialer.socket(host, port, TIMEOUT_MS), host, port)) {
      socket.setSoTimeout(TIMEOUT_MS);
      socket.getOutputStream().write(arguments.get(2).getBytes(StandardCharsets.US_ASCII));
      socket.getOutputStream().flush();
      socket.getInputStream().transferTo(out);
      return 0;
    } catch (IOException | ConfigException e) {
      err.println(e.getMessage());
      return 1;
    }
  }
}
