package io.castellan.server.aws;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.sun.net.httpserver.HttpServer;
import io.castellan.server.auth.JaasSection;
import io.castellan.server.auth.SaslClientLogin;
import io.castellan.server.config.ConfigException;
import io.castellan.server.json.JsonMappers;
import io.castellan.testing.FreePorts;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import javax.security.auth.callback.Callback;
import javax.security.auth.login.AppConfigurationEntry;
import org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule;
import org.apache.kafka.common.security.oauthbearer.OAuthBearerTokenCallback;
import org.apache.kafka.common.security.oauthbearer.internals.OAuthBearerClientInitialResponse;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.AwsCredentials;
import software.amazon.awssdk.auth.credentials.AwsSessionCredentials;
import software.amazon.msk.auth.iam.IAMOAuthBearerLoginCallbackHandler;
import software.amazon.msk.auth.iam.internals.AWS4SignedPayloadGenerator;
import software.amazon.msk.auth.iam.internals.AuthenticationRequestParams;

/**
 * Compares the login with AWS's library. STS is a server on loopback, and instance metadata is off.
 */
@Tag("slow")
class MskIamLoginTest {
  private static final String BROKER = "b-1.shop.abc123.c2.kafka.eu-west-1.amazonaws.com";
  private static final AwsCredentials KEYS = AwsBasicCredentials.create("DEFAULT", "hunter2");
  private static final AwsCredentials SESSION =
      AwsSessionCredentials.create("TEMP", "hunter2", "a+b/c==");
  private static final DateTimeFormatter DATE = DateTimeFormatter.ofPattern("yyyyMMdd'T'HHmmssX");

  private final Properties original = (Properties) System.getProperties().clone();
  private final List<String> stsRequests = new CopyOnWriteArrayList<>();
  private HttpServer sts;

  @BeforeEach
  void isolate(@TempDir Path directory) throws IOException {
    sts =
        HttpServer.create(
            new InetSocketAddress(InetAddress.getLoopbackAddress(), FreePorts.free()), 0);
    sts.createContext(
        "/",
        exchange -> {
          stsRequests.add(
              exchange.getRequestHeaders().getFirst("Authorization")
                  + new String(exchange.getRequestBody().readAllBytes(), UTF_8));
          byte[] body =
              """
              <AssumeRoleResponse><AssumeRoleResult><Credentials>
              <AccessKeyId>TEMP</AccessKeyId><SecretAccessKey>hunter2</SecretAccessKey>
              <SessionToken>a+b/c==</SessionToken><Expiration>2200-01-01T00:00:00Z</Expiration>
              </Credentials></AssumeRoleResult></AssumeRoleResponse>\
              """
                  .getBytes(UTF_8);
          exchange.sendResponseHeaders(200, body.length);
          exchange.getResponseBody().write(body);
          exchange.close();
        });
    sts.start();
    Path profiles =
        Files.writeString(
            directory.resolve("credentials"),
            "[ops]\naws_access_key_id=TEMP\naws_secret_access_key=hunter2\naws_session_token=a+b/c==\n");
    System.setProperty("aws.disableEc2Metadata", "true");
    System.setProperty("aws.endpointUrlSts", "http://127.0.0.1:" + sts.getAddress().getPort());
    // A request for any other host ends here too.
    System.setProperty("https.proxyHost", "127.0.0.1");
    System.setProperty("https.proxyPort", Integer.toString(sts.getAddress().getPort()));
    System.setProperty("aws.configFile", "/dev/null");
    System.setProperty("aws.sharedCredentialsFile", profiles.toString());
    System.setProperty("aws.accessKeyId", KEYS.accessKeyId());
    System.setProperty("aws.secretAccessKey", KEYS.secretAccessKey());
    System.setProperty("aws.region", "ap-south-1");
  }

