package io.castellan.server.kafka.tier.s3;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.NANOSECONDS;

import io.castellan.server.config.HttpUrl;
import io.castellan.server.config.RetryBackoff;
import io.castellan.server.kafka.tier.s3.HttpTransport.Receiver;
import io.castellan.server.kafka.tier.s3.HttpTransport.Response;
import io.castellan.server.kafka.tier.store.StoreConfig;
import java.io.IOException;
import java.net.UnknownHostException;
import java.security.cert.CertificateException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Signs requests, and repeats them within their deadline. Thread-safe. */
final class S3Client implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(S3Client.class);
  static final int MAX_ATTEMPTS = 6;

  /** How often a file of keys, or another source without an expiry time, is read again. */
  private static final long FILE_REFRESH_MS = 10_000;

  private static final long SOURCE_REFRESH_MS = 300_000;

  /**
   * The waits that have no config key.
   *
   * @param backoff the upper bound of a random delay
   * @param readStallMs how long a GET may make no progress; a consumer is waiting
   * @param writeStallMs the same for other requests, whose response follows a durable write
   */
  record Timing(RetryBackoff backoff, long readStallMs, long writeStallMs) {
    static final Timing DEFAULT = new Timing(new RetryBackoff(100, 5_000), 10_000, 30_000);
  }

  /** Checks a response with a successful status. Its exception is retried like any other. */
  interface Parser<T> {
    T parse(Response response) throws IOException;
  }

  private final S3Config config;
  private final Timing timing;
  private final Signer signer;
  private final HttpTransport transport;
  private final CredentialSources sources;
  private final CredentialCache credentials;
  private final CountDownLatch closed = new CountDownLatch(1);

  S3Client(S3Config config, Timing timing) {
    this.config = config;
    this.timing = timing;
    signer = new Signer(config.region, "s3");
    transport = new HttpTransport(/* useProxy= */ true, config.checkCertificates);
    sources = new CredentialSources(config);
    credentials =
        new CredentialCache(
            sources::load,
            config.credentialsFile == null ? SOURCE_REFRESH_MS : FILE_REFRESH_MS,
            config.environment.clock());
  }

  Response call(S3Request request) throws IOException {
    return call(request, null, response -> response);
  }

  /** Returns the response's document, which must have the given root. */
  Xml call(S3Request request, String root) throws IOException {
    return call(request, null, response -> document(response, root));
  }

  /**
   * Reads every page of a listing.
   *
   * @param markers the elements of a page that locate the next one, and the parameter for each
   */
  void list(
      Map<String, String> query, String root, Map<String, String> markers, Consumer<Xml> onPage)
      throws IOException {
    Map<String, String> next = new HashMap<>();
    Set<Map<String, String>> seen = new HashSet<>();
    while (seen.add(Map.copyOf(next))) {
      S3Request request = new S3Request("GET", "");
      request.query.putAll(query);
      request.query.putAll(next);
      Xml page = call(request, root);
      onPage.accept(page);
      if (!page.text("IsTruncated").equals("true")) {
        return;
      }
      markers.forEach((element, parameter) -> next.put(parameter, page.text(element)));
    }
    throw S3Exception.permanent("the server repeats a page of the listing");
  }

  /** S3 sends its status before a slow operation has ended, and then any error in the body. */
  static Xml document(Response response, String root) throws IOException {
    Xml document = Xml.parse(response.text());
    if (document.name().equals("Error")) {
      throw S3Exception.of(response);
    }
    if (!document.name().equals(root)) {
      throw S3Exception.permanent(
          "the response is no " + root + ". Check the endpoint, and " + pathStyleKey());
    }
    return document;
  }

  /** Each attempt has the request's headers at that time, so a receiver may change them. */
  <T> T call(S3Request request, @Nullable Receiver receiver, Parser<T> parser) throws IOException {
    long startNanos = System.nanoTime();
    long timeoutMs = Math.min(config.callTimeoutMs, request.timeoutMs);
    while (true) {
      transport.checkOpen();
      request.body.checkCancelled();
      request.attempts++;
      try {
        return parser.parse(attempt(request, receiver, timeoutMs - elapsedMs(startNanos)));
      } catch (IOException e) {
        if (!isRetriable(e)) {
          throw e;
        }
        // A server that asks for fewer requests gets longer pauses.
        int step = request.attempts + (S3Exception.hasCode(e, "SlowDown") ? 1 : 0);
        long delayMs = ThreadLocalRandom.current().nextLong(timing.backoff().delayMs(step) + 1);
        if (request.attempts == MAX_ATTEMPTS) {
          throw new IOException(describe(e) + ", after " + MAX_ATTEMPTS + " attempts", e);
        }
        if (delayMs >= timeoutMs - elapsedMs(startNanos)) {
          throw new IOException(
              describe(e) + ", with no time left of " + StoreConfig.fullName(S3Config.CALL_TIMEOUT),
              e);
        }
        log.debug(
            "Retrying {} key={} delayMs={}: {}", request.method, request.key, delayMs, describe(e));
        pause(delayMs);
      }
    }
  }

  private Response attempt(S3Request request, @Nullable Receiver receiver, long leftMs)
      throws IOException {
    long startNanos = System.nanoTime();
    Credentials keys = credentials.get();
    HttpUrl url = config.url(request.key, request.query);
    long nowMs = config.environment.clock().wallClockMs();
    Map<String, String> headers =
        signer.sign(request.method, url, request.headers, request.bodyHash, keys, nowMs);
    Response response =
        transport.send(
            new HttpTransport.Request(
                request.method,
                url,
                headers,
                request.body,
                Math.max(1, Math.min(config.attemptTimeoutMs, leftMs - elapsedMs(startNanos))),
                request.method.equals("GET") ? timing.readStallMs() : timing.writeStallMs()),
            receiver);
    if (response.isSuccess()) {
      return response;
    }
    S3Exception failure = S3Exception.of(response, keys.secrets());
    if (failure.rejectsCredentials()) {
      credentials.reject(keys);
    }
    throw failure;
  }

  private static boolean isRetriable(IOException e) {
    if (e instanceof S3Exception s3) {
      return s3.isRetriable();
    }
    return !(e.getCause() instanceof CertificateException)
        && !Thread.currentThread().isInterrupted();
  }

  static String describe(IOException e) {
    if (e instanceof UnknownHostException) {
      return "unknown host (" + e.getMessage() + "). Check the endpoint, and " + pathStyleKey();
    }
    if (e.getCause() instanceof CertificateException) {
      return "the server's certificate is not accepted ("
          + e.getMessage()
          + ")."
          + " Check the endpoint's name, and add its CA to the JVM's trust store";
    }
    return Objects.requireNonNullElse(e.getMessage(), e.getClass().getSimpleName());
  }

  private static String pathStyleKey() {
    return "whether it needs " + StoreConfig.fullName("s3.path.style.access.enabled") + "=true";
  }

  private static long elapsedMs(long startNanos) {
    return NANOSECONDS.toMillis(System.nanoTime() - startNanos);
  }

  private void pause(long delayMs) throws IOException {
    try {
      var unused = closed.await(delayMs, MILLISECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw S3Exception.permanent("interrupted");
    }
  }

  @Override
  public void close() {
    transport.close();
    sources.close();
    closed.countDown();
  }
}
