package io.castellan.server.auth.oauth;

import io.castellan.server.auth.JaasSection;
import io.castellan.server.config.ConfigException;
import io.castellan.server.config.HttpUrl;
import io.castellan.server.config.KafkaClientSecurityConfig;
import io.castellan.server.config.RetryBackoff;
import io.castellan.server.http.BlockingHttpClient;
import io.castellan.server.http.BlockingHttpClient.Response;
import io.castellan.server.http.BlockingHttpClient.Timeouts;
import io.castellan.server.lane.Clock;
import io.castellan.server.tls.TlsContext;
import java.io.IOException;
import java.io.InputStream;
import java.net.ConnectException;
import java.net.URI;
import java.net.UnknownHostException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.net.ssl.SSLException;
import org.jose4j.json.JsonUtil;
import org.jose4j.lang.JoseException;
import org.jspecify.annotations.Nullable;

/**
 * An http, https or file URL of an identity provider. Requests block, reuse connections, and are
 * bounded in time and size. Thread-safe.
 */
final class IdentityProviderEndpoint {
  static final int MAX_RESPONSE_BYTES = 1 << 20;

  private static final int MAX_REDIRECTS = 5;

  /** Some providers serve a key set only as the type that RFC 7517 registers. */
  private static final String KEY_SET_TYPES =
      "application/json, application/jwk-set+json, */*;q=0.1";

  private final URI url;
  private final boolean sendsAccept;
  private final BlockingHttpClient http;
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

  /** A secret, or a header made of one, that may be read from a file each time. */
  interface Credential {
    @Nullable String get() throws IOException;
  }

  /**
   * Creates a client for one URL of an OAuth identity provider.
   *
   * @param jaas the JAAS section whose {@code ssl.*} options configure https, as in Apache Kafka
   * @throws ConfigException if those options are invalid
   */
  IdentityProviderEndpoint(URI url, JaasSection jaas, Timeouts timeouts) {
    this(url, JaasOptions.of(jaas), timeouts, true);
  }

  /**
   * Creates a client whose https is configured by the {@code ssl.*} keys among some options.
   *
   * @param sendsAccept whether requests have an Accept header, which some providers refuse
   */
  IdentityProviderEndpoint(
      URI url, Map<String, String> options, Timeouts timeouts, boolean sendsAccept) {
    this.url = url;
    this.sendsAccept = sendsAccept;
    TlsContext tls = null;
    if ("https".equalsIgnoreCase(url.getScheme())
        && options.keySet().stream().anyMatch(name -> name.startsWith("ssl."))) {
      try {
        tls = TlsContext.open(KafkaClientSecurityConfig.readTls(options));
      } catch (ConfigException e) {
        throw new ConfigException("Invalid option in sasl.jaas.config: " + e.getMessage());
      }
    }
    this.http = new BlockingHttpClient(tls, timeouts, MAX_RESPONSE_BYTES, StrimziMechanism.WORKERS);
  }

  boolean isFile() {
    return "file".equalsIgnoreCase(url.getScheme());
  }

  /** Returns the document at the URL. Follows redirects, but not from https to http. */
  String get() throws IOException {
    return get(null);
  }

  /** Like {@link #get()}, with an Authorization header that no redirect takes to another server. */
  String get(@Nullable String authorization) throws IOException {
    if (isFile()) {
      return readFile(url.isOpaque() ? url.getSchemeSpecificPart() : url.getPath());
    }
    URI next = url;
    for (int redirects = 0; ; redirects++) {
      HttpUrl current = parse(next);
      Response response =
          send(
              current,
              headers(
                  KEY_SET_TYPES,
                  current.address().equals(parse(url).address()) ? authorization : null),
              null);
      String location = response.location();
      if (response.status() / 100 != 3 || location == null || redirects == MAX_REDIRECTS) {
        return bodyOf(response);
      }
      try {
        next = next.resolve(location);
      } catch (IllegalArgumentException e) {
        throw new PermanentFailure("the provider redirects to an invalid URL");
      }
      if (current.secure() && !parse(next).secure()) {
        throw new PermanentFailure("the provider redirects from https to http");
      }
    }
  }

  /**
   * Posts a URL-encoded form and returns the response body. Follows no redirect, which could send
   * the client secret to another host.
   */
  String post(String form, @Nullable String authorization) throws IOException {
    Map<String, String> headers = headers("application/json", authorization);
    headers.put("Content-Type", "application/x-www-form-urlencoded");
    return bodyOf(send(parse(url), headers, form));
  }

  private Map<String, String> headers(String accept, @Nullable String authorization) {
    Map<String, String> headers = new HashMap<>();
    if (sendsAccept) {
      headers.put("Accept", accept);
    }
    if (authorization != null) {
      headers.put("Authorization", authorization);
    }
    return headers;
  }

  /** Parses a response without quoting it in an error, because it may hold a token. */
  static Map<String, Object> parseObject(String response) throws PermanentFailure {
    try {
      return JsonUtil.parseJson(response);
    } catch (JoseException | RuntimeException e) {
      throw new PermanentFailure("the response is not a JSON object");
    }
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

  static String readFile(String name) throws IOException {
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
    return withoutBom(new String(content, StandardCharsets.UTF_8));
  }

  private static HttpUrl parse(URI url) throws PermanentFailure {
    HttpUrl parsed = HttpUrl.of(url);
    if (parsed == null) {
      throw new PermanentFailure("the host name or port is invalid");
    }
    return parsed;
  }

  private Response send(HttpUrl target, Map<String, String> headers, @Nullable String body)
      throws IOException {
    try {
      return http.send(target, headers, body);
    } catch (IOException e) {
      throw closed ? new PermanentFailure("the request was cancelled") : describe(e);
    }
  }

  private static String bodyOf(Response response) throws IOException {
    String body = response.body();
    if (!response.isSuccess()) {
      String problem =
          "HTTP status " + response.status() + (body == null ? "" : oauthErrorCode(body));
      throw response.isRetriable() ? new IOException(problem) : new PermanentFailure(problem);
    }
    if (body == null) {
      throw tooLarge();
    }
    return withoutBom(body);
  }

  private static String withoutBom(String text) {
    return text.startsWith("\uFEFF") ? text.substring(1) : text;
  }

  /**
   * Returns only the OAuth error code (RFC 6749, section 5.2) from a response body, because the
   * rest of the body may echo credentials.
   */
  private static String oauthErrorCode(String body) {
    Matcher error = Pattern.compile("\"error\"\\s*:\\s*\"([a-z_]{1,40})\"").matcher(body);
    return error.find() ? ", " + error.group(1) : "";
  }

  private static IOException describe(IOException failure) {
    if (failure instanceof ConnectException || failure instanceof UnknownHostException) {
      return new IOException("the host is unknown or refused the connection", failure);
    } else if (failure instanceof SSLException) {
      return new IOException(
          "TLS failed; check the ssl.* options in sasl.jaas.config: " + failure.getMessage(),
          failure);
    }
    return failure;
  }

  private static PermanentFailure tooLarge() {
    return new PermanentFailure("the content exceeds " + MAX_RESPONSE_BYTES + " bytes");
  }

  /** Aborts the in-flight request to the identity provider, and makes all later requests fail. */
  void close() {
    closed = true;
    http.close();
  }

  /** Returns the URL without its user info and query, which may contain secrets. */
  @Override
  public String toString() {
    return url.toString().replaceFirst("//[^/]*@", "//").replaceFirst("\\?.*", "");
  }
}
