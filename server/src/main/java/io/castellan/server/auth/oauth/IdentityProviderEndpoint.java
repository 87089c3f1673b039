package io.castellan.server.auth.oauth;

import io.castellan.server.auth.JaasSection;
import io.castellan.server.config.ConfigException;
import io.castellan.server.config.KafkaClientSecurityConfig;
import io.castellan.server.config.RetryBackoff;
import io.castellan.server.lane.Clock;
import io.castellan.server.tls.TlsContext;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.ConnectException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Flow;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/**
 * An http, https or file URL of an identity provider. Requests block, and are bounded in time and
 * size. Thread-safe.
 */
final class IdentityProviderEndpoint {
  static final int MAX_RESPONSE_BYTES = 1 << 20;

  private final URI url;
  private final long timeoutMs;
  private final @Nullable HttpClient http;
  private volatile CompletableFuture<?> inFlight = CompletableFuture.completedFuture(null);
  private volatile boolean closed;

  /** A failure that a retry cannot fix, such as rejected credentials or a missing file. */
  static final class PermanentFailure extends IOException {
    private static final long serialVersionUID = 1L;

    PermanentFailure(String message) {
      super(message);
    }
  }

  /** A request to the OAuth identity provider that can be retried after a failure. */
  interface Attempt<T> {
    T run() throws IOException;
  }

  /**
   * Creates a client for one URL of an OAuth identity provider.
   *
   * @param jaas the JAAS section whose {@code ssl.*} options configure https, as in Apache Kafka
   * @throws ConfigException if those options are invalid
   */
  IdentityProviderEndpoint(
      URI url, JaasSection jaas, long timeoutMs, HttpClient.Redirect redirect) {
    this.url = url;
    this.timeoutMs = timeoutMs;
    if (isFile()) {
      this.http = null;
      return;
    }
    HttpClient.Builder builder =
        HttpClient.newBuilder()
            .version(HttpClient.Version.HTTP_1_1)
            .connectTimeout(Duration.ofMillis(timeoutMs))
            .followRedirects(redirect);
    Map<String, String> options = JaasOptions.of(jaas);
    if ("https".equalsIgnoreCase(url.getScheme())
        && options.keySet().stream().anyMatch(name -> name.startsWith("ssl."))) {
      try {
        TlsContext tls = TlsContext.open(KafkaClientSecurityConfig.readTls(options));
        builder.sslContext(tls.sslContext()).sslParameters(tls.clientParameters());
      } catch (ConfigException e) {
        throw new ConfigException("Invalid option in sasl.jaas.config: " + e.getMessage());
      }
    }
    this.http = builder.build();
  }

  boolean isFile() {
    return "file".equalsIgnoreCase(url.getScheme());
  }

  /** Returns the document at the URL. */
  String get() throws IOException {
    return isFile() ? readFile() : send(newRequest());
  }

  /** Posts a URL-encoded form and returns the response body. */
  String post(String form, String authorization) throws IOException {
    return send(
        newRequest()
            .header("Authorization", authorization)
            .header("Content-Type", "application/x-www-form-urlencoded")
            .POST(HttpRequest.BodyPublishers.ofString(form)));
  }

  /**
   * Retries a failed request with backoff. As in Apache Kafka, it gives up when the total time
   * would exceed the maximum backoff.
   */
  static <T> T withRetries(RetryBackoff backoff, Attempt<T> attempt) throws IOException {
    long startMs = Clock.SYSTEM.monotonicMs();
    for (int failures = 1; ; failures++) {
      try {
        return attempt.run();
      } catch (IOException e) {
        long delayMs = backoff.delayMs(failures);
        long elapsedMs = Clock.SYSTEM.monotonicMs() - startMs;
        if (e instanceof PermanentFailure || delayMs > backoff.maxMs() - elapsedMs) {
          throw e;
        }
        try {
          TimeUnit.MILLISECONDS.sleep(delayMs);
        } catch (InterruptedException interrupted) {
          Thread.currentThread().interrupt();
          throw e;
        }
      }
    }
  }

