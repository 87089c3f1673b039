package io.castellan.server.http;

import io.netty.util.NetUtil;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import org.jspecify.annotations.Nullable;

/**
 * A JSON API over HTTP, as a client calls it. The server may be remote or in this process, and
 * authenticates and authorizes each request in both cases. Thread-safe.
 */
@FunctionalInterface
public interface HttpApi {
  /**
   * A request on behalf of a user.
   *
   * @param target the path and the query, percent-encoded
   * @param authorization the value of the Authorization header; secret
   * @param clientAddress the user's IP address, or null if it is unknown and so not loopback
   * @param body JSON, or empty
   */
  record Request(
      String method,
      String target,
      String authorization,
      @Nullable String clientAddress,
      String body) {
    @Override
    public String toString() {
      return method + " " + target;
    }
  }

  /**
   * A response.
   *
   * @param body JSON, or empty
   */
  record Response(int status, String body) {
    public boolean isSuccess() {
      return status / 100 == 2;
    }
  }

  /**
   * Sends a request and blocks until its response arrives.
   *
   * @throws IOException if the server is not running or does not respond in time
   */
  Response call(Request request) throws IOException;

  /** Parses a client's IP address. An unknown one becomes the wildcard, which is not loopback. */
  static InetAddress clientAddress(@Nullable String text) {
    InetAddress parsed = text == null ? null : NetUtil.createInetAddressFromIpAddressString(text);
    return parsed == null ? new InetSocketAddress(0).getAddress() : parsed;
  }
}
