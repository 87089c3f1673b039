package io.castellan.server.objectstore.s3;

import static io.castellan.server.objectstore.UploadThrottle.NONE;
import static io.castellan.server.objectstore.s3.S3Fixture.assertFails;
import static io.castellan.server.objectstore.s3.ScriptedServer.CLOSE;
import static io.castellan.server.objectstore.s3.ScriptedServer.CONTINUE;
import static io.castellan.server.objectstore.s3.ScriptedServer.EARLY;
import static io.castellan.server.objectstore.s3.ScriptedServer.error;
import static io.castellan.server.objectstore.s3.ScriptedServer.head;
import static io.castellan.server.objectstore.s3.ScriptedServer.response;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.config.RetryBackoff;
import io.castellan.server.logging.LoggerCapture;
import io.castellan.server.objectstore.ArchivedObjectException;
import io.castellan.server.objectstore.s3.ScriptedServer.Seen;
import io.castellan.server.tls.TestKeyStoreGenerator;
import java.io.EOFException;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.security.KeyStore;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import software.amazon.awssdk.utils.Md5Utils;

/**
 * The requests that the store sends, and what it makes of responses that a real server rarely
 * gives.
 */
@Timeout(50)
@Tag("slow")
class S3StoreTest {
  private static final String OK = response(200, "");
  private static final String CREATED =
      response(
          200,
          "<InitiateMultipartUploadResult><UploadId>U</UploadId></InitiateMultipartUploadResult>");
  private static final String PART =
      response(200, "", "ETag: e", "x-amz-server-side-encryption: aws:kms");
  private static final String COMPLETED = response(200, "<CompleteMultipartUploadResult/>");
  private static final String NO_UPLOADS = response(200, "<ListMultipartUploadsResult/>");
  private static final String DELETED = response(204, "");
  private static final byte[] TWO_PARTS = new byte[(5 << 20) + 1];

  private final S3Fixture fixture = new S3Fixture();
  private final ScriptedServer s3 = fixture.s3;
  @TempDir Path directory;

  @AfterEach
  void close() throws IOException {
    fixture.close();
  }

  @ParameterizedTest
  @CsvSource({
    "https://s3.localhost, logs, '', CONNECT logs.s3.localhost:443",
    "https://s3.localhost, logs, true, CONNECT s3.localhost:443",
    "https://s3.localhost, my.logs, false, CONNECT s3.localhost:443",
    "http://s3.localhost, My_Logs, '', GET http://s3.localhost/My_Logs/a%20b/c",
    "http://s3.localhost:9000/, my.logs, '', GET http://my.logs.s3.localhost:9000/a%20b/c",
    "http://my_s3.localhost:80/s3, logs, true, GET http://my_s3.localhost/s3/logs/a%20b/c",
    "http://my_s3.localhost:9000, logs, '', GET http://my_s3.localhost:9000/logs/a%20b/c"
  })
  void addressesTheBucketByHostWhereItCanThroughTheProxy(
      String endpoint, String bucket, String pathStyle, String expected) {
    fixture.keys.put("s3.endpoint.url", endpoint);
    fixture.keys.put("s3.bucket.name", bucket);
    fixture.keys.put("s3.path.style.access.enabled", pathStyle);
    assertFails("HTTP 400", () -> fixture.open().get("a b/c", 1));
    assertEquals(List.of(expected), s3.lines());
  }

  @ParameterizedTest
  @CsvSource({"http, http", "https, https", "https, http"})
  void logsInToTheProxyOfTheSchemeOrElseThatForHttp(String scheme, String settings) {
    fixture.keys.put("s3.endpoint.url", scheme + "://localhost:" + s3.port());
    System.setProperty("https.proxyHost", "");
    S3Fixture.proxy(settings, fixture.issuer);
    System.setProperty(settings + ".proxyUser", "u");
    System.setProperty(settings + ".proxyPassword", "p");
    String challenge = response(407, "", "Proxy-Authenticate: Basic realm=\"r\"");
    fixture.issuer.respond(challenge, challenge);

    assertFails("Check the proxy's user", () -> fixture.open().get("k", 1));

    assertEquals("Basic dTpw", fixture.issuer.seen.get(1).header("proxy-authorization"));
  }

