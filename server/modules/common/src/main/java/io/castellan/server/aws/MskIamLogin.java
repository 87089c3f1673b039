package io.castellan.server.aws;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.castellan.server.auth.JaasSection;
import io.castellan.server.auth.SaslClientLogin;
import io.castellan.server.auth.oauth.OAuthBearerClientLogin;
import io.castellan.server.config.KafkaClientSecurityConfig;
import io.castellan.server.json.JsonFactories;
import java.io.IOException;
import java.time.Clock;
import java.time.Duration;
import java.util.Base64;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.security.sasl.SaslException;
import software.amazon.awssdk.auth.credentials.AwsCredentials;
import software.amazon.awssdk.http.SdkHttpMethod;
import software.amazon.awssdk.http.SdkHttpRequest;
import software.amazon.awssdk.http.auth.aws.signer.AwsV4FamilyHttpSigner.AuthLocation;
import software.amazon.awssdk.http.auth.aws.signer.AwsV4HttpSigner;
import software.amazon.awssdk.regions.Region;

/**
 * Amazon MSK's IAM login: a presigned request for {@code kafka-cluster:Connect}, which AWS_MSK_IAM
 * sends as JSON and OAUTHBEARER as a URL. Each login is signed again, because a session lasts only
 * as long as its credentials.
 */
public final class MskIamLogin implements SaslClientLogin {
  private static final String VERSION = "2020_10_22";
  private static final String USER_AGENT = "castellan";
  private static final Duration VALIDITY = Duration.ofMinutes(15);

  /** The last label of this form, since the cluster's own name comes earlier and may look alike. */
  private static final Pattern REGION_IN_HOST =
      Pattern.compile(".*\\.([a-z]{2,4}(?:-[a-z]+)+-\\d+)(\\..*)");

  private final String mechanism;
  private final MskCredentials credentials;
  private final Optional<String> defaultRegion;
  private final Clock clock;

  MskIamLogin(String mechanism, JaasSection jaas, Clock clock) {
    this.mechanism = mechanism;
    this.clock = clock;
    credentials = new MskCredentials(jaas);
    defaultRegion =
        AwsEnvironment.region(jaas.option(MskCredentials.PROFILE))
            .or(() -> AwsEnvironment.region(null));
  }

  /** Checks the options, without contacting any server. */
  public static SaslClientLogin create(String mechanism, JaasSection jaas) {
    return new MskIamLogin(mechanism, jaas, Clock.systemUTC());
  }

  @Override
  public String mechanism() {
    return mechanism;
  }

  @Override
  public void logIn() throws IOException {
    credentials.get();
  }

  @Override
  public ClientExchange newExchange(String host) throws SaslException {
    String region = regionOf(host);
    if (mechanism.equals(KafkaClientSecurityConfig.IAM_MECHANISM)) {
      var signed = presign(host, region).rawQueryParameters();
      return new Exchange(
          JsonFactories.writeObject(json -> {
            json.writeStringField("version", VERSION);
            json.writeStringField("host", host);
            json.writeStringField("user-agent", USER_AGENT);
            for (var each : signed.entrySet()) {
              json.writeStringField(each.getKey().toLowerCase(Locale.ROOT), each.getValue().get(0));
            }
          }));
    }
    String url =
        presign("kafka." + region + ".amazonaws.com", region).getUri()
            + "&User-Agent="
            + USER_AGENT;
    return OAuthBearerClientLogin.withToken(
            Base64.getUrlEncoder().withoutPadding().encodeToString(url.getBytes(UTF_8)))
        .newExchange(host);
  }

  private String regionOf(String host) throws SaslException {
    Matcher name = REGION_IN_HOST.matcher(host.toLowerCase(Locale.ROOT));
    if (name.matches()
        && (name.group(2).startsWith(".amazonaws.")
            || Region.regions().contains(Region.of(name.group(1))))) {
      return name.group(1);
    }
    return defaultRegion.orElseThrow(() ->
        new SaslException(
            "the IAM login needs a region, and the name " + host + " has none. Set AWS_REGION"));
  }

  private SdkHttpRequest presign(String host, String region) throws SaslException {
    SdkHttpRequest connect =
        SdkHttpRequest.builder()
            .method(SdkHttpMethod.GET)
            .protocol("https")
            .host(host)
            .putRawQueryParameter("Action", "kafka-cluster:Connect")
            .build();
    AwsCredentials identity = credentials.get();
    return AwsV4HttpSigner.create()
        .sign(request ->
            request
                .identity(identity)
                .request(connect)
                .putProperty(AwsV4HttpSigner.SERVICE_SIGNING_NAME, "kafka-cluster")
                .putProperty(AwsV4HttpSigner.REGION_NAME, region)
                .putProperty(AwsV4HttpSigner.AUTH_LOCATION, AuthLocation.QUERY_STRING)
                .putProperty(AwsV4HttpSigner.EXPIRATION_DURATION, VALIDITY)
                .putProperty(AwsV4HttpSigner.SIGNING_CLOCK, clock))
        .request();
  }

  @Override
  public String toString() {
    return "IAM login";
  }

  /** The broker's response has only a request id. It reports a refusal with an error code. */
  private static final class Exchange implements ClientExchange {
    private final byte[] payload;
    private boolean sent;

    Exchange(byte[] payload) {
      this.payload = payload;
    }

    @Override
    public byte[] evaluateChallenge(byte[] challenge) {
      sent = true;
      return payload;
    }

    @Override
    public boolean isComplete() {
      return sent;
    }
  }
}
