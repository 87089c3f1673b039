package io.castellan.server.objectstore.s3;

import static io.castellan.server.objectstore.s3.S3Fixture.assertFails;
import static io.castellan.server.objectstore.s3.ScriptedServer.response;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.castellan.server.objectstore.s3.ScriptedServer.Seen;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Properties;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Each case looks at the access key with which a request reaches S3. */
@Timeout(50)
class CredentialSourcesTest {
  private static final long HOUR_MS = 3_600_000;
  private static final String ROLES = "GET /latest/meta-data/iam/security-credentials/";

  private final S3Fixture fixture = new S3Fixture();
  private final ScriptedServer issuer = fixture.issuer;
  private final Properties settings = System.getProperties();
  private long lifetimeMs = HOUR_MS;
  @TempDir Path home;

  @BeforeEach
  void removeStaticKeys() throws IOException {
    fixture.keys.keySet().removeIf(key -> key.startsWith("aws."));
    settings.put("aws.configFile", home.resolve(".aws/config").toString());
    settings.put("aws.sharedCredentialsFile", home.resolve(".aws/credentials").toString());
    settings.putAll(Map.of("aws.profile", "default", "aws.region", ""));
    assumeTrue(
        Stream.of("AWS_ACCESS_KEY_ID", "AWS_ROLE_ARN", "AWS_CONTAINER_CREDENTIALS_FULL_URI")
            .map(System::getenv)
            .allMatch(Objects::isNull),
        "the environment has credentials");
    Files.createDirectory(home.resolve(".aws"));
  }

  @AfterEach
  void close() throws IOException {
    fixture.close();
  }

  @Test
  void sourcesAreTriedInAwsOrder() throws IOException {
    assertFails("no credentials: ", this::keyUsed);
    assertEquals(List.of(), issuer.lines());

    settings.put("aws.disableEc2Metadata", "false");
    issuer.respond(response(200, "session"), response(200, "broker\n"), json("INSTANCE"));
    assertEquals("INSTANCE", keyUsed());
    assertEquals(List.of("PUT /latest/api/token", ROLES, ROLES + "broker"), issuer.lines());
    assertEquals("session", last(issuer).header("x-aws-ec2-metadata-token"));
    assertEquals("token-INSTANCE", last(fixture.s3).header("x-amz-security-token"));

    settings.put("aws.containerCredentialsPath", "/v2/credentials/1");
    issuer.respond(json("CONTAINER"));
    assertEquals("CONTAINER", keyUsed());
    assertEquals("GET /v2/credentials/1", last(issuer).line());

    write(".aws/credentials", "[default]\naws_access_key_id = PROFILE\naws_secret_access_key=s");
    assertEquals("PROFILE", keyUsed());

    settings.put("aws.webIdentityTokenFile", write("token", "a.b+c\n"));
    settings.putAll(Map.of("aws.roleArn", "arn:r", "aws.roleSessionName", "n"));
    issuer.respond(sts("AssumeRoleWithWebIdentity", "WEB"));
    assertEquals("WEB", keyUsed());
    assertTrue(
        last(issuer).body().contains("RoleArn=arn%3Ar&RoleSessionName=n&WebIdentityToken=a.b%2Bc"));
    assertEquals("", last(issuer).header("authorization"));

    settings.putAll(Map.of("aws.accessKeyId", "PROPERTY", "aws.secretAccessKey", "s"));
    assertEquals("PROPERTY", keyUsed());

    String providers = "software.amazon.awssdk.auth.credentials.";
    fixture.keys.put("aws.credentials.provider.class", providers + "ProfileCredentialsProvider");
    assertEquals("PROFILE", keyUsed());
    fixture.keys.put("aws.credentials.provider.class", providers + "AnonymousCredentialsProvider");
    assertEquals("", keyUsed());
  }

  @Test
  void instanceMetadataWithoutATokenIsUsedUnlessThatIsDisabled() throws IOException {
    settings.put("aws.disableEc2Metadata", "false");
    issuer.respond(response(403, ""), response(200, "broker"), json("V1"), response(403, ""));
    assertEquals("V1", keyUsed());

    settings.put("aws.disableEc2MetadataV1", "true");
    assertFails("no credentials: ", this::keyUsed);
  }

  @Test
  void containerEndpointGetsItsToken() throws IOException {
    settings.put("aws.containerCredentialsFullUri", issuer.url() + "/v1");
    settings.put("aws.containerAuthorizationTokenFile", write("token", "pod"));
    issuer.respond(json("POD"));
    assertEquals("POD", keyUsed());
    assertEquals("pod", last(issuer).header("authorization"));
  }

  @Test
  void profileMayAssumeARoleOrRunAProcess() throws IOException {
    write(".aws/credentials", "[base]\naws_access_key_id=BASE ; note\naws_secret_access_key=s\n");
    String printed =
        write("printed", "{\"Version\":1,\"AccessKeyId\":\"RUN\",\"SecretAccessKey\":\"s\"}");
    write(
        ".aws/config",
        """
        [profile base]
        aws_access_key_id = LOSES
        [profile broker] # note
        role_arn = arn:r
        s3 =
          role_arn = nested
        source_profile = base
        external_id = x
        [profile helper]
        credential_process = cat '%s'
        [profile loop]
        role_arn = arn:r
        source_profile = loop
        [profile person]
        sso_account_id = 1
        """
            .formatted(printed));

    settings.put("aws.profile", "broker");
    issuer.respond(sts("AssumeRole", "ROLE"));
    assertEquals("ROLE", keyUsed());
    assertTrue(last(issuer).body().matches("Action=AssumeRole&.*RoleArn=arn%3Ar&.*ExternalId=x"));
    assertTrue(last(issuer).header("authorization").matches(".*=BASE/\\d+/eu-west-1/sts/.*"));
    settings.put("aws.profile", "helper");
    assertEquals("RUN", keyUsed());
    for (var refusal : Map.of("loop", "Circular", "person", "sso", "typo", "typo").entrySet()) {
      settings.put("aws.profile", refusal.getKey());
      assertFails(refusal.getValue(), this::keyUsed);
    }
  }