  @Test
  void commandStartsWithTheProfilesRegionAndFollowsTheStoresHint() throws IOException {
    Path profiles =
        Files.writeString(directory.resolve("config"), "[default]\nregion = eu-north-1\n");
    System.setProperty("aws.configFile", profiles.toString());
    System.setProperty("aws.region", "");
    fixture.needsRegion = false;
    fixture.keys.remove("s3.region");
    s3.respond(response(301, "", "x-amz-bucket-region: us-west-2"), OK, OK);

    S3Store store = fixture.open();
    store.get("k", 0);
    store.get("k", 0);

    assertEquals(
        List.of("eu-north-1", "us-west-2", "us-west-2"),
        s3.seen.stream().map(seen -> seen.header("authorization").split("/", -1)[2]).toList());
  }

  @Test
  void signsWithTheServersTimeIfTheClocksDiffer() throws IOException {
    s3.respond(
        response(
            403,
            "<Error><Code>RequestTimeTooSkewed</Code></Error>",
            "Date: Sat, 15 Jun 2024 12:00:00 GMT"),
        OK);
    fixture.open().get("k", 0);
    assertTrue(s3.seen.get(1).header("x-amz-date").startsWith("20240615T"));
  }

  @Test
  void uploadHasItsStorageClassAndOnlyTheChecksumThatEveryServerKnows() throws IOException {
    s3.respond(OK, range("abc", 0, 3));
    fixture.keys.put("s3.storage.class", "STANDARD_IA");
    fixture.open().put("k", "abc".getBytes(UTF_8), NONE);

    Seen put = s3.seen.get(0);
    // This is the algorithm's check value, 900150983cd24fb0d6963f7d28e17f72.
    assertEquals("kAFQmDzST7DWlj99KOF/cg==", put.header("content-md5"));
    assertTrue(put.header("authorization").contains("content-md5;"));
    assertEquals("STANDARD_IA", put.header("x-amz-storage-class"));
    assertEquals("abc", put.body());
    assertEquals("UNSIGNED-PAYLOAD", put.header("x-amz-content-sha256"));
    assertFalse(s3.seen.toString().contains("checksum"), s3.seen.toString());
  }

  @Test
  void uploadIsReadBackWholeUnlessItsEtagVouchesForIt() throws Throwable {
    S3Store store = fixture.open();
    byte[] content = new byte[5000];
    Executable put = () -> store.put("k", content, NONE);
    String md5 =
        response(
            200,
            "",
            "ETag: \"" + HexFormat.of().formatHex(Md5Utils.computeMD5Hash(content)) + "\"");
    String opaque = response(200, "", "ETag: e");
    s3.respond(md5, tail(5000), PART, tail(5000), opaque, range("\0".repeat(5000), 0, 5000));
    for (String expected : List.of("bytes=904-4999", "bytes=904-4999", "bytes=0-4999")) {
      put.execute();
      assertEquals(expected, s3.seen.get(s3.seen.size() - 1).header("range"));
    }

    s3.respond(opaque, range("x" + "\0".repeat(4999), 0, 5000));
    assertFails("other bytes than were sent", put);
    s3.respond(md5, error(404, "NoSuchKey"));
    assertFails("cannot be read back: NoSuchKey", put);
    s3.respond(md5, range("\0", 904, 905));
    assertFails("the object ends before", put);
    s3.respond(md5, range("\0".repeat(4096), 904, 5001));
    assertFails("5001 bytes instead of 5000", put);
    s3.respond(CREATED, PART, PART, COMPLETED, error(404, "NoSuchKey"));
    assertFails("cannot be read back: NoSuchKey", this::putTwoParts);
  }

  @ParameterizedTest
  @CsvSource({
    "text/html, <!DOCTYPE html><p>Back soon",
    "text/html, <html/>",
    "application/json, {}",
    "text/plain, ''"
  })
  void webPageIsNoSuccessOfAnyOperation(String type, String page) {
    s3.respond(
        Collections.nCopies(60, response(200, page, "Content-Type: " + type))
            .toArray(String[]::new));
    fixture.keys.put("s3.multipart.upload.part.size", "5242880");
    S3Store store = fixture.open();
    for (Executable call :
        List.<Executable>of(
            () -> store.put("k", new byte[1], NONE),
            () -> store.put("k", TWO_PARTS, NONE),
            () -> store.get("k", 99),
            () -> store.read("k", 0, ByteBuffer.allocate(Math.max(1, page.length()))),
            () -> store.delete(List.of("k")),
            () -> store.list("k"),
            () -> store.abortUploads("k"))) {
      assertFails("is not that of an S3 server", call);
    }
  }

