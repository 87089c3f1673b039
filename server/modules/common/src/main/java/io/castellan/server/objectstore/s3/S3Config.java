package io.castellan.server.objectstore.s3;

import static io.castellan.server.objectstore.StoreConfig.fullName;

import io.castellan.server.aws.AwsEnvironment;
import io.castellan.server.config.ConfigException;
import io.castellan.server.config.HttpUrl;
import io.castellan.server.lane.Clock;
import io.castellan.server.objectstore.StoreConfig;
import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.net.URI;
import java.net.URISyntaxException;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.auth.credentials.AwsCredentialsProvider;

/** The {@code s3.*} and {@code aws.*} keys of Aiven's plug-in. */
public final class S3Config {
  static final String REGION = "[\\w-]+";
  static final String CALL_TIMEOUT = "s3.api.call.timeout";

  /** Objects in GLACIER and DEEP_ARCHIVE cannot be read before they are restored. */
  private static final List<String> STORAGE_CLASSES =
      List.of(
          "STANDARD",
          "STANDARD_IA",
          "ONEZONE_IA",
          "INTELLIGENT_TIERING",
          "GLACIER_IR",
          "REDUCED_REDUNDANCY",
          "OUTPOSTS",
          "SNOW");

  final String bucket;
  final String region;

  /** Whether the region is only a first guess, which the store may correct. */
  final boolean guessesRegion;

  final String storageClass;
  final long partBytes;
  final long callTimeoutMs;
  final long attemptTimeoutMs;
  final boolean checkCertificates;
  final boolean alwaysMd5;
  final boolean pathStyle;
  final Supplier<AwsCredentialsProvider> credentials;

  /** Null if the SDK chooses it. */
  final @Nullable HttpUrl endpoint;

  S3Config(StoreConfig config, boolean needsRegion, Clock clock) {
    bucket = config.required("s3.bucket.name", "the name of an existing bucket");
    if (!bucket.matches("\\w[\\w.-]{0,254}") || bucket.endsWith("--x-s3")) {
      throw config.invalid(
          "s3.bucket.name",
          "Use the name of a general purpose bucket, not a URL, an ARN or a directory bucket");
    }
    guessesRegion = !needsRegion && config.optional("s3.region") == null;
    region =
        guessesRegion
            ? AwsEnvironment.region(null).orElse("us-east-1")
            : config.required("s3.region", "the bucket's region, or us-east-1 if it has none");
    if (!region.matches(REGION)) {
      throw guessesRegion
          ? ConfigException.invalid(
              "AWS_REGION or the AWS profile's region", region, "Use a code such as us-east-1")
          : config.invalid("s3.region", "Use a region's code, such as us-east-1");
    }
    endpoint = endpoint(config);
    pathStyle = config.flag("s3.path.style.access.enabled", false);
    String chosenClass = config.optional("s3.storage.class");
    storageClass = chosenClass == null ? "STANDARD" : chosenClass;
    if (!STORAGE_CLASSES.contains(storageClass)) {
      throw config.invalid(
          "s3.storage.class",
          "Use a class that can be read at once: " + String.join(", ", STORAGE_CLASSES));
    }
    partBytes =
        config.number("s3.multipart.upload.part.size", 25 << 20, 5 << 20, Integer.MAX_VALUE);
    callTimeoutMs = config.number(CALL_TIMEOUT, 300_000, 1, Long.MAX_VALUE);
    attemptTimeoutMs =
        config.number("s3.api.call.attempt.timeout", callTimeoutMs, 1, Long.MAX_VALUE);
    checkCertificates = config.flag("aws.certificate.check.enabled", true);
    boolean asksForCheck = config.flag("aws.checksum.check.enabled", false);
    alwaysMd5 =
        config.flag("s3.legacy.md5.plugin.enabled", false)
            || asksForCheck
            || (endpoint != null && isRemotePlaintext(endpoint));
    credentials = S3Credentials.parse(config, region, clock);
  }

  /**
   * Checks the keys, without contacting any server.
   *
   * @throws ConfigException if a value is missing, invalid or not supported
   */
  public static S3Config parse(StoreConfig config) {
    return new S3Config(config, true, Clock.SYSTEM);
  }

  /** Like {@link #parse}, but without {@code s3.region} it finds the region as AWS's tools do. */
  public static S3Config forCommand(StoreConfig config) {
    return new S3Config(config, false, Clock.SYSTEM);
  }

  /** The SDK would find the variables too, but the scheme decides on the proxy. */
  private static @Nullable HttpUrl endpoint(StoreConfig config) {
    String configured = config.optional("s3.endpoint.url");
    String text =
        Stream.of(
                configured,
                System.getProperty("aws.endpointUrlS3"),
                System.getenv("AWS_ENDPOINT_URL_S3"),
                System.getProperty("aws.endpointUrl"),
                System.getenv("AWS_ENDPOINT_URL"))
            .filter(value -> value != null && !value.isBlank())
            .findFirst()
            .orElse(null);
    if (text == null) {
      return null;
    }
    try {
      HttpUrl url = HttpUrl.of(new URI(text.strip()));
      if (url != null && url.userInfo() == null && !url.target().contains("?")) {
        return url;
      }
    } catch (URISyntaxException e) {
      // Its message has the value, which may hold a password.
    }
    throw new ConfigException(
        (configured == null
                ? "AWS_ENDPOINT_URL_S3 or AWS_ENDPOINT_URL"
                : fullName("s3.endpoint.url"))
            + " is invalid. Use http://host:port or https://host:port, without a user or a query");
  }

  /**
   * Returns whether only the signature protects an upload on its way. That takes an MD5, because
   * other content with the same CRC32 is easy to make.
   */
  private static boolean isRemotePlaintext(HttpUrl url) {
    String host = url.address().host();
    InetAddress address = NetUtil.createInetAddressFromIpAddressString(host);
    boolean isLoopback =
        address == null ? host.equalsIgnoreCase("localhost") : address.isLoopbackAddress();
    return !url.secure() && !isLoopback;
  }

  /** Names the bucket and its server. */
  @Override
  public String toString() {
    return "s3://" + bucket + (endpoint == null ? " in " + region : " at " + endpoint);
  }
}
