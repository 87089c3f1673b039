package io.castellan.server.console.connect;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import io.castellan.server.config.ConsoleConfig;
import io.castellan.server.config.HttpUrl;
import io.castellan.server.failure.OperationException;
import io.castellan.server.http.BlockingHttpClient;
import io.castellan.server.json.JsonMappers;
import io.castellan.server.ops.UrlBuilder;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/** Calls the REST API of a Kafka Connect worker. Thread-safe. */
final class ConnectClient {
  private static final int MAX_RESPONSE_BYTES = 8 << 20;
  private static final long TURN_WAIT_MS = 250;

  /** A worker that hangs may hold only this many of the console's request threads. */
  static final int MAX_IN_FLIGHT = 2;

  private final HttpUrl base;
  private final BlockingHttpClient http;
  private final Semaphore turns = new Semaphore(MAX_IN_FLIGHT, true);

  ConnectClient(HttpUrl base, Duration timeout) {
    this.base = base;
    this.http = new BlockingHttpClient(null, timeout.toMillis(), MAX_RESPONSE_BYTES);
  }

  /** Returns the path of a connector. */
  static String path(String connector) {
    if (connector.matches("\\.{0,2}")) {
      // The worker would resolve it as a relative path.
      throw OperationException.notFound("There is no such connector.");
    }
    return UrlBuilder.path("connectors", connector);
  }

  JsonNode get(String target) {
    try {
      return JsonMappers.DEFAULT.readTree(send("GET", target));
    } catch (JsonProcessingException e) {
      throw notConnect();
    }
  }

  OperationException notConnect() {
    return OperationException.badResponse(
        "The server at " + base + " does not respond as Kafka Connect 2.3 or later does.");
  }

  /** Returns the body of a successful response. That of a failure may quote a secret. */
  String send(String method, String target) {
    BlockingHttpClient.Response response = exchange(method, target);
    String connect = "Kafka Connect at " + base;
    if (response.isSuccess() && response.body() != null) {
      return response.body();
    } else if (response.isSuccess()) {
      throw OperationException.badResponse(
          connect + " responded with more than " + (MAX_RESPONSE_BYTES >> 20) + " MiB.");
    }
    throw switch (response.status()) {
      case 404 ->
          target.startsWith("/connectors?")
              ? notConnect()
              : OperationException.notFound(connect + " has no such connector or task.");
      case 409 -> OperationException.conflict(connect + " is rebalancing. Try again in a moment.");
      // A 401 would end the user's login, although the credentials are the console's.
      case 401, 403 ->
          OperationException.badResponse(
              connect
                  + " refused the console. Put user:password@ in "
                  + ConsoleConfig.CONNECT_URL
                  + ".");
      default ->
          OperationException.badResponse(
              connect
                  + " responded with HTTP status "
                  + response.status()
                  + ". Its log has the reason.");
    };
  }

  private BlockingHttpClient.Response exchange(String method, String target) {
    String root = base.target().split("\\?", 2)[0].replaceFirst("/$", "");
    takeTurn();
    try {
      return http.send(
          method,
          base,
          root + target,
          Map.of("Accept", "application/json", "Content-Type", "application/json"),
          method.equals("GET") ? null : "");
    } catch (IOException e) {
      throw OperationException.unavailable(
          "No response from Kafka Connect at " + base + ": " + e.getMessage() + ".");
    } finally {
      turns.release();
    }
  }

  private void takeTurn() {
    try {
      if (turns.tryAcquire(TURN_WAIT_MS, TimeUnit.MILLISECONDS)) {
        return;
      }
    } catch (InterruptedException shuttingDown) {
      Thread.currentThread().interrupt();
    }
    throw OperationException.unavailable(
        "Kafka Connect at " + base + " has not responded to earlier requests yet.");
  }
}
