package io.castellan.server.ops.schemas;

import io.castellan.server.config.HttpUrl;
import io.castellan.server.http.BlockingHttpClient;
import io.castellan.server.http.HttpApi;
import io.castellan.server.http.HttpApi.Response;
import io.castellan.server.tls.TlsContext;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A schema registry in another process, Castellan's or any other.
 *
 * @param loginHeaders what each request needs besides its {@code Authorization}
 */
public record RemoteRegistry(
    HttpUrl url, @Nullable TlsContext tls, int timeoutMs, Map<String, String> loginHeaders)
    implements HttpApi {

  private static final int MAX_RESPONSE_BYTES = 16 << 20;
  private static final String MEDIA_TYPE = "application/vnd.schemaregistry.v1+json";

  public RemoteRegistry(HttpUrl url, @Nullable TlsContext tls, int timeoutMs) {
    this(url, tls, timeoutMs, Map.of());
  }

  @Override
  public Response call(Request request) throws IOException {
    Map<String, String> headers = new HashMap<>(loginHeaders);
    headers.put("Accept", MEDIA_TYPE + ", application/json");
    headers.put("Content-Type", MEDIA_TYPE);
    if (!request.authorization().isEmpty()) {
      headers.put("Authorization", request.authorization());
    }
    String target = url.target().replaceFirst("/$", "") + request.target();
    BlockingHttpClient.Response response;
    try (var http = new BlockingHttpClient(tls, timeoutMs, MAX_RESPONSE_BYTES)) {
      response =
          http.send(
              request.method(),
              url,
              target,
              headers,
              request.body().isEmpty() ? null : request.body());
    } catch (IOException e) {
      throw new IOException(url + ": " + e.getMessage(), e);
    }
    return new Response(response.status(), Objects.requireNonNullElse(response.body(), ""));
  }
}