  @Test
  void errorInsideA200IsNoEmptyResult() {
    S3Store store = fixture.open();
    s3.respond(error(200, "A"), error(200, "B"), error(200, "C"), error(403, "AccessDenied"));
    assertFails("A: Text", () -> store.list("k"));
    assertFails("B: Text", () -> store.listUploads("k"));
    assertFails("AccessDenied", () -> store.delete(List.of("k")));
  }

  private static String range(String bytes, int from, int size) {
    return response(
        206,
        bytes,
        "Content-Range: bytes " + from + "-" + (from + bytes.length() - 1) + "/" + size);
  }

  /** Returns the end of an object of zeros. */
  private static String tail(int size) {
    return range("\0".repeat(4096), size - 4096, size);
  }

  @Test
  void retriesTransientErrorsOnOneConnectionAndChargesTheQuotaOnce() throws IOException {
    s3.respond(
        error(500, "InternalError"),
        error(503, "SlowDown"),
        error(400, "RequestTimeout"),
        error(400, "BadDigest"),
        response(502, "<html>"),
        OK,
        range("abc", 0, 3));
    AtomicLong acquired = new AtomicLong();

    fixture.open().put("k", "abc".getBytes(UTF_8), acquired::addAndGet);

    assertEquals(Collections.nCopies(6, "abc"), s3.seen.stream().limit(6).map(Seen::body).toList());
    assertEquals(1, s3.connections.size());
    assertEquals(3, acquired.get());
  }

  @Test
  void givesUpAfterSixAttempts() {
    s3.respond(Collections.nCopies(7, error(503, "SlowDown")).toArray(String[]::new));
    assertEquals(
        "Cannot read k in s3://logs at "
            + s3.url()
            + ": SlowDown: Text (HTTP 503), after 6 attempts",
        assertFails("", () -> fixture.open().get("k", 1)));
    assertEquals(6, s3.seen.size());
  }

  @ParameterizedTest
  @CsvSource({
    "403, AccessDenied, AccessDenied: [hidden] was wrong (HTTP 403)",
    "404, NoSuchBucket, s3.bucket.name",
    "404, '', (HTTP 404)",
    "301, PermanentRedirect, s3.region to us-west-2",
    "501, NotImplemented, NotImplemented"
  })
  void reportsOtherErrorsAtOnce(int status, String code, String message) {
    String body = "<Error><Code>" + code + "</Code><Message>hunter2 was\nwrong</Message></Error>";
    s3.respond(response(status, body, "x-amz-bucket-region: us-west-2"));
    assertFails(message, () -> fixture.open().get("k", 1));
    assertEquals(1, s3.seen.size());
  }

  @Test
  void rangeResumesAfterAShortBodyAndTakesNoWrongBytes() throws IOException {
    s3.respond(
        head(206, 6, "Content-Range: bytes 2-7/10", "ETag: a") + "cd" + CLOSE,
        response(206, "XXXX", "Content-Range: bytes 0-3/10", "ETag: a"),
        response(206, "XXXX", "ETag: a"),
        response(206, "XXXXX", "Content-Range: bytes 4-7/10", "ETag: a"),
        "HTTP/1.1 206 X\r\nContent-Range: bytes 4-7/10\r\nETag: a\r\n\r\ne" + CLOSE,
        response(206, "fgh", "Content-Range: bytes 5-7/10", "ETag: a"));
    ByteBuffer buffer = ByteBuffer.allocate(6);

    fixture.open().read("k", 2, buffer);

    assertEquals("cdefgh", new String(buffer.array(), UTF_8));
    assertEquals("bytes=5-7", s3.seen.get(5).header("range"));
  }

  @Test
  void rangeFailsIfTheObjectChangesOrTheServerIgnoresIt() {
    Executable read = () -> fixture.open().read("k", 2, ByteBuffer.allocate(2));
    s3.respond(
        head(206, 2, "Content-Range: bytes 2-3/9", "ETag: a") + "c" + CLOSE,
        response(206, "X", "Content-Range: bytes 3-3/9", "ETag: b"),
        response(200, "abcd"),
        response(200, "abc", "ETag: a"));
    assertFails("replaced during the read", read);
    assertFails("ignored the Range header", read);
    assertThrows(EOFException.class, read);
  }

