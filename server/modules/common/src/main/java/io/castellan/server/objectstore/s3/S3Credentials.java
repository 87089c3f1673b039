package io.castellan.server.objectstore.s3;

import static io.castellan.server.objectstore.StoreConfig.fullName;
import static java.util.Objects.requireNonNullElse;

import io.castellan.server.aws.AwsEnvironment;
import io.castellan.server.config.ConfigException;
import io.castellan.server.lane.Clock;
import io.castellan.server.objectstore.StoreConfig;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import software.amazon.awssdk.auth.credentials.AnonymousCredentialsProvider;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.AwsCredentials;
import software.amazon.awssdk.auth.credentials.AwsCredentialsProvider;
import software.amazon.awssdk.auth.credentials.AwsSessionCredentials;
import software.amazon.awssdk.auth.credentials.ContainerCredentialsProvider;
import software.amazon.awssdk.auth.credentials.DefaultCredentialsProvider;
import software.amazon.awssdk.auth.credentials.EnvironmentVariableCredentialsProvider;
import software.amazon.awssdk.auth.credentials.InstanceProfileCredentialsProvider;
import software.amazon.awssdk.auth.credentials.ProfileCredentialsProvider;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;
import software.amazon.awssdk.auth.credentials.SystemPropertyCredentialsProvider;
import software.amazon.awssdk.auth.credentials.WebIdentityTokenFileCredentialsProvider;
import software.amazon.awssdk.profiles.ProfileFileSupplier;

/** Chooses one of the SDK's credential providers by the {@code aws.*} keys. */
final class S3Credentials {
  static final String ACCESS_KEY = "aws.access.key.id";
  static final String SECRET_KEY = "aws.secret.access.key";
  static final String TOKEN = "aws.session.token";

  private static final String FILE = "aws.credentials.file";
  private static final String PROVIDER = "aws.credentials.provider.class";
  private static final String PACKAGE = "software.amazon.awssdk.auth.credentials.";
  private static final Map<String, Supplier<AwsCredentialsProvider>> PROVIDERS =
      Map.of(
          "DefaultCredentialsProvider",
              () ->
                  DefaultCredentialsProvider.builder()
                      .profileFile(ProfileFileSupplier.defaultSupplier())
                      .build(),
          "SystemPropertyCredentialsProvider", SystemPropertyCredentialsProvider::create,
          "EnvironmentVariableCredentialsProvider", EnvironmentVariableCredentialsProvider::create,
          "WebIdentityTokenFileCredentialsProvider",
              WebIdentityTokenFileCredentialsProvider::create,
          "ProfileCredentialsProvider",
              () ->
                  ProfileCredentialsProvider.builder()
                      .profileFile(ProfileFileSupplier.defaultSupplier())
                      .build(),
          "ContainerCredentialsProvider", ContainerCredentialsProvider::create,
          "InstanceProfileCredentialsProvider", InstanceProfileCredentialsProvider::create,
          "AnonymousCredentialsProvider", AnonymousCredentialsProvider::create);

  private S3Credentials() {}

  /** Checks the keys, and returns what creates their provider. Only that may contact a server. */
  static Supplier<AwsCredentialsProvider> parse(StoreConfig config, String region, Clock clock) {
    List<String> given =
        Stream.of(ACCESS_KEY, FILE, PROVIDER)
            .filter(key -> config.optional(key) != null)
            .map(StoreConfig::fullName)
            .toList();
    if (given.size() > 1) {
      throw new ConfigException(String.join(" and ", given) + " exclude each other. Keep one");
    }
    if (config.optional(ACCESS_KEY) != null || config.optional(SECRET_KEY) != null) {
      AwsCredentials keys =
          keys(
              config.required(ACCESS_KEY, "the id that belongs to " + fullName(SECRET_KEY)),
              config.required(SECRET_KEY, "the secret that belongs to " + fullName(ACCESS_KEY)),
              requireNonNullElse(config.optional(TOKEN), ""));
      return () -> StaticCredentialsProvider.create(keys);
    }
    if (config.optional(FILE) != null) {
      try {
        KeysFile file = new KeysFile(config.path(FILE, "a file"), clock);
        return () -> file;
      } catch (IOException e) {
        throw config.invalid(
            FILE,
            e.getMessage() + ". Use a properties file with " + ACCESS_KEY + " and " + SECRET_KEY);
      }
    }
    String name =
        requireNonNullElse(config.optional(PROVIDER), PACKAGE + "DefaultCredentialsProvider");
    Supplier<AwsCredentialsProvider> provider =
        name.startsWith(PACKAGE) ? PROVIDERS.get(name.substring(PACKAGE.length())) : null;
    if (provider == null) {
      throw config.invalid(
          PROVIDER,
          "Castellan loads no other provider class. Remove the key to try AWS's usual sources in"
              + " order, or use one of "
              + PROVIDERS.keySet().stream()
                  .sorted()
                  .collect(Collectors.joining(",", PACKAGE + "{", "}")));
    }
    return () -> {
      AwsEnvironment.configureSts(region);
      return provider.get();
    };
  }

  static AwsCredentials keys(String id, String secret, String token) {
    return token.isEmpty()
        ? AwsBasicCredentials.create(id, secret)
        : AwsSessionCredentials.create(id, secret, token);
  }
}
