package io.castellan.server.kafka.tier.s3;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNullElse;

import io.castellan.server.config.HttpUrl;
import io.castellan.server.kafka.tier.s3.HttpTransport.Response;
import io.castellan.server.kafka.tier.store.StoreConfig;
import io.netty.util.NetUtil;
import java.io.IOException;
import java.io.InputStream;
import java.io.StringReader;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jose4j.json.JsonUtil;
import org.jose4j.lang.JoseException;
import org.jspecify.annotations.Nullable;

/**
 * Loads credentials from where AWS's SDK for Java does. The first source that is set up decides:
 * unlike the SDK, this does not go on to the next if it fails, which would change the broker's
 * identity.
 */
final class CredentialSources implements AutoCloseable {
  private static final String PROVIDERS = "software.amazon.awssdk.auth.credentials.";
  private static final long TIMEOUT_MS = 10_000;
  private static final long METADATA_TIMEOUT_MS = 1_000;
  private static final int MAX_FILE_BYTES = 1 << 20;
  private static final String ECS_HOST = "169.254.170.2";

  /** The sources in the default chain's order, with the SDK's class for each. */
  enum Source {
    PROPERTIES("SystemPropertyCredentialsProvider", "the system properties"),
    VARIABLES("EnvironmentVariableCredentialsProvider", "the environment"),
    WEB_IDENTITY("WebIdentityTokenFileCredentialsProvider", "a web identity token"),
    PROFILE("ProfileCredentialsProvider", "the profile files"),
    CONTAINER("ContainerCredentialsProvider", "the container endpoint"),
    INSTANCE("InstanceProfileCredentialsProvider", "instance metadata"),
    /** Not in the default chain. */
    ANONYMOUS("AnonymousCredentialsProvider", "anonymous access");

    private final String provider;
    private final String description;

    Source(String provider, String description) {
      this.provider = provider;
      this.description = description;
    }
  }

  private final S3Config config;
  private final AwsEnvironment environment;
  private final HttpTransport sts = new HttpTransport(/* useProxy= */ true, true);
  private final HttpTransport local = new HttpTransport(/* useProxy= */ false, true);
  private volatile @Nullable Process helper;

  CredentialSources(S3Config config) {
    this.config = config;
    this.environment = config.environment;
  }

  /** Returns the sources of a provider class or, for null, of the default one; none if unknown. */
  static List<Source> ofProvider(@Nullable String name) {
    boolean chain = name == null || name.equals(PROVIDERS + "DefaultCredentialsProvider");
    return Stream.of(Source.values())
        .filter(
            source ->
                chain ? source != Source.ANONYMOUS : (PROVIDERS + source.provider).equals(name))
        .toList();
  }

  static String providerNames() {
    return Stream.of(Source.values())
        .map(source -> source.provider)
        .collect(Collectors.joining(",", PROVIDERS + "{", "}"));
  }

  Credentials load() throws IOException {
    if (config.staticKeys != null) {
      return config.staticKeys;
    }
    if (config.credentialsFile != null) {
      return readKeysFile(config.credentialsFile);
    }
    for (Source source : config.sources) {
      try {
        Credentials found = load(source);
        if (found != null) {
          return found;
        }
      } catch (IOException | InvalidPathException e) {
        String message = "no credentials from " + source.description + ": " + e.getMessage();
        boolean retriable =
            e instanceof S3Exception s3 ? s3.isRetriable() : e instanceof IOException;
        throw retriable ? new IOException(message) : S3Exception.permanent(message);
      }
    }
    throw S3Exception.permanent(
        "no credentials in "
            + config.sources.stream().map(s -> s.description).collect(Collectors.joining(", "))
            + ". Provide them there, or set "
            + StoreConfig.fullName("aws.access.key.id")
            + " and its secret");
  }

