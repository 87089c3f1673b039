package io.castellan.server.kafka.tier.s3;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.config.HttpUrl;
import java.time.Instant;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Test;

class SignerTest {
  private static final long TIME = Instant.parse("2013-05-24T00:00:00Z").toEpochMilli();

  @Test
  void matchesTheExamplesInAmazonsDocumentation() {
    assertExample(
        "f0e8bdb87c964420e857bd35b5d6ed310bd44f0170aba48dd91039c6036bdb41",
        "GET",
        "/test.txt",
        Map.of("range", "bytes=0-9"),
        "");
    assertExample(
        "98ad721746da40c64f1a55b78f14c238d841ea1380cd77a1b5971af0ece108bd",
        "PUT",
        Signer.encodePath("/test$file.text"),
        Map.of(
            "date", "Fri, 24 May 2013 00:00:00 GMT", "x-amz-storage-class", "REDUCED_REDUNDANCY"),
        "Welcome to Amazon S3.");
    assertExample(
        "fea454ca298b7da1c68078a5d1bdbfbbe0d65c699e0f91ac7a200a0136783543",
        "GET",
        "/?" + Signer.encodeQuery(Map.of("lifecycle", "")),
        Map.of(),
        "");
    assertExample(
        "34b48302e7b5fa45bde8084f4b7868a86f0a534bc59db6670ed5711ef69dc6f7",
        "GET",
        "/?" + Signer.encodeQuery(Map.of("prefix", "J", "max-keys", "2")),
        Map.of(),
        "");
  }

  /** The expected header is from AwsV4HttpSigner of AWS's SDK 2.40.0. */
  @Test
  void matchesTheSdkForAPartWithASessionTokenAndAKeyThatNeedsEncoding() {
    String target =
        Signer.encodePath("/b/a b+c//é*~%.log")
            + "?"
            + Signer.encodeQuery(Map.of("uploadId", "x/y z=", "partNumber", "2"));
    Map<String, String> headers =
        new Signer("eu-west-1", "s3")
            .sign(
                "PUT",
                url("https://s3.test:9000" + target),
                Map.of("x-amz-checksum-crc32", "AAAAAA=="),
                Signer.UNSIGNED_PAYLOAD,
                new Credentials("AKID", "secret", "to/ken+=", Credentials.NEVER),
                TIME);

    assertEquals(
        "AWS4-HMAC-SHA256 Credential=AKID/20130524/eu-west-1/s3/aws4_request, SignedHeaders=host;"
            + "x-amz-checksum-crc32;x-amz-content-sha256;x-amz-date;x-amz-security-token, "
            + "Signature=afc4c5fd5c4cc2bba218c5dbe0d8071c69ccba109e19b63c983bf3a2eb3e1fa8",
        headers.get("authorization"));
  }

  private static void assertExample(
      String signature, String method, String target, Map<String, String> headers, String body) {
    Credentials example =
        new Credentials(
            "AKIAIOSFODNN7EXAMPLE",
            "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY",
            "",
            Credentials.NEVER);
    HttpUrl url = url("https://examplebucket.s3.amazonaws.com:443" + target);
    String header =
        new Signer("us-east-1", "s3")
            .sign(method, url, headers, Signer.sha256(body), example, TIME)
            .getOrDefault("authorization", "");
    assertTrue(header.endsWith("Signature=" + signature), header);
  }

  private static HttpUrl url(String text) {
    return Objects.requireNonNull(AwsEnvironment.parseUrl(text));
  }
}