  @AfterEach
  void restore() {
    sts.stop(0);
    System.getProperties()
        .keySet()
        .removeIf(key -> key.toString().matches("(aws|https|software)\\..*"));
    System.getProperties().putAll(original);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        BROKER,
        "boot-abc.c1.kafka-serverless.us-gov-west-1.amazonaws.com",
        "b-2.us-east-1.x.c3.kafka.cn-north-1.amazonaws.com.cn",
        "kafka.eu-west-2.example.com",
        "kafka.my-rack-1.example.com",
        "127.0.0.1"
      })
  void signsAsAwsDoes(String host) throws Exception {
    assertSigns(host, "", KEYS);
    assertSigns(host, "awsProfileName=ops", SESSION);
  }

  @ParameterizedTest
  @CsvSource({
    "'', DEFAULT/.*RoleSessionName=aws-msk-iam-auth",
    "awsStsRegion=eu-west-3 awsRoleSessionName=me awsRoleExternalId=xy awsRoleAccessKeyId=OWN awsRoleSecretAccessKey=s, OWN/.*/eu-west-3/sts/.*RoleSessionName=me&ExternalId=xy"
  })
  void assumesARole(String options, String request) throws Exception {
    assertSigns(BROKER, "awsRoleArn=\"arn:aws:iam::123456789012:role/r\" " + options, SESSION);
    assertTrue(stsRequests.get(0).matches(".*Credential=" + request), stsRequests::toString);
  }

  @Test
  void bearerTokenIsThatOfAws() throws Exception {
    var handler = new IAMOAuthBearerLoginCallbackHandler();
    handler.configure(
        Map.of(),
        "OAUTHBEARER",
        List.of(
            new AppConfigurationEntry(
                OAuthBearerLoginModule.class.getName(),
                AppConfigurationEntry.LoginModuleControlFlag.REQUIRED,
                Map.of("awsProfileName", "ops"))));
    Map<String, String> expected;
    do {
      var callback = new OAuthBearerTokenCallback();
      handler.handle(new Callback[] {callback});
      expected = parts(callback.token().value());
    } while (isShortened(requireNonNull(expected.get("X-Amz-Expires"))));
    handler.close();

    byte[] message =
        sign(
            "OAUTHBEARER",
            "localhost",
            "awsProfileName=ops",
            requireNonNull(expected.get("X-Amz-Date")));

    assertEquals(expected, parts(new OAuthBearerClientInitialResponse(message).tokenValue()));
  }

  @Test
  void missingProfileGivesNoOtherIdentityUnlessAsked() throws Exception {
    SaslClientLogin login = MskIamLogin.create("AWS_MSK_IAM", jaas("awsProfileName=typo"));
    String message = String.valueOf(assertThrows(IOException.class, login::logIn).getMessage());
    assertTrue(message.contains("of profile typo") && !message.contains("hunter2"), message);
    assertSigns(BROKER, "awsProfileName=typo awsAddDefaultProviders=true", KEYS);
    assertThrows(
        ConfigException.class,
        () -> MskIamLogin.create("AWS_MSK_IAM", jaas("awsRoleAccessKeyId=a")));
  }

  private static void assertSigns(String host, String options, AwsCredentials keys)
      throws Exception {
    JsonNode expected;
    do {
      expected =
          JsonMappers.DEFAULT.readTree(
              new AWS4SignedPayloadGenerator()
                  .signedPayload(AuthenticationRequestParams.create(host, keys, "castellan")));
    } while (isShortened(expected.path("x-amz-expires").asText()));
    assertEquals(
        expected,
        JsonMappers.DEFAULT.readTree(
            sign("AWS_MSK_IAM", host, options, expected.path("x-amz-date").asText())));
  }

  /** AWS's library reads the clock twice, and takes the difference off the validity. */
  private static boolean isShortened(String seconds) {
    return seconds.matches("8\\d\\d");
  }

  private static byte[] sign(String mechanism, String host, String options, String date)
      throws IOException {
    Clock clock = Clock.fixed(DATE.parse(date, Instant::from), ZoneOffset.UTC);
    return new MskIamLogin(mechanism, jaas(options), clock)
        .newExchange(host)
        .evaluateChallenge(new byte[0]);
  }

  private static JaasSection jaas(String options) {
    return JaasSection.parse(
        "KafkaClient", "software.amazon.msk.auth.iam.IAMLoginModule required " + options + ";");
  }

  /** Returns the address and the encoded parameters of a token's URL. */
  private static Map<String, String> parts(String token) {
    Map<String, String> parts = new TreeMap<>();
    for (String part : new String(Base64.getUrlDecoder().decode(token), UTF_8).split("[?&]", -1)) {
      String[] pair = part.split("=", 2);
      parts.put(pair[0], pair[pair.length - 1]);
    }
    parts.replace("User-Agent", "any");
    return parts;
  }
}
