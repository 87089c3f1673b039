package io.castellan.server.objectstore.s3;

import static io.castellan.server.aws.AwsEnvironment.isolated;

import io.castellan.server.aws.AwsHttpService;
import io.castellan.server.config.HttpUrl;
import io.castellan.server.net.BlockingTaskThreadPools;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import software.amazon.awssdk.auth.credentials.AwsCredentials;
import software.amazon.awssdk.auth.credentials.AwsCredentialsProvider;
import software.amazon.awssdk.awscore.exception.AwsServiceException;
import software.amazon.awssdk.awscore.retry.AwsRetryStrategy;
import software.amazon.awssdk.core.checksums.RequestChecksumCalculation;
import software.amazon.awssdk.core.checksums.ResponseChecksumValidation;
import software.amazon.awssdk.core.client.config.ClientOverrideConfiguration;
import software.amazon.awssdk.core.interceptor.Context;
import software.amazon.awssdk.core.interceptor.ExecutionAttributes;
import software.amazon.awssdk.core.interceptor.ExecutionInterceptor;
import software.amazon.awssdk.http.ExecutableHttpRequest;
import software.amazon.awssdk.http.HttpExecuteRequest;
import software.amazon.awssdk.http.SdkHttpClient;
import software.amazon.awssdk.http.SdkHttpConfigurationOption;
import software.amazon.awssdk.http.SdkHttpRequest;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.s3.LegacyMd5Plugin;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.S3ClientBuilder;
import software.amazon.awssdk.utils.AttributeMap;
import software.amazon.awssdk.utils.SdkAutoCloseable;

/** The SDK's client with its connections and credentials. Creating one takes about a second. */
final class SdkSession implements AutoCloseable {
  /** A source may hang, such as a profile's process, and the SDK has no way to end it. */
  private static final Executor SEARCHES = BlockingTaskThreadPools.pool("s3-credentials", 4);

  /** The SDK calls the provider and the HTTP client on the caller's thread. */
  private static final ThreadLocal<S3Attempt> ATTEMPT = new ThreadLocal<>();

  /** S3 closes a connection that is idle for about 20 s. */
  private static final Duration MAX_IDLE = Duration.ofSeconds(15);

  /** A larger body waits for 100 Continue, so that a refusal is not lost in a broken connection. */
  private static final long CONTINUE_BYTES = 1 << 20;

  interface Call<T> {
    T run(S3Client s3) throws IOException;
  }

  private final AwsCredentialsProvider credentials;
  private final SdkHttpClient http;
  private final S3Config config;

  /** By region. Calls may still be using the client of a wrong guess. */
  private final Map<String, S3Client> clients = new ConcurrentHashMap<>();

  private volatile String region;

  SdkSession(S3Config config) {
    this.config = config;
    region = config.region;
    credentials = isolated(config.credentials);
    http =
        AwsHttpService.builder(config.endpoint == null || config.endpoint.secure())
            .connectionMaxIdleTime(MAX_IDLE)
            // The callers' thread pools bound the connections, and S3Attempt the time.
            .maxConnections(Integer.MAX_VALUE)
            .socketTimeout(Duration.ZERO)
            .buildWithDefaults(
                AttributeMap.builder()
                    .put(
                        SdkHttpConfigurationOption.TRUST_ALL_CERTIFICATES,
                        !config.checkCertificates)
                    .build());
    try {
      client(region);
    } catch (RuntimeException e) {
      http.close();
      closeCredentials();
      throw e;
    }
  }

  private S3Client client(String name) {
    return clients.computeIfAbsent(name, key -> isolated(() -> build(Region.of(name))));
  }

  private S3Client build(Region signedFor) {
    S3ClientBuilder builder =
        S3Client.builder()
            .region(signedFor)
            .forcePathStyle(config.pathStyle)
            .credentialsProvider(
                () -> ATTEMPT.get().await(CompletableFuture.supplyAsync(this::search, SEARCHES)))
            .httpClient(new WatchedClient(http))
            .requestChecksumCalculation(RequestChecksumCalculation.WHEN_REQUIRED)
            .responseChecksumValidation(ResponseChecksumValidation.WHEN_REQUIRED)
            .putAuthScheme(new UnsignedUploads())
            .addPlugin(LegacyMd5Plugin.create())
            .serviceConfiguration(options ->
                options
                    .chunkedEncodingEnabled(false)
                    .expectContinueThresholdInBytes(CONTINUE_BYTES));
    ClientOverrideConfiguration.Builder overrides =
        ClientOverrideConfiguration.builder().retryStrategy(AwsRetryStrategy.doNotRetry());
    HttpUrl url = config.endpoint;
    if (url != null) {
      builder
          .endpointOverride(URI.create(url.toString().replace('_', 'x') + url.target()))
          .fipsEnabled(false)
          .dualstackEnabled(false);
      if (url.authority().contains("_")) {
        // This replaces the whole host name, so the bucket must be in the path.
        builder.forcePathStyle(true);
        overrides.addExecutionInterceptor(new RealHost(url.address().host()));
      }
    }
    return builder.overrideConfiguration(overrides.build()).build();
  }

  <T> T run(S3Attempt attempt, Call<T> call) throws IOException {
    ATTEMPT.set(attempt);
    String tried = region;
    try {
      return call.run(client(tried));
    } catch (AwsServiceException e) {
      String named =
          config.guessesRegion && e.awsErrorDetails() != null
              ? e.awsErrorDetails()
                  .sdkHttpResponse()
                  .firstMatchingHeader("x-amz-bucket-region")
                  .orElse(tried)
              : tried;
      if (named.equals(tried) || !named.matches(S3Config.REGION)) {
        throw e;
      }
      region = named;
      throw new IOException("the bucket is in region " + named); // The caller retries.
    } finally {
      ATTEMPT.remove();
    }
  }

  private AwsCredentials search() {
    try {
      return isolated(credentials::resolveCredentials);
    } catch (RuntimeException e) {
      // The providers have retried already.
      throw new UncheckedIOException(
          S3Failure.permanent("no credentials: " + S3Failure.of(e, List.of()).getMessage()));
    }
  }

  @Override
  public void close() {
    clients.values().forEach(S3Client::close);
    http.close();
    SEARCHES.execute(this::closeCredentials);
  }

  private void closeCredentials() {
    if (credentials instanceof SdkAutoCloseable provider) {
      provider.close();
    }
  }

  private record WatchedClient(SdkHttpClient http) implements SdkHttpClient {
    @Override
    public ExecutableHttpRequest prepareRequest(HttpExecuteRequest request) {
      return ATTEMPT.get().prepare(http, request);
    }

    @Override
    public void close() {}
  }

  /**
   * Restores the underscores of a host name, which containers have and the SDK's endpoints cannot.
   */
  private record RealHost(String host) implements ExecutionInterceptor {
    @Override
    public SdkHttpRequest modifyHttpRequest(
        Context.ModifyHttpRequest context, ExecutionAttributes attributes) {
      return context.httpRequest().toBuilder().host(host).build();
    }
  }
}