  /** Returns null if the source is not set up. */
  private @Nullable Credentials load(Source source) throws IOException {
    return switch (source) {
      case PROPERTIES ->
          keys(environment::property, "aws.accessKeyId", "aws.secretAccessKey", "aws.sessionToken");
      case VARIABLES ->
          keys(
              environment::variable,
              "AWS_ACCESS_KEY_ID",
              "AWS_SECRET_ACCESS_KEY",
              "AWS_SESSION_TOKEN");
      case WEB_IDENTITY -> {
        String file =
            environment.setting("aws.webIdentityTokenFile", "AWS_WEB_IDENTITY_TOKEN_FILE");
        String role = environment.setting("aws.roleArn", "AWS_ROLE_ARN");
        String session = environment.setting("aws.roleSessionName", "AWS_ROLE_SESSION_NAME");
        yield file == null || role == null ? null : webIdentity(role(role, session), file);
      }
      case PROFILE -> {
        String name = environment.setting("aws.profile", "AWS_PROFILE");
        Map<String, Map<String, String>> profiles = Profiles.read(environment);
        yield name == null && !profiles.containsKey("default")
            ? null
            : profile(requireNonNullElse(name, "default"), profiles, new HashSet<>());
      }
      case CONTAINER -> container();
      case INSTANCE -> instance();
      case ANONYMOUS -> Credentials.ANONYMOUS;
    };
  }

  private static @Nullable Credentials keys(
      Function<String, @Nullable String> values, String id, String secret, String token)
      throws IOException {
    return values.apply(id) == null
        ? null
        : Credentials.of(values.apply(id), values.apply(secret), values.apply(token), null);
  }

  /** Reads Aiven's {@code aws.credentials.file}, whose keys may have their full names. */
  static Credentials readKeysFile(Path file) throws IOException {
    Properties keys = new Properties();
    try {
      keys.load(new StringReader(readFile(file)));
    } catch (IllegalArgumentException e) {
      throw S3Exception.permanent(file + " is not a properties file");
    }
    Function<String, @Nullable String> value =
        key -> keys.getProperty(StoreConfig.fullName(key), keys.getProperty(key));
    return Credentials.of(
        value.apply("aws.access.key.id"),
        value.apply("aws.secret.access.key"),
        value.apply("aws.session.token"),
        null);
  }

  static String readFile(Path file) throws IOException {
    try (InputStream in = Files.newInputStream(file)) {
      return new String(in.readNBytes(MAX_FILE_BYTES), UTF_8);
    } catch (IOException e) {
      throw S3Exception.permanent(
          "cannot read " + file + " (" + e.getClass().getSimpleName() + ")");
    }
  }

  private @Nullable Credentials profile(
      String name, Map<String, Map<String, String>> profiles, Set<String> visited)
      throws IOException {
    Map<String, String> profile = profiles.get(name);
    if (profile == null) {
      throw S3Exception.permanent("there is no profile " + name);
    }
    // A profile may name itself as the source of its role, which then means its keys.
    String arn = visited.add(name) ? profile.get("role_arn") : null;
    if (arn == null) {
      if (profile.containsKey("sso_account_id")) {
        throw S3Exception.permanent("the profile " + name + " uses SSO, which is not supported");
      }
      String command = profile.get("credential_process");
      return command != null
          ? run(command)
          : keys(profile::get, "aws_access_key_id", "aws_secret_access_key", "aws_session_token");
    }
    Map<String, String> role = role(arn, profile.get("role_session_name"));
    String tokenFile = profile.get("web_identity_token_file");
    if (tokenFile != null) {
      return webIdentity(role, tokenFile);
    }
    String parent = profile.get("source_profile");
    Credentials source =
        parent != null
            ? profile(parent, profiles, visited)
            : switch (profile.getOrDefault("credential_source", "")) {
              case "Environment" -> load(Source.VARIABLES);
              case "EcsContainer" -> container();
              case "Ec2InstanceMetadata" -> instance();
              default -> null;
            };
    if (source == null) {
      throw S3Exception.permanent("the profile " + name + " has no credentials to assume its role");
    }
    role.compute("ExternalId", (key, absent) -> profile.get("external_id"));
    role.compute("DurationSeconds", (key, absent) -> profile.get("duration_seconds"));
    return assume("AssumeRole", role, source);
  }