  private String readFile() throws IOException {
    String name = url.isOpaque() ? url.getSchemeSpecificPart() : url.getPath();
    byte[] content;
    try {
      Path file = Path.of(name);
      if (!Files.isRegularFile(file) || !Files.isReadable(file)) {
        throw new PermanentFailure("the file does not exist or is not readable");
      }
      try (InputStream in = Files.newInputStream(file)) {
        content = in.readNBytes(MAX_RESPONSE_BYTES + 1);
      }
    } catch (InvalidPathException e) {
      throw new PermanentFailure(ConfigException.describe(e));
    }
    if (content.length > MAX_RESPONSE_BYTES) {
      throw tooLarge();
    }
    return new String(content, StandardCharsets.UTF_8);
  }

  private HttpRequest.Builder newRequest() throws IOException {
    try {
      return HttpRequest.newBuilder(url).header("Accept", "application/json");
    } catch (IllegalArgumentException e) {
      throw new PermanentFailure("the host name or port is invalid");
    }
  }

  private String send(HttpRequest.Builder request) throws IOException {
    CompletableFuture<HttpResponse<String>> future =
        Objects.requireNonNull(http).sendAsync(request.build(), headers -> new BoundedBody());
    inFlight = future;
    if (closed) {
      future.cancel(true);
    }
    try {
      HttpResponse<String> response = future.get(timeoutMs, TimeUnit.MILLISECONDS);
      int status = response.statusCode();
      if (status / 100 == 2) {
        return response.body();
      }
      String problem = "HTTP status " + status + oauthErrorCode(response.body());
      boolean retriable = status >= 500 || status == 408 || status == 429;
      throw retriable ? new IOException(problem) : new PermanentFailure(problem);
    } catch (TimeoutException e) {
      throw new IOException("no complete response within " + timeoutMs + " ms", e);
    } catch (ExecutionException e) {
      throw describe(e.getCause());
    } catch (CancellationException e) {
      throw new PermanentFailure("the request was cancelled");
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new PermanentFailure("the request was interrupted");
    } finally {
      future.cancel(true);
    }
  }

  /**
   * Returns only the OAuth error code (RFC 6749, section 5.2) from a response body, because the
   * rest of the body may echo credentials.
   */
  private static String oauthErrorCode(String body) {
    Matcher error = Pattern.compile("\"error\"\\s*:\\s*\"([a-z_]{1,40})\"").matcher(body);
    return error.find() ? ", " + error.group(1) : "";
  }

  private static IOException describe(@Nullable Throwable failure) {
    if (failure instanceof PermanentFailure permanent) {
      return permanent;
    } else if (failure instanceof ConnectException) {
      return new IOException("the host is unknown or refused the connection", failure);
    } else if (failure instanceof SSLException) {
      return new IOException(
          "TLS failed; check the ssl.* options in sasl.jaas.config: " + failure.getMessage(),
          failure);
    }
    return new IOException(String.valueOf(failure), failure);
  }

  private static PermanentFailure tooLarge() {
    return new PermanentFailure("the content exceeds " + MAX_RESPONSE_BYTES + " bytes");
  }

  /** Aborts the in-flight request to the identity provider, and makes all later requests fail. */
  void close() {
    closed = true;
    inFlight.cancel(true);
  }

  /** Returns the URL without its user info and query, which may contain secrets. */
  @Override
  public String toString() {
    return url.toString().replaceFirst("//[^/]*@", "//").replaceFirst("\\?.*", "");
  }

  /** Collects a response body as text, and aborts the response if it is too large. */
  private static final class BoundedBody implements HttpResponse.BodySubscriber<String> {
    private final CompletableFuture<String> body = new CompletableFuture<>();
    private final ByteArrayOutputStream received = new ByteArrayOutputStream();
    private Flow.@Nullable Subscription subscription;

    @Override
    public CompletionStage<String> getBody() {
      return body;
    }

    @Override
    public void onSubscribe(Flow.Subscription newSubscription) {
      subscription = newSubscription;
      newSubscription.request(Long.MAX_VALUE);
    }

    @Override
    public void onNext(List<ByteBuffer> buffers) {
      for (ByteBuffer buffer : buffers) {
        if (buffer.remaining() > MAX_RESPONSE_BYTES - received.size()) {
          body.completeExceptionally(tooLarge());
          Objects.requireNonNull(subscription).cancel();
          return;
        }
        byte[] bytes = new byte[buffer.remaining()];
        buffer.get(bytes);
        received.writeBytes(bytes);
      }
    }

    @Override
    public void onError(Throwable failure) {
      body.completeExceptionally(failure);
    }

    @Override
    public void onComplete() {
      body.complete(received.toString(StandardCharsets.UTF_8));
    }
  }
}