  @Test
  void wholeObjectIsNeverShort() throws IOException {
    String chunked = "HTTP/1.1 200 X\r\nTransfer-Encoding: chunked\r\n\r\n2\r\nab\r\n";
    s3.respond(
        head(200, 3) + "ab" + CLOSE,
        chunked + CLOSE,
        "HTTP/1.1 200 X\r\n\r\nab" + CLOSE,
        "SSH-2.0\r\n" + CLOSE,
        "HTTP/1.1 100 Continue\r\n\r\n" + chunked + "1\r\nc\r\n0\r\n\r\n");
    assertEquals("abc", new String(fixture.open().get("k", 3), UTF_8));
  }

  @Test
  void completionIsRetriedAfterAnErrorInsideA200() throws IOException {
    s3.respond(
        CREATED,
        PART,
        PART,
        response(200, "\n  <?xml version=\"1.0\"?><Error><Code>InternalError</Code></Error>"),
        response(200, "<?xml version=\"1.0\"?>\n  "),
        COMPLETED,
        tail(TWO_PARTS.length));

    putTwoParts();

    assertEquals(Collections.nCopies(3, "POST /logs/k?uploadId=U"), s3.lines().subList(3, 6));
    String last = "<Part><ETag>e</ETag><PartNumber>2<";
    assertTrue(s3.seen.get(5).body().contains(last), s3.seen.get(5).body());
  }

  @Test
  void retriedCompletionCountsOnlyIfTheObjectIsFromThisUpload() throws IOException {
    String gone = error(404, "NoSuchUpload");
    String rest = "\0".repeat(TWO_PARTS.length - 1);
    s3.respond(CREATED, PART, PART, CLOSE, gone, range("x" + rest, 0, TWO_PARTS.length));
    assertFails("other bytes than were sent", this::putTwoParts);

    s3.respond(CREATED, PART, PART, CLOSE, gone, range("\0" + rest, 0, TWO_PARTS.length));
    putTwoParts();
    assertEquals("GET /logs/k", s3.lines().get(5));
  }

  @Test
  void failedUploadIsAbortedAndReportsARefusalThatCameBeforeTheEndOfItsBody() {
    s3.respond(CREATED, EARLY + error(403, "AccessDenied") + CLOSE, response(204, ""));
    assertFails("AccessDenied", this::putTwoParts);
    assertEquals(
        List.of(
            "POST /logs/k?uploads",
            "PUT /logs/k?partNumber=1&uploadId=U",
            "DELETE /logs/k?uploadId=U"),
        s3.lines());
  }

  @Test
  void partsCarryOnlyACrcOnceTheStoreHasRefusedAWrongOne() throws IOException {
    fixture.keys.put("s3.multipart.upload.part.size", "5242880");
    S3Store store = fixture.open();
    String part = response(200, "", "ETag: e", "x-amz-checksum-crc32: echo");
    String tail = tail(TWO_PARTS.length);
    s3.respond(CREATED, error(400, "BadDigest"), part, part, COMPLETED, tail);
    s3.respond(CREATED, part, part, COMPLETED, tail);

    store.put("k", TWO_PARTS, NONE);
    store.put("k", TWO_PARTS, NONE);

    assertEquals("CRC32", s3.seen.get(0).header("x-amz-checksum-algorithm"));
    String zeroByte = "1\r\n\0\r\n0\r\nx-amz-checksum-crc32:%s\r\n\r\n";
    assertEquals(zeroByte.formatted("AAAAAA=="), s3.seen.get(1).body());
    assertEquals(zeroByte.formatted("0gLvjQ=="), s3.seen.get(3).body());
    for (Seen put : s3.seen.subList(1, 4)) {
      assertEquals("STREAMING-UNSIGNED-PAYLOAD-TRAILER", put.header("x-amz-content-sha256"));
      assertEquals("x-amz-checksum-crc32", put.header("x-amz-trailer"));
      assertEquals("", put.header("content-md5") + put.header("x-amz-checksum-crc32"));
    }
    assertTrue(s3.seen.get(4).body().contains("<ChecksumCRC32>echo<"));

    // After a failure the store must prove it again, and an outage does not decide for MD5.
    s3.respond(error(403, "A"), error(403, "B"), error(403, "C"));
    assertFails("A: Text", () -> store.put("k", TWO_PARTS, NONE));
    assertFails("C: Text", () -> store.put("k", TWO_PARTS, NONE));
    // Nor does one that ends just before the fallback.
    s3.respond(error(403, "D"), CREATED, NO_UPLOADS, PART, PART, COMPLETED, tail);
    store.put("k", TWO_PARTS, NONE);
    s3.seen.clear();
    s3.respond(CREATED, error(400, "BadDigest"), part, part, COMPLETED, tail);
    store.put("k", TWO_PARTS, NONE);
    assertEquals(zeroByte.formatted("AAAAAA=="), s3.seen.get(1).body());
  }

