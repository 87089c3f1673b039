package io.castellan.server.aws;

import static java.util.Objects.requireNonNullElse;

import io.castellan.server.auth.JaasSection;
import io.castellan.server.config.ConfigException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import javax.security.sasl.SaslException;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.AwsCredentials;
import software.amazon.awssdk.auth.credentials.AwsCredentialsProvider;
import software.amazon.awssdk.auth.credentials.AwsCredentialsProviderChain;
import software.amazon.awssdk.auth.credentials.AwsSessionCredentials;
import software.amazon.awssdk.auth.credentials.DefaultCredentialsProvider;
import software.amazon.awssdk.auth.credentials.ProfileCredentialsProvider;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;
import software.amazon.awssdk.profiles.ProfileFileSupplier;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.sts.StsClient;
import software.amazon.awssdk.services.sts.StsClientBuilder;
import software.amazon.awssdk.services.sts.auth.StsAssumeRoleCredentialsProvider;

/** Finds credentials by the JAAS options of AWS's library aws-msk-iam-auth. Thread-safe. */
final class MskCredentials {
  static final String PROFILE = "awsProfileName";

  private static final String ROLE = "awsRoleArn";
  private static final String ACCESS_KEY = "awsRoleAccessKeyId";
  private static final String SECRET_KEY = "awsRoleSecretAccessKey";

  /** That of AWS's library. It is part of the principal, which policies and quotas may name. */
  private static final String SESSION_NAME = "aws-msk-iam-auth";

  private static final Duration STS_TIMEOUT = Duration.ofSeconds(20);

  private final JaasSection jaas;
  private @Nullable AwsCredentialsProvider provider;

  /** Checks the options, without contacting any server. */
  MskCredentials(JaasSection jaas) {
    this.jaas = jaas;
    if ((has(ACCESS_KEY) || has(SECRET_KEY))
        && !(has(ACCESS_KEY) && has(SECRET_KEY) && has(ROLE))) {
      throw new ConfigException(
          "sasl.jaas.config: %s and %s need each other and %s"
              .formatted(ACCESS_KEY, SECRET_KEY, ROLE));
    }
  }

  /** May block. The SDK keeps temporary credentials, and replaces them before they expire. */
  AwsCredentials get() throws SaslException {
    try {
      return AwsEnvironment.isolated(() -> provider().resolveCredentials());
    } catch (RuntimeException e) {
      String source =
          has(PROFILE)
              ? "of profile " + jaas.option(PROFILE)
              : has(ROLE)
                  ? "of role " + jaas.option(ROLE)
                  : "from AWS's variables, profile or role";
      throw new SaslException(
          "Cannot get the credentials " + source + " for the IAM login: " + e.getMessage());
    }
  }

  /**
   * The order is that of AWS's library. That goes on to the default sources if a named one fails,
   * and so to another identity, which here has to be asked for.
   */
  private synchronized AwsCredentialsProvider provider() {
    if (provider == null) {
      AwsEnvironment.configureSts(AwsEnvironment.region(jaas.option(PROFILE)).orElse(null));
      List<AwsCredentialsProvider> sources = new ArrayList<>();
      if (has(PROFILE)) {
        sources.add(
            ProfileCredentialsProvider.builder()
                .profileName(jaas.option(PROFILE))
                .profileFile(ProfileFileSupplier.defaultSupplier())
                .build());
      }
      if (has(ROLE)) {
        sources.add(role());
      }
      if (sources.isEmpty() || Boolean.parseBoolean(jaas.option("awsAddDefaultProviders"))) {
        sources.add(defaults());
      }
      provider =
          sources.size() == 1
              ? sources.get(0)
              : AwsCredentialsProviderChain.builder().credentialsProviders(sources).build();
    }
    return provider;
  }

  private AwsCredentialsProvider role() {
    StsClientBuilder sts =
        StsClient.builder()
            .region(
                Region.of(requireNonNullElse(jaas.option("awsStsRegion"), Region.AWS_GLOBAL.id())))
            .credentialsProvider(
                has(ACCESS_KEY) ? StaticCredentialsProvider.create(keys()) : defaults())
            .httpClientBuilder(
                AwsHttpService.builder(/* secure= */ true).useIdleConnectionReaper(false))
            .overrideConfiguration(options -> options.apiCallTimeout(STS_TIMEOUT));
    if (Boolean.parseBoolean(jaas.option("awsShouldUseFips"))) {
      sts.fipsEnabled(true);
    }
    return StsAssumeRoleCredentialsProvider.builder()
        .stsClient(sts.build())
        .refreshRequest(request ->
            request
                .roleArn(jaas.option(ROLE))
                .roleSessionName(
                    requireNonNullElse(jaas.option("awsRoleSessionName"), SESSION_NAME))
                .externalId(jaas.option("awsRoleExternalId")))
        .build();
  }

  private AwsCredentials keys() {
    String token = jaas.option("awsRoleSessionToken");
    return token == null
        ? AwsBasicCredentials.create(jaas.option(ACCESS_KEY), jaas.option(SECRET_KEY))
        : AwsSessionCredentials.create(jaas.option(ACCESS_KEY), jaas.option(SECRET_KEY), token);
  }

  private static AwsCredentialsProvider defaults() {
    return DefaultCredentialsProvider.builder()
        .profileFile(ProfileFileSupplier.defaultSupplier())
        .build();
  }

  private boolean has(String option) {
    return jaas.option(option) != null;
  }
}