  @Test
  void failingSourceIsReportedWithoutItsSecrets() throws IOException {
    settings.putAll(
        Map.of("aws.webIdentityTokenFile", write("token", "hunter2"), "aws.roleArn", "r"));
    settings.put("aws.containerCredentialsPath", "/c");
    String refusal = "<Error><Code>InvalidIdentityToken</Code><Message>Too old</Message></Error>";
    issuer.respond(
        response(400, "<ErrorResponse>" + refusal + "</ErrorResponse>"),
        response(200, "{\"SecretAccessKey\": hunter2}"));
    assertFails("Too old", this::keyUsed);
  }

  @Test
  void stsIsReachedThroughTheProxyForHttps() throws IOException {
    settings.putAll(Map.of("aws.webIdentityTokenFile", write("token", "t"), "aws.roleArn", "r"));
    settings.put("aws.endpointUrlSts", "https://sts.localhost:" + issuer.port());
    S3Fixture.proxy("https", issuer);
    assertFails("no credentials: ", this::keyUsed);
    assertEquals("CONNECT sts.localhost:" + issuer.port(), last(issuer).line());
  }

  @Test
  void temporaryCredentialsAreKeptUntilTheyAreAboutToExpire() throws IOException {
    settings.put("aws.containerCredentialsPath", "/c");
    S3Store store = fixture.open();
    lifetimeMs = 30_000;
    issuer.respond(json("FIRST"));
    assertEquals("FIRST", keyUsed(store));

    lifetimeMs = HOUR_MS;
    issuer.respond(json("SECOND"), json("THIRD"));
    assertEquals("SECOND", keyUsed(store));
    assertEquals("SECOND", keyUsed(store));
  }

  @Test
  void closeEndsACallThatWaitsForCredentials() throws Exception {
    settings.putAll(Map.of("aws.webIdentityTokenFile", write("token", "t"), "aws.roleArn", "r"));
    // The search outlives the fixture's settings, so it must have no other source to go on to.
    fixture.keys.put(
        "aws.credentials.provider.class",
        "software.amazon.awssdk.auth.credentials.WebIdentityTokenFileCredentialsProvider");
    S3Store store = fixture.open();
    issuer.respond("");
    CompletableFuture<String> call =
        CompletableFuture.supplyAsync(
            () -> assertFails("the store is closed", () -> store.get("k", 0)),
            task -> new Thread(task).start());
    issuer.arrivals.acquire();

    store.close();
    call.get(20, SECONDS);
  }

  @Test
  void credentialsFileIsReadAgain() throws IOException {
    fixture.keys.put(
        "aws.credentials.file", write("keys", "aws.access.key.id=OLD\naws.secret.access.key=s"));
    S3Store store = fixture.open();
    assertEquals("OLD", keyUsed(store));

    write("keys", "");
    fixture.clock.advanceMs(10_000);
    assertEquals("OLD", keyUsed(store));

    write(
        "keys",
        "rsm.config.storage.aws.access.key.id=NEW\naws.secret.access.key=s\naws.session.token=t");
    fixture.clock.advanceMs(10_000);
    assertEquals("NEW", keyUsed(store));
    assertEquals("t", last(fixture.s3).header("x-amz-security-token"));
  }

  private String keyUsed() throws IOException {
    return keyUsed(fixture.open());
  }

  private String keyUsed(S3Store store) throws IOException {
    fixture.s3.respond(response(200, ""));
    store.get("k", 0);
    return last(fixture.s3).header("authorization").replaceFirst(".*Credential=(\\w+)/.*", "$1");
  }

  private static Seen last(ScriptedServer server) {
    return server.seen.get(server.seen.size() - 1);
  }

  private String write(String name, String text) throws IOException {
    return Files.writeString(home.resolve(name), text).toString();
  }

  private Instant expiry() {
    return Instant.now().plusMillis(lifetimeMs);
  }

  private String json(String key) {
    return response(
        200,
        "{\"AccessKeyId\":\"%s\",\"SecretAccessKey\":\"s\",\"Token\":\"token-%s\",\"Expiration\":\"%s\"}"
            .formatted(key, key, expiry()));
  }

  private String sts(String action, String key) {
    String keys =
        "<AccessKeyId>"
            + key
            + "</AccessKeyId><SecretAccessKey>s</SecretAccessKey><SessionToken>t</SessionToken>"
            + ("<Expiration>" + expiry() + "</Expiration>");
    return response(
        200,
        "<AResponse><AResult><Credentials>".replace("<A", "<" + action)
            + keys
            + "</Credentials></AResult></AResponse>".replace("</A", "</" + action));
  }
}