  @Test
  void storeThatIgnoresOrRejectsTheCrcGetsMd5AndTheQuotaIsChargedOnce() throws IOException {
    fixture.keys.put("s3.multipart.upload.part.size", "5242880");
    String mismatch = error(400, "BadDigest");
    String rejected = error(400, "InvalidArgument");
    String[][] trials = {
      {rejected},
      {CREATED, PART, DELETED},
      {CREATED, rejected, DELETED},
      {CREATED, mismatch, PART, PART, rejected, DELETED},
      {CREATED, mismatch, PART, PART, COMPLETED, error(404, "NoSuchKey")}
    };
    for (String[] trial : trials) {
      S3Store store = fixture.open();
      AtomicLong acquired = new AtomicLong();
      s3.respond(rejected, CREATED, NO_UPLOADS, PART, PART, COMPLETED, tail(TWO_PARTS.length));
      store.put("k", TWO_PARTS, NONE);
      s3.seen.clear();
      s3.respond(trial);
      s3.respond(CREATED, NO_UPLOADS, PART, PART, COMPLETED, tail(TWO_PARTS.length));
      store.put("k", TWO_PARTS, acquired::addAndGet);
      s3.respond(CREATED, PART, PART, COMPLETED, tail(TWO_PARTS.length));
      store.put("k", TWO_PARTS, acquired::addAndGet);

      assertEquals(2L * TWO_PARTS.length, acquired.get());
      assertEquals(trial.length + 11, s3.seen.size());
      for (Seen seen : s3.seen.subList(trial.length, s3.seen.size())) {
        assertEquals(seen.line().startsWith("PUT"), seen.headers().containsKey("content-md5"));
        assertFalse(seen.headers().toString().contains("checksum"));
      }
    }
  }

  @Test
  void fallbackToMd5AbortsTheUploadThatAnOutageHasLeft() throws IOException {
    fixture.keys.put("s3.multipart.upload.part.size", "5242880");
    String upload = "<Upload><Key>k</Key><UploadId>%s</UploadId></Upload>";
    String both = upload.formatted("U") + upload.formatted("V");
    s3.respond(CREATED, error(400, "BadDigest"));
    // Every attempt of the first part fails, and so does every attempt of the abort.
    s3.respond(Collections.nCopies(12, error(500, "InternalError")).toArray(String[]::new));
    s3.respond(
        response(
            200,
            "<InitiateMultipartUploadResult><UploadId>V</UploadId></InitiateMultipartUploadResult>"),
        response(200, "<ListMultipartUploadsResult>" + both + "</ListMultipartUploadsResult>"));
    s3.respond(DELETED, PART, PART, COMPLETED, tail(TWO_PARTS.length));

    fixture.open().put("k", TWO_PARTS, NONE);

    assertEquals(
        List.of(
            "POST /logs/k?uploads",
            "GET /logs?uploads&prefix=k",
            "DELETE /logs/k?uploadId=U",
            "PUT /logs/k?partNumber=1&uploadId=V"),
        s3.lines().subList(14, 18));
  }

  @Test
  void uploadFailsIfAnOutageHidesWhatItsFirstAttemptHasLeft() {
    fixture.keys.put("s3.multipart.upload.part.size", "5242880");
    s3.respond(error(400, "InvalidRequest"), CREATED);
    s3.respond(Collections.nCopies(6, error(500, "InternalError")).toArray(String[]::new));
    s3.respond(DELETED);

    assertFails("InternalError", () -> fixture.open().put("k", TWO_PARTS, NONE));

    assertEquals(
        List.of("GET /logs?uploads&prefix=k", "DELETE /logs/k?uploadId=U"),
        s3.lines().subList(7, s3.lines().size()));
  }