  private Map<String, String> role(String arn, @Nullable String session) {
    String name = requireNonNullElse(session, "castellan-" + environment.clock().wallClockMs());
    return new HashMap<>(Map.of("RoleArn", arn, "RoleSessionName", name));
  }

  private Credentials webIdentity(Map<String, String> role, String tokenFile) throws IOException {
    role.put("WebIdentityToken", readFile(Path.of(tokenFile)).strip());
    return assume("AssumeRoleWithWebIdentity", role, Credentials.ANONYMOUS);
  }

  private Credentials assume(String action, Map<String, String> form, Credentials caller)
      throws IOException {
    form.put("Action", action);
    form.put("Version", "2011-06-15");
    String body = Signer.encodeQuery(form);
    String region =
        requireNonNullElse(environment.setting("aws.region", "AWS_REGION"), config.region);
    HttpUrl url = url(environment.endpoint("sts", region));
    Map<String, String> headers =
        new Signer(region, "sts")
            .sign(
                "POST",
                url,
                Map.of("content-type", "application/x-www-form-urlencoded"),
                Signer.sha256(body),
                caller,
                environment.clock().wallClockMs());
    Response response = sts.send("POST", url, headers, body, TIMEOUT_MS);
    if (!response.isSuccess()) {
      throw S3Exception.of(
          response, form.getOrDefault("WebIdentityToken", ""), caller.sessionToken());
    }
    Xml keys = Xml.parse(response.text()).child(action + "Result").child("Credentials");
    return Credentials.of(
        keys.text("AccessKeyId"),
        keys.text("SecretAccessKey"),
        keys.text("SessionToken"),
        keys.text("Expiration"));
  }

  /** Runs a profile's {@code credential_process}, whose output fits the pipe's buffer. */
  private Credentials run(String command) throws IOException {
    Process process =
        new ProcessBuilder("/bin/sh", "-c", command)
            .redirectError(ProcessBuilder.Redirect.DISCARD)
            .start();
    helper = process;
    try (InputStream output = process.getInputStream()) {
      process.getOutputStream().close();
      if (!process.waitFor(3 * TIMEOUT_MS, TimeUnit.MILLISECONDS)) {
        throw S3Exception.permanent("credential_process took more than " + 3 * TIMEOUT_MS + " ms");
      }
      if (process.exitValue() != 0) {
        throw S3Exception.permanent("credential_process exited with " + process.exitValue());
      }
      return parseJson(new String(output.readNBytes(output.available()), UTF_8), "SessionToken");
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw S3Exception.permanent("interrupted");
    } finally {
      endHelper();
    }
  }

  private void endHelper() {
    Process process = helper;
    if (process != null && process.isAlive()) {
      process.descendants().forEach(ProcessHandle::destroyForcibly);
      process.destroyForcibly();
    }
  }

  private @Nullable Credentials container() throws IOException {
    String path =
        environment.setting(
            "aws.containerCredentialsPath", "AWS_CONTAINER_CREDENTIALS_RELATIVE_URI");
    String host =
        environment.setting("aws.containerServiceEndpoint", "AWS_CONTAINER_SERVICE_ENDPOINT");
    String address =
        path != null
            ? requireNonNullElse(host, "http://" + ECS_HOST) + path
            : environment.setting(
                "aws.containerCredentialsFullUri", "AWS_CONTAINER_CREDENTIALS_FULL_URI");
    if (address == null) {
      return null;
    }
    HttpUrl url = url(address);
    if (path == null && !url.secure() && !isAgent(url.address().host())) {
      throw S3Exception.permanent(url + " must use https, or be on loopback or an agent of AWS's");
    }
    String token =
        environment.setting("aws.containerAuthorizationToken", "AWS_CONTAINER_AUTHORIZATION_TOKEN");
    String tokenFile =
        environment.setting(
            "aws.containerAuthorizationTokenFile", "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE");
    token = tokenFile == null ? token : readFile(Path.of(tokenFile)).strip();
    Map<String, String> headers = token == null ? Map.of() : Map.of("authorization", token);
    return parseJson(get(url, headers, TIMEOUT_MS), "Token");
  }

