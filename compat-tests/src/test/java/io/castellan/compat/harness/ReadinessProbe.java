package io.castellan.compat.harness;

import java.io.BufferedOutputStream;
import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.nio.charset.StandardCharsets;

/**
 * Checks that a server is ready by sending a request in its protocol, instead of only connecting to
 * its port.
 */
@FunctionalInterface
public interface ReadinessProbe {
  /** The timeout for connecting and for each read. */
  int TIMEOUT_MS = 2_000;

  /**
   * The maximum size of a Kafka response that the probe reads, well above what a broker without
   * topics sends.
   */
  int MAX_RESPONSE_BYTES = 1 << 20;

  /** Returns whether the server is ready. An exception means that it is not ready yet. */
  boolean isReady() throws IOException;

  /** Returns a probe that succeeds when ZooKeeper's {@code srvr} response reports a mode. */
  static ReadinessProbe zooKeeper(int port) {
    return () -> fourLetterWord(port, "srvr").contains("Mode: ");
  }

  /**
   * Returns a probe that succeeds when a broker responds to ApiVersions v0 and lists a live broker
   * in Metadata v4.
   */
  static ReadinessProbe kafka(int port) {
    return () -> {
      try (Socket socket = connect(port)) {
        // Hundreds of clients may reconnect at the same time. A new attempt would queue again.
        socket.setSoTimeout(30_000);
        DataInputStream versions = call(socket, (short) 18, (short) 0, new byte[0]);
        if (versions.readShort() != 0) {
          return false;
        }
        // Send a Metadata request with no topics and with auto-creation off. The response starts
        // with the throttle time and the broker count.
        DataInputStream metadata = call(socket, (short) 3, (short) 4, new byte[] {0, 0, 0, 0, 0});
        metadata.readInt();
        return metadata.readInt() > 0;
      }
    };
  }

  /** Returns a probe that succeeds when a KRaft controller responds to ApiVersions v0. */
  static ReadinessProbe controller(int port) {
    return () -> {
      try (Socket socket = connect(port)) {
        return call(socket, (short) 18, (short) 0, new byte[0]).readShort() == 0;
      }
    };
  }

  /** Returns a probe that succeeds when an HTTP GET returns status 200. */
  static ReadinessProbe http(int port, String path) {
    return () -> {
      HttpURLConnection connection =
          (HttpURLConnection)
              URI.create("http://127.0.0.1:" + port + path).toURL().openConnection();
      connection.setConnectTimeout(TIMEOUT_MS);
      connection.setReadTimeout(TIMEOUT_MS);
      return connection.getResponseCode() == HttpURLConnection.HTTP_OK;
    };
  }

  /** Returns a probe that succeeds when both probes do. */
  default ReadinessProbe and(ReadinessProbe other) {
    return () -> isReady() && other.isReady();
  }

  /** Sends a ZooKeeper four-letter word and returns the full response. */
  static String fourLetterWord(int port, String word) throws IOException {
    try (Socket socket = connect(port)) {
      socket.getOutputStream().write(word.getBytes(StandardCharsets.US_ASCII));
      return new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    }
  }

  private static Socket connect(int port) throws IOException {
    Socket socket = new Socket();
    socket.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), port), TIMEOUT_MS);
    socket.setSoTimeout(TIMEOUT_MS);
    return socket;
  }

  /** Sends a Kafka request with header version 1 and returns the response body. */
  private static DataInputStream call(Socket socket, short apiKey, short version, byte[] body)
      throws IOException {
    byte[] client = "probe".getBytes(StandardCharsets.US_ASCII);
    DataOutputStream out = new DataOutputStream(new BufferedOutputStream(socket.getOutputStream()));
    out.writeInt(10 + client.length + body.length);
    out.writeShort(apiKey);
    out.writeShort(version);
    out.writeInt(apiKey);
    out.writeShort(client.length);
    out.write(client);
    out.write(body);
    out.flush();
    DataInputStream in = new DataInputStream(socket.getInputStream());
    byte[] response = new byte[Math.min(in.readInt(), MAX_RESPONSE_BYTES)];
    in.readFully(response);
    DataInputStream fields = new DataInputStream(new ByteArrayInputStream(response));
    int correlationId = fields.readInt();
    if (correlationId != apiKey) {
      throw new IOException(
          "Unexpected correlation id: " + correlationId + " (expected: " + apiKey + ")");
    }
    return fields;
  }
}