  @Test
  void uploadWarnsIfItMayNotListWhatItsFirstAttemptHasLeft() throws IOException {
    fixture.keys.put("s3.multipart.upload.part.size", "5242880");
    s3.respond(error(400, "InvalidRequest"), CREATED, error(403, "AccessDenied"));
    s3.respond(PART, PART, COMPLETED, tail(TWO_PARTS.length));

    try (var log = new LoggerCapture(S3Store.LOGGERS + "S3Store")) {
      fixture.open().put("k", TWO_PARTS, NONE);

      assertEquals(1, log.lines().size());
      assertTrue(log.lines().getFirst().contains("Allow s3:ListBucketMultipartUploads"));
    }
  }

  @Test
  void signatureCoversThePartsOverPlainHttp() throws IOException {
    fixture.keys.put("s3.endpoint.url", "http://s3.localhost");
    fixture.keys.put("s3.multipart.upload.part.size", "5242880");
    s3.respond(CREATED, PART, PART, COMPLETED, tail(TWO_PARTS.length));

    fixture.open().put("k", TWO_PARTS, NONE);

    for (Seen put : s3.seen.subList(1, 3)) {
      assertTrue(put.header("authorization").contains("content-md5;"));
    }
  }

  @ParameterizedTest
  @CsvSource({
    "https://s3.localhost, false",
    "http://localhost:9000, false",
    "http://[::1]:9000, false",
    "http://192.0.2.1, true",
    "http://127.0.0.1.example, true"
  })
  void crcNeedsTlsOrLoopback(String endpoint, boolean alwaysMd5) {
    fixture.keys.put("s3.endpoint.url", endpoint);
    assertEquals(alwaysMd5, fixture.config().alwaysMd5);
  }

  private void putTwoParts() throws IOException {
    fixture.keys.put("aws.checksum.check.enabled", "true");
    fixture.keys.put("s3.multipart.upload.part.size", "5242880");
    fixture.open().put("k", TWO_PARTS, NONE);
  }

  @Test
  void deletesInBatchesAndChecksEachKeysResult() throws IOException {
    String failed = "<DeleteResult><Error><Key>1</Key><Code>%s</Code></Error></DeleteResult>";
    s3.respond(
        response(200, failed.formatted("NoSuchKey")),
        response(200, failed.formatted("InternalError")),
        DELETED,
        response(200, failed.formatted("AccessDenied")),
        error(403, "AccessDenied"));
    S3Store store = fixture.open();

    store.delete(IntStream.rangeClosed(0, 1000).mapToObj(i -> i + "&").toList());

    Seen last = s3.seen.get(1);
    assertTrue(last.body().contains("<Object><Key>1000&amp;</Key></Object>"));
    assertEquals(Md5Utils.md5AsBase64(last.body().getBytes(UTF_8)), last.header("content-md5"));
    assertEquals("DELETE /logs/1000%26", s3.lines().get(2));
    assertFails("AccessDenied", () -> store.delete(List.of("1")));
  }

  @ParameterizedTest
  @CsvSource({"501, NotImplemented", "400, InvalidArgument", "403, AccessDenied", "405, ''"})
  void deletesSinglyWhereBatchesAreRefused(int status, String code) throws IOException {
    s3.respond(error(status, code), DELETED, error(404, "NoSuchKey"), DELETED);
    S3Store store = fixture.open();
    store.delete(List.of("a", "b"));
    store.delete(List.of("c"));
    assertEquals(
        List.of("POST /logs?delete", "DELETE /logs/a", "DELETE /logs/b", "DELETE /logs/c"),
        s3.lines());
  }

  @Test
  void readsEveryPageOfAListingButNoPageTwice() throws IOException {
    String page =
        "<ListBucketResult><IsTruncated>%s</IsTruncated><NextContinuationToken>t=</NextContinuationToken>"
            + "<Contents><Key>%s</Key></Contents></ListBucketResult>";
    String more = response(200, page.formatted(true, "a&amp;1"));
    s3.respond(more, response(200, page.formatted(false, "a2")), more, more);
    S3Store store = fixture.open();

    assertEquals(List.of("a&1", "a2"), store.list("a"));
    assertEquals("GET /logs?list-type=2&prefix=a&continuation-token=t%3D", s3.lines().get(1));
    assertFails("repeats a page", () -> store.list("a"));
  }

