package io.castellan.server.kafka.tier.s3;

import static io.castellan.server.kafka.tier.s3.S3Fixture.assertFails;
import static io.castellan.server.kafka.tier.s3.ScriptedServer.CLOSE;
import static io.castellan.server.kafka.tier.s3.ScriptedServer.error;
import static io.castellan.server.kafka.tier.s3.ScriptedServer.response;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.kafka.tier.s3.ScriptedServer.Seen;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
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
  private final Map<String, String> variables = fixture.variables;
  @TempDir Path home;

  @BeforeEach
  void removeStaticKeys() throws IOException {
    fixture.keys.keySet().removeIf(key -> key.startsWith("aws."));
    fixture.properties.put("user.home", home.toString());
    Files.createDirectory(home.resolve(".aws"));
  }

  @AfterEach
  void close() throws IOException {
    fixture.close();
  }

  @Test
  void sourcesAreTriedInAwsOrder() throws IOException {
    assertFails("no credentials in the system properties, the environment,", this::keyUsed);
    assertEquals(List.of(), issuer.lines());

    variables.remove("AWS_EC2_METADATA_DISABLED");
    issuer.respond(response(200, "session"), response(200, "broker\n"), json("INSTANCE"));
    assertEquals("INSTANCE", keyUsed());
    assertEquals(List.of("PUT /latest/api/token", ROLES, ROLES + "broker"), issuer.lines());
    assertEquals("300", issuer.seen.get(0).header("x-aws-ec2-metadata-token-ttl-seconds"));
    assertEquals("session", last(issuer).header("x-aws-ec2-metadata-token"));
    assertEquals("token-INSTANCE", last(fixture.s3).header("x-amz-security-token"));

    variables.put("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI", "/v2/credentials/1");
    issuer.respond(json("CONTAINER"));
    assertEquals("CONTAINER", keyUsed());
    assertEquals("GET /v2/credentials/1", last(issuer).line());

    write(".aws/credentials", "[default]\naws_access_key_id = PROFILE\naws_secret_access_key=s");
    assertEquals("PROFILE", keyUsed());

    variables.put("AWS_WEB_IDENTITY_TOKEN_FILE", write("token", "a.b+c\n"));
    variables.putAll(Map.of("AWS_ROLE_ARN", "arn:r", "AWS_ROLE_SESSION_NAME", "n"));
    issuer.respond(sts("AssumeRoleWithWebIdentity", "WEB"));
    assertEquals("WEB", keyUsed());
    assertEquals(
        "Action=AssumeRoleWithWebIdentity&RoleArn=arn%3Ar&RoleSessionName=n&Version=2011-06-15"
            + "&WebIdentityToken=a.b%2Bc",
        last(issuer).body());
    assertEquals("", last(issuer).header("authorization"));

    variables.putAll(Map.of("AWS_ACCESS_KEY_ID", "VARIABLE", "AWS_SECRET_ACCESS_KEY", "s"));
    assertEquals("VARIABLE", keyUsed());

    fixture.properties.putAll(Map.of("aws.accessKeyId", "PROPERTY", "aws.secretAccessKey", "s"));
    assertEquals("PROPERTY", keyUsed());

    String providers = "software.amazon.awssdk.auth.credentials.";
    fixture.keys.put("aws.credentials.provider.class", providers + "ProfileCredentialsProvider");
    assertEquals("PROFILE", keyUsed());
    fixture.keys.put("aws.credentials.provider.class", providers + "AnonymousCredentialsProvider");
    assertEquals("", keyUsed());
  }

  @Test
  void instanceMetadataWithoutATokenIsUsedUnlessThatIsDisabled() throws IOException {
    variables.remove("AWS_EC2_METADATA_DISABLED");
    issuer.respond(CLOSE, response(200, "broker"), json("V1"), response(403, ""));
    assertEquals("V1", keyUsed());

    variables.put("AWS_EC2_METADATA_V1_DISABLED", "true");
    assertFails("no credentials from instance metadata: (HTTP 403)", this::keyUsed);
  }

  @Test
  void containerTokenIsSentOnlyToAnAgentOrOverTls() throws IOException {
    variables.put("AWS_CONTAINER_CREDENTIALS_FULL_URI", issuer.url() + "/v1");
    variables.put("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE", write("token", "pod\n"));
    issuer.respond(json("POD"));
    assertEquals("POD", keyUsed());
    assertEquals("pod", last(issuer).header("authorization"));

    write("token", "hunter2\r\nHost: other");
    assertFails("authorization is not printable ASCII", this::keyUsed);
    assertTrue(CredentialSources.isAgent("fd00:ec2:0::23"));
    assertFalse(CredentialSources.isAgent("192.0.2.1"));
    assertFalse(CredentialSources.isAgent("127.0.0.1.example.com"));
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

    variables.put("AWS_PROFILE", "broker");
    issuer.respond(sts("AssumeRole", "ROLE"));
    assertEquals("ROLE", keyUsed());
    assertTrue(last(issuer).body().startsWith("Action=AssumeRole&ExternalId=x&RoleArn=arn%3Ar&"));
    assertTrue(last(issuer).header("authorization").matches(".*=BASE/\\d+/eu-west-1/sts/.*"));
    variables.put("AWS_PROFILE", "helper");
    assertEquals("RUN", keyUsed());
    for (var refusal :
        Map.of("loop", "no credentials to assume", "person", "SSO", "typo", "no profile typo")
            .entrySet()) {
      variables.put("AWS_PROFILE", refusal.getKey());
      assertFails(refusal.getValue(), this::keyUsed);
    }
  }

  @Test
  void failingSourceIsReportedWithoutItsSecretsAndNotSkipped() throws IOException {
    variables.putAll(
        Map.of("AWS_WEB_IDENTITY_TOKEN_FILE", write("token", "hunter2"), "AWS_ROLE_ARN", "r"));
    variables.put("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI", "/c");
    String refusal = "<Error><Code>InvalidIdentityToken</Code><Message>hunter2</Message></Error>";
    issuer.respond(
        error(500, "InternalFailure"),
        response(400, "<ErrorResponse>" + refusal + "</ErrorResponse>"));
    assertFails("no credentials from a web identity token: InvalidIdentityToken", this::keyUsed);

    variables.remove("AWS_ROLE_ARN");
    issuer.respond(response(200, "{\"SecretAccessKey\": hunter2}"));
    assertFails("not a JSON object", this::keyUsed);
  }

  @Test
  void temporaryCredentialsAreRefreshedBeforeTheyExpireAndKeptIfThatFails() throws IOException {
    variables.put("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI", "/c");
    S3Store store = fixture.open();
    issuer.respond(json("FIRST"));
    assertEquals("FIRST", keyUsed(store));
    fixture.clock.advanceMs(HOUR_MS - 300_000);
    assertEquals("FIRST", keyUsed(store));
    assertEquals(1, issuer.seen.size());

    fixture.clock.advanceMs(100_000);
    issuer.respond(response(500, ""), json("SECOND"));
    assertEquals("FIRST", keyUsed(store));
    assertEquals("FIRST", keyUsed(store));
    fixture.clock.advanceMs(10_000);
    assertEquals("SECOND", keyUsed(store));

    issuer.respond(json("THIRD"));
    fixture.s3.respond(error(400, "ExpiredToken"));
    assertEquals("THIRD", keyUsed(store));

    fixture.clock.advanceMs(HOUR_MS);
    assertFails("no credentials from the container endpoint", () -> keyUsed(store));
  }

  @Test
  void slowRefreshDelaysOnlyTheCallThatMakesIt() throws Exception {
    variables.put("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI", "/c");
    S3Store store = fixture.open();
    issuer.respond(json("FIRST"), "");
    assertEquals("FIRST", keyUsed(store));
    fixture.clock.advanceMs(HOUR_MS - 1);
    CompletableFuture<String> refresh =
        CompletableFuture.supplyAsync(
            () -> assertFails("the store is closed", () -> store.get("k", 0)),
            task -> new Thread(task).start());
    issuer.arrivals.acquire(2);

    assertEquals("FIRST", keyUsed(store));
    assertFalse(refresh.isDone());
    store.close();
    refresh.get();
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

  private Instant inAnHour() {
    return Instant.ofEpochMilli(fixture.clock.wallClockMs() + HOUR_MS);
  }

  private String json(String key) {
    return response(
        200,
        "{\"AccessKeyId\":\"%s\",\"SecretAccessKey\":\"s\",\"Token\":\"token-%s\",\"Expiration\":\"%s\"}"
            .formatted(key, key, inAnHour()));
  }

  private String sts(String action, String key) {
    String keys =
        Xml.element("AccessKeyId", key)
            + Xml.element("SecretAccessKey", "s")
            + Xml.element("SessionToken", "t")
            + Xml.element("Expiration", inAnHour().toString());
    return response(
        200,
        "<AResponse><AResult><Credentials>".replace("<A", "<" + action)
            + keys
            + "</Credentials></AResult></AResponse>".replace("</A", "</" + action));
  }
}
