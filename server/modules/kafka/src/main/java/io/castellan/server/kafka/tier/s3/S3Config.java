package io.castellan.server.kafka.tier.s3;

import static io.castellan.server.kafka.tier.store.StoreConfig.fullName;

import io.castellan.server.config.ConfigException;
import io.castellan.server.config.HostPort;
import io.castellan.server.config.HttpUrl;
import io.castellan.server.kafka.tier.store.StoreConfig;
import io.netty.util.NetUtil;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The {@code s3.*} and {@code aws.*} keys of Aiven's plug-in. */
public final class S3Config {
  static final String CALL_TIMEOUT = "s3.api.call.timeout";

  private static final String ACCESS_KEY = "aws.access.key.id";
  private static final String SECRET_KEY = "aws.secret.access.key";
  private static final String CREDENTIALS_FILE = "aws.credentials.file";
  private static final String PROVIDER = "aws.credentials.provider.class";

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

  final AwsEnvironment environment;
  final String bucket;
  final String region;
  final String storageClass;
  final long partBytes;
  final long callTimeoutMs;
  final long attemptTimeoutMs;
  final boolean checkCertificates;

  /** Whether uploads have Content-MD5, which every server knows, in place of the cheaper CRC-32. */
  final boolean md5;

  final @Nullable Credentials staticKeys;
  final @Nullable Path credentialsFile;

  /** Where to look for credentials if neither of those is given. */
  final List<CredentialSources.Source> sources;

  /** The bucket's URL, whose target has no slash at its end. */
  private final HttpUrl base;

  S3Config(StoreConfig config, AwsEnvironment environment) {
    this.environment = environment;
    bucket = config.required("s3.bucket.name", "the name of an existing bucket");
    if (!bucket.matches("\\w[\\w.-]{0,254}") || bucket.endsWith("--x-s3")) {
      throw config.invalid(
          "s3.bucket.name",
          "Use the name of a general purpose bucket, not a URL, an ARN or a directory bucket");
    }
    region = config.required("s3.region", "the bucket's region, or us-east-1 if it has none");
    if (!region.matches("[\\w-]+")) {
      throw config.invalid("s3.region", "Use a region's code, such as us-east-1");
    }
    base = bucketUrl(config);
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
    boolean checksumCheck = config.flag("aws.checksum.check.enabled", false);
    boolean legacyMd5 = config.flag("s3.legacy.md5.plugin.enabled", false);
    String calculation =
        environment.setting("aws.requestChecksumCalculation", "AWS_REQUEST_CHECKSUM_CALCULATION");
    md5 = checksumCheck || legacyMd5 || "when_required".equalsIgnoreCase(calculation);

    List<String> given =
        Stream.of(ACCESS_KEY, CREDENTIALS_FILE, PROVIDER)
            .filter(key -> config.optional(key) != null)
            .map(StoreConfig::fullName)
            .toList();
    if (given.size() > 1) {
      throw new ConfigException(String.join(" and ", given) + " exclude each other. Keep one");
    }
    staticKeys = staticKeys(config);
    credentialsFile = credentialsFile(config);
    String provider = config.optional(PROVIDER);
    sources = CredentialSources.ofProvider(provider);
    if (sources.isEmpty()) {
      throw config.invalid(
          PROVIDER,
          "Castellan loads no provider class. Remove the key to try AWS's usual sources in order, or"
              + " use one of "
              + CredentialSources.providerNames());
    }
  }

  /**
   * Checks the keys, without contacting any server.
   *
   * @throws ConfigException if a value is missing, invalid or not supported
   */
  public static S3Config parse(StoreConfig config) {
    return new S3Config(config, AwsEnvironment.SYSTEM);
  }

  private HttpUrl bucketUrl(StoreConfig config) {
    String text = config.optional("s3.endpoint.url");
    HttpUrl url = AwsEnvironment.parseUrl(text == null ? environment.endpoint("s3", region) : text);
    if (url == null || url.target().contains("?")) {
      // The value is not shown, because it may hold a password.
      throw new ConfigException(
          (text == null ? "AWS_ENDPOINT_URL_S3 or AWS_ENDPOINT_URL" : fullName("s3.endpoint.url"))
              + " is invalid. Use http://host:port or https://host:port, without a user or a query");
    }
    String host = url.address().host();
    String path = url.target().replaceFirst("/+$", "");
    // A wildcard certificate covers one label, so with TLS the bucket may have no dot.
    boolean fitsHost =
        bucket.matches(
                url.secure()
                    ? "[a-z0-9][a-z0-9-]{1,61}[a-z0-9]"
                    : "[a-z0-9][a-z0-9.-]{1,61}[a-z0-9]")
            && !NetUtil.isValidIpV4Address(host)
            && !NetUtil.isValidIpV6Address(host);
    if (config.flag("s3.path.style.access.enabled", false) || !fitsHost) {
      return new HttpUrl(url.secure(), url.address(), url.authority(), null, path + "/" + bucket);
    }
    HostPort address = new HostPort(bucket + "." + host, url.address().port());
    return new HttpUrl(url.secure(), address, bucket + "." + url.authority(), null, path);
  }

  private static @Nullable Credentials staticKeys(StoreConfig config) {
    if (config.optional(ACCESS_KEY) == null && config.optional(SECRET_KEY) == null) {
      return null;
    }
    String token = config.optional("aws.session.token");
    return new Credentials(
        config.required(ACCESS_KEY, "the id that belongs to " + fullName(SECRET_KEY)),
        config.required(SECRET_KEY, "the secret that belongs to " + fullName(ACCESS_KEY)),
        token == null ? "" : token,
        Credentials.NEVER);
  }

  private static @Nullable Path credentialsFile(StoreConfig config) {
    if (config.optional(CREDENTIALS_FILE) == null) {
      return null;
    }
    Path file = config.path(CREDENTIALS_FILE, "a file");
    try {
      CredentialSources.readKeysFile(file);
    } catch (IOException e) {
      throw config.invalid(
          CREDENTIALS_FILE,
          e.getMessage() + ". Use a properties file with " + ACCESS_KEY + " and " + SECRET_KEY);
    }
    return file;
  }

  /** Returns the URL of an object, or of the bucket if the key is empty. */
  HttpUrl url(String key, Map<String, String> query) {
    String path = base.target();
    if (!key.isEmpty() || path.isEmpty()) {
      path += "/" + Signer.encodePath(key);
    }
    String target = query.isEmpty() ? path : path + "?" + Signer.encodeQuery(query);
    return new HttpUrl(base.secure(), base.address(), base.authority(), null, target);
  }

  /** Names the bucket and its server. */
  @Override
  public String toString() {
    return "s3://" + bucket + " at " + base;
  }
}