  @Test
  void abortsTheUploadsOfEveryPageAndToleratesAPolicyThatDeniesListing() throws IOException {
    String page =
        "<ListMultipartUploadsResult><IsTruncated>%s</IsTruncated><NextKeyMarker>a1</NextKeyMarker>"
            + "<NextUploadIdMarker>U</NextUploadIdMarker><Upload><Key>%s</Key><UploadId>U</UploadId></Upload>"
            + "<Upload><Key>b</Key><UploadId>V</UploadId></Upload></ListMultipartUploadsResult>";
    s3.respond(
        response(200, page.formatted(true, "a1")),
        response(200, page.formatted(false, "a2")),
        error(404, "NoSuchUpload"),
        response(204, ""),
        error(403, "AccessDenied"),
        error(501, "NotImplemented"));
    S3Store store = fixture.open();

    assertEquals(2, store.abortUploads("a"));
    assertEquals(
        List.of(
            "GET /logs?uploads&key-marker=a1&prefix=a&upload-id-marker=U",
            "DELETE /logs/a1?uploadId=U",
            "DELETE /logs/a2?uploadId=U"),
        s3.lines().subList(1, 4));
    assertEquals(0, store.abortUploads("a"));
    assertEquals(List.of(), store.listUploads("a"));
  }

  @Test
  void xmlHasNoEntitiesAndABoundedDepthAndSize() throws IOException {
    Path file = Files.writeString(directory.resolve("text"), "text");
    String listing = "<ListBucketResult>%s</ListBucketResult>";
    s3.respond(
        response(200, "<!DOCTYPE a [<!ENTITY e \"text\">]>" + listing.formatted("&e;")),
        response(
            200,
            "<!DOCTYPE a [<!ENTITY e SYSTEM \""
                + file.toUri()
                + "\">]>"
                + listing.formatted("&e;")),
        response(200, listing.formatted("<a>".repeat(20) + "</a>".repeat(20))),
        response(500, "<a>".repeat(50_000) + "</a>".repeat(50_000)),
        head(200, Integer.MAX_VALUE) + " ".repeat(5 << 20));
    assertFails("the response is larger than", () -> fixture.open().list("a"));
  }

  @Test
  void stalledUploadAndStalledBodyEndAtTheCallsDeadline() throws IOException {
    fixture.keys.put("s3.api.call.timeout", "100");
    S3Store store = fixture.open();
    s3.respond(Collections.nCopies(12, EARLY + head(200, 2) + "a").toArray(String[]::new));
    try (FileChannel file = largeFile()) {
      assertFails(
          "no time left of rsm.config.storage.s3.api.call.timeout",
          () -> store.put("k", file, 0, file.size(), NONE));
      assertTrue(file.isOpen());
    }
    assertFails("no complete response in", () -> store.get("k", 2));
  }

  @Test
  void uploadFromAFileThatIsClosedMeanwhileIsNotRetried() throws Exception {
    S3Store store = fixture.open();
    CompletableFuture<String> put;
    try (FileChannel file = largeFile()) {
      put = blocked(EARLY + CONTINUE, () -> store.put("k", file, 0, file.size(), NONE));
    }
    s3.connections.get(0).close();
    assertTrue(put.get(30, SECONDS).endsWith("the local file was closed"));
  }

  @Test
  void withoutATimeoutKeyAStalledAttemptIsRetried() {
    fixture.timing = new S3Caller.Timing(new RetryBackoff(1, 1), 20, 60_000);
    s3.respond(Collections.nCopies(6, head(200, 2) + "a").toArray(String[]::new));
    assertFails(
        "nothing sent or received for 20 ms, after 6 attempts", () -> fixture.open().get("k", 2));
  }

  @Test
  void closeEndsAnUploadADownloadAndABackoff() throws Exception {
    fixture.timing = new S3Caller.Timing(new RetryBackoff(1L << 40, 1L << 40), 60_000, 60_000);
    fixture.keys.put("s3.api.call.timeout", Long.toString(Long.MAX_VALUE));
    S3Store store = fixture.open();
    try (FileChannel file = largeFile()) {
      List<CompletableFuture<String>> calls =
          List.of(
              blocked(EARLY + CONTINUE, () -> store.put("k", file, 0, file.size(), NONE)),
              blocked(head(200, 2) + "a", () -> store.get("k", 2)),
              blocked(error(500, "InternalError"), () -> store.list("k")));

      store.close();

      for (CompletableFuture<String> call : calls) {
        assertTrue(call.get(30, SECONDS).endsWith("the store is closed"));
      }
      assertTrue(file.isOpen());
    }
  }

