package io.castellan.server.ops.schemas;

import io.castellan.kafka.protocol.message.StreamsGroupHeartbeat.Request;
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

/** A schema registry in another process, Castellan's or any other. */
public record RemoteRegistry(HttpUrl url, @Nullable TlsContext tls, int timeoutMs)
    implements HttpApi {

  private static final int MAX_RESPONSE_BYTES = 16 << 20;
  private static final String MEDIA_TYPE = "application/vnd.schemaregistry.v1+json";

  @Override
  public Response call(Request request) throws IOException {
    Map<String, String> headers = new HashMap<>();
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