  /** Returns whether a host is this one, or the agent of ECS or of EKS. */
  static boolean isAgent(String host) {
    InetAddress address = NetUtil.createInetAddressFromIpAddressString(host);
    return address == null
        ? host.equals("localhost")
        : address.isLoopbackAddress()
            || Set.of(ECS_HOST, "169.254.170.23", "fd00:ec2::23")
                .contains(NetUtil.toAddressString(address));
  }

  private @Nullable Credentials instance() throws IOException {
    if (environment.flag("aws.disableEc2Metadata", "AWS_EC2_METADATA_DISABLED")) {
      return null;
    }
    String mode =
        environment.setting(
            "aws.ec2MetadataServiceEndpointMode", "AWS_EC2_METADATA_SERVICE_ENDPOINT_MODE");
    String base =
        requireNonNullElse(
                environment.setting(
                    "aws.ec2MetadataServiceEndpoint", "AWS_EC2_METADATA_SERVICE_ENDPOINT"),
                "IPv6".equalsIgnoreCase(mode) ? "http://[fd00:ec2::254]" : "http://169.254.169.254")
            .replaceFirst("/+$", "");
    Map<String, String> headers = Map.of();
    try {
      Map<String, String> ttl = Map.of("x-aws-ec2-metadata-token-ttl-seconds", "300");
      Response token =
          local.send("PUT", url(base + "/latest/api/token"), ttl, "", METADATA_TIMEOUT_MS);
      headers = Map.of("x-aws-ec2-metadata-token", successful(token).strip());
    } catch (IOException e) {
      // With a hop limit of 1, the token does not reach a container, but IMDSv1's responses do.
      if (environment.flag("aws.disableEc2MetadataV1", "AWS_EC2_METADATA_V1_DISABLED")) {
        throw e;
      }
    }
    String roles = base + "/latest/meta-data/iam/security-credentials/";
    String role = get(url(roles), headers, METADATA_TIMEOUT_MS).lines().findFirst().orElse("");
    return parseJson(get(url(roles + role.strip()), headers, METADATA_TIMEOUT_MS), "Token");
  }

  private String get(HttpUrl url, Map<String, String> headers, long timeoutMs) throws IOException {
    return successful(local.send("GET", url, headers, "", timeoutMs));
  }

  private static String successful(Response response) throws IOException {
    if (!response.isSuccess()) {
      throw S3Exception.of(response.status(), Xml.ABSENT, null);
    }
    return response.text();
  }

  private static HttpUrl url(String text) throws IOException {
    HttpUrl url = AwsEnvironment.parseUrl(text);
    if (url == null) {
      throw S3Exception.permanent("its endpoint is not a valid http or https URL");
    }
    return url;
  }

  private static Credentials parseJson(String json, String tokenField) throws IOException {
    Map<String, Object> fields;
    try {
      fields = JsonUtil.parseJson(json);
    } catch (JoseException e) {
      // The parser's message may quote a key.
      throw S3Exception.permanent("the response is not a JSON object");
    }
    Function<String, @Nullable String> text = key -> fields.get(key) instanceof String s ? s : null;
    return Credentials.of(
        text.apply("AccessKeyId"),
        text.apply("SecretAccessKey"),
        text.apply(tokenField),
        text.apply("Expiration"));
  }

  @Override
  public void close() {
    sts.close();
    local.close();
    endHelper();
  }
}