  private CompletableFuture<String> blocked(String response, Executable call)
      throws InterruptedException {
    s3.respond(response);
    CompletableFuture<String> message =
        CompletableFuture.supplyAsync(
            () -> assertFails("", call), task -> new Thread(task).start());
    s3.arrivals.acquire();
    assertFalse(message.isDone());
    return message;
  }

  /** Returns a file that is one part, and larger than a connection's buffers. */
  private FileChannel largeFile() throws IOException {
    FileChannel file =
        FileChannel.open(
            directory.resolve("large"),
            StandardOpenOption.CREATE,
            StandardOpenOption.READ,
            StandardOpenOption.WRITE);
    file.write(ByteBuffer.allocate(1), 16 << 20);
    return file;
  }

  @Test
  void checksTheCertificateUnlessToldNotTo() throws Exception {
    char[] password = TestKeyStoreGenerator.PASSWORD.toCharArray();
    Path keys = TestKeyStoreGenerator.make(directory.resolve("keys.p12"), "CN=s3", "ip:127.0.0.1");
    KeyManagerFactory managers = KeyManagerFactory.getInstance("PKIX");
    managers.init(KeyStore.getInstance(keys.toFile(), password), password);
    SSLContext tls = SSLContext.getInstance("TLS");
    tls.init(managers.getKeyManagers(), null, null);
    String text = "0123456789".repeat(60_000);
    try (ScriptedServer server =
            new ScriptedServer(
                tls.getServerSocketFactory()
                    .createServerSocket(0, 9, InetAddress.getLoopbackAddress()));
        FileChannel file = FileChannel.open(Files.writeString(directory.resolve("text"), text))) {
      fixture.keys.put("s3.endpoint.url", "https://127.0.0.1:" + server.port());
      assertFails("the server's certificate is not accepted", () -> fixture.open().get("k", 1));
      assertEquals(1, server.connections.size());

      fixture.keys.put("aws.certificate.check.enabled", "false");
      fixture.timing = new S3Caller.Timing(new RetryBackoff(1, 1), 1_000, 60_000);
      S3Store store = fixture.open();
      server.respond(
          OK,
          range(text.substring(1), 0, text.length() - 1),
          head(200, 2) + "a",
          response(200, text));
      store.put("k", file, 1, text.length() - 1, NONE);
      assertEquals(text.substring(1), server.seen.get(0).body());
      assertEquals(text, new String(store.get("k", text.length()), UTF_8));

      // A TLS socket that is blocked in a write cannot be closed in the ordinary way.
      fixture.keys.put("s3.api.call.timeout", "2000");
      server.respond(EARLY + CONTINUE);
      try (FileChannel large = largeFile()) {
        assertFails(
            "no complete response", () -> fixture.open().put("k", large, 0, large.size(), NONE));
      }
    }
  }

  @Test
  void archivedObjectsAreToldFromMissingAndUnreadableOnes() throws IOException {
    S3Store store = fixture.open();
    s3.respond(
        response(
            200,
            Stream.of("GLACIER", "GLACIER_IR", "DEEP_ARCHIVE")
                .map(
                    "<Contents><Key>%1$s</Key><StorageClass>%1$s</StorageClass></Contents>"
                        ::formatted)
                .collect(Collectors.joining("", "<ListBucketResult>", "</ListBucketResult>"))),
        error(403, "InvalidObjectState"));
    assertEquals(
        Map.of("GLACIER", true, "GLACIER_IR", false, "DEEP_ARCHIVE", true), store.listArchived(""));
    assertThrows(ArchivedObjectException.class, () -> store.get("GLACIER", 10));
  }

  @Test
  void versioningShowsInTheBucketOrElseInAnObject() {
    S3Store store = fixture.open();
    s3.respond(
        response(200, "<VersioningConfiguration/>"),
        response(
            200, "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>"),
        error(403, "AccessDenied"),
        response(200, "", "ETag: e", "x-amz-version-id: 7"),
        error(403, "AccessDenied"),
        response(200, "", "ETag: e"));
    assertEquals(
        List.of(false, true, true, false),
        Stream.generate(() -> store.keepsVersions("k")).limit(4).toList());
  }
}
