package io.castellan.server.ops.client;

import io.castellan.server.config.ConfigException;
import io.castellan.server.config.ConsoleConfig;
import io.castellan.server.config.HttpUrl;
import io.castellan.server.config.TlsSettings;
import io.castellan.server.http.AuthorizationHeader;
import io.castellan.server.http.BlockingHttpClient;
import io.castellan.server.http.HttpApi;
import io.castellan.server.tls.TlsContext;
import java.io.IOException;
import java.net.InetAddress;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The management API of another process, RabbitMQ or Castellan. */
record RemoteManagementApi(HttpUrl url, ConsoleConfig config) implements HttpApi {
  private static final long TIMEOUT_MS = 30_000;
  private static final int MAX_RESPONSE_BYTES = 16 << 20;

  @Override
  public Response call(Request request) throws IOException {
    // The server sees the console's address, and so would let guest in from anywhere.
    if (isGuest(request)
        && !isLoopback(request.clientAddress())
        && isLoopback(url.address().host())) {
      return new Response(401, "{\"reason\":\"User can only log in via localhost\"}");
    }
    String target = url.target().replaceFirst("(/api)?/?$", "") + request.target();
    BlockingHttpClient.Response response;
    try (var http = new BlockingHttpClient(tls(), TIMEOUT_MS, MAX_RESPONSE_BYTES)) {
      response =
          http.send(
              request.method(),
              url,
              target,
              Map.of("Authorization", request.authorization(), "Content-Type", "application/json"),
              request.body().isEmpty() ? null : request.body());
    } catch (IOException | ConfigException e) {
      throw new IOException(url + ": " + e.getMessage(), e);
    }
    if (response.body() == null) {
      throw new IOException("the response is larger than " + (MAX_RESPONSE_BYTES >> 20) + " MiB");
    }
    return new Response(response.status(), response.body());
  }

  private @Nullable TlsContext tls() {
    TlsSettings settings = config.amqpTls();
    return settings == null ? null : TlsContext.open(settings);
  }

  private static boolean isGuest(Request request) {
    AuthorizationHeader.Basic login = AuthorizationHeader.parseBasic(request.authorization());
    return login != null && login.user().equals("guest");
  }

  private static boolean isLoopback(@Nullable String host) throws IOException {
    return host != null
        && Stream.of(InetAddress.getAllByName(host))
            .anyMatch(address -> address.isLoopbackAddress() || address.isAnyLocalAddress());
  }
}
