package io.castellan.server.console.alerts;

import io.castellan.server.config.HttpUrl;
import io.castellan.server.http.BlockingHttpClient;
import io.castellan.server.http.BlockingHttpClient.Response;
import io.castellan.server.ops.ApiJson;
import java.io.IOException;
import java.net.ConnectException;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/**
 * Posts notifications as JSON.
 *
 * <p>The URL is a secret. Exception messages and response bodies may quote it, so they are never
 * logged or shown either.
 */
final class Webhook implements AlertChannel {
  private static final Map<String, String> HEADERS =
      Map.of(
          "Content-Type", "application/json", "Accept", "*/*", "User-Agent", "castellan-console");

  private final HttpUrl url;
  private final BlockingHttpClient http;

  /**
   * Creates the channel.
   *
   * @param timeout the limit for one attempt, from connecting to the end of the response
   */
  Webhook(URI url, Duration timeout) {
    this.url = Objects.requireNonNull(HttpUrl.of(url), "not an http or https URL");
    this.http = new BlockingHttpClient(null, timeout.toMillis(), /* maxBodyBytes= */ 0);
  }

  @Override
  public String receiver() {
    return "the webhook";
  }

  @Override
  public String keys() {
    return "castellan.console.alert.webhook.url";
  }

  @Override
  public @Nullable Failure send(AlertNotification notification) {
    try {
      Response response = http.send(url, HEADERS, ApiJson.write(notification));
      int status = response.status();
      return response.isSuccess()
          ? null
          : new Failure(
              "HTTP status " + status + (status / 100 == 3 ? "; redirects are not followed" : ""),
              response.isRetriable());
    } catch (IOException e) {
      return new Failure(describe(e), true);
    }
  }

  private static String describe(IOException failure) {
    if (failure instanceof SocketTimeoutException) {
      return String.valueOf(failure.getMessage());
    }
    if (failure instanceof ConnectException || failure instanceof UnknownHostException) {
      return "the host is unknown or refused the connection";
    }
    return failure instanceof SSLException
        ? "TLS failed; the JVM's trust store must accept the receiver's certificate"
        : "the connection failed";
  }

  @Override
  public void close() {
    http.close();
  }
}
