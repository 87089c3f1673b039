package io.castellan.server.console.connect;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.net.httpserver.HttpServer;
import io.castellan.server.config.HttpUrl;
import io.castellan.server.console.web.HttpFailure;
import io.castellan.server.failure.OperationException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the client against a worker that misbehaves. */
@Timeout(120)
class ConnectClientTest {
  private final ExecutorService threads = Executors.newCachedThreadPool();
  private final HttpServer worker =
      HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);

  ConnectClientTest() throws IOException {
    worker.setExecutor(threads);
    worker.start();
  }

  @AfterEach
  void stopWorker() {
    worker.stop(0);
    threads.shutdownNow();
  }

  @Test
  void workerThatHangsHoldsOnlyAFewThreads() throws Exception {
    CountDownLatch received = new CountDownLatch(ConnectClient.MAX_IN_FLIGHT);
    worker.createContext("/", exchange -> received.countDown());
    ConnectClient client = client(Duration.ofHours(1));
    for (int i = 0; i < ConnectClient.MAX_IN_FLIGHT; i++) {
      threads.submit(() -> client.get("/connectors"));
    }
    received.await();

    assertFails(503, "has not responded to earlier requests", () -> client.get("/connectors"));
    assertFails(
        503,
        "no complete response within 20 ms",
        () -> client(Duration.ofMillis(20)).get("/connectors"));
  }

  @ParameterizedTest
  @CsvSource({
    "401, s3cr3t, refused the console",
    "500, s3cr3t, HTTP status 500",
    "200, <html>s3cr3t, does not respond as",
    "200, [], does not respond as",
    "404, s3cr3t, does not respond as"
  })
  void failureQuotesNeitherTheResponseNorThePassword(int status, String body, String reason) {
    respond("/connectors", status, body);

    assertFails(
        502,
        reason,
        () ->
            ConnectorList.fetch(
                client(Duration.ofHours(1)), new ConnectorList.Search(null, null, null)));
  }

  @Test
  void statusIsShownWithoutItsErrorIfTheConfigIsUnavailable() {
    respond(
        "/connectors/a/status", 200, "{\"connector\":{\"state\":\"FAILED\",\"trace\":\"s3cr3t\"}}");
    respond("/connectors/a/config", 409, "{}");

    ConnectorDetails details = ConnectorDetails.fetch(client(Duration.ofHours(1)), "a");

    assertTrue(details.hasFailed());
    assertNull(details.status().trace());
    assertTrue(details.warnings().get(0).contains("is rebalancing"));
  }

  @Test
  void connectorNameStaysOneSegmentOfThePath() {
    assertEquals("/connectors/a%2F..%3Fb", ConnectClient.path("a/..?b"));
    assertFails(404, "no such connector", () -> ConnectClient.path(".."));
  }

  private void respond(String path, int status, String body) {
    worker.createContext(
        "/rest" + path,
        exchange -> {
          exchange.sendResponseHeaders(status, 0);
          exchange.getResponseBody().write(body.getBytes(StandardCharsets.UTF_8));
          exchange.close();
        });
  }

  private ConnectClient client(Duration timeout) {
    URI url = URI.create("http://me:s3cr3t@127.0.0.1:" + worker.getAddress().getPort() + "/rest/");
    return new ConnectClient(Objects.requireNonNull(HttpUrl.of(url)), timeout);
  }

  private static void assertFails(int status, String reason, Runnable call) {
    OperationException failure = assertThrows(OperationException.class, call::run);
    assertEquals(status, HttpFailure.statusOf(failure));
    assertTrue(failure.getMessage().contains(reason), failure.getMessage());
    assertFalse(failure.getMessage().contains("s3cr3t"));
  }
}
