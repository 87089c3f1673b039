package io.castellan.server.console.alerts;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.jspecify.annotations.Nullable;

/** A loopback HTTP server that records the requests to a webhook. */
public final class WebhookReceiver implements AutoCloseable {
  /** The secret path of the webhook URL, which must never be logged or displayed. */
  public static final String SECRET_PATH = "/hook/s3cr3t";

  /** A special status value that makes this server leave a request without a response. */
  static final int NO_RESPONSE = 0;

  private final HttpServer server;
  private final Queue<Integer> statuses = new ConcurrentLinkedQueue<>();
  private final BlockingQueue<Request> requests = new LinkedBlockingQueue<>();

  /** An HTTP request that this test webhook server has received. */
  public record Request(String path, @Nullable String authorization, JsonNode body) {}

  public WebhookReceiver() throws IOException {
    server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext("/", this::handle);
    server.start();
  }

  public String url() {
    return "http://127.0.0.1:" + server.getAddress().getPort() + SECRET_PATH;
  }

  /**
   * Sets the HTTP status codes of this test server's next responses. After those, it responds with
   * 200.
   */
  void respondWith(List<Integer> next) {
    statuses.addAll(next);
  }

  /** Waits for the next HTTP request that this test webhook server receives. */
  public Request take() throws InterruptedException {
    return requests.take();
  }

  private void handle(HttpExchange exchange) throws IOException {
    requests.add(
        new Request(
            exchange.getRequestURI().getPath(),
            exchange.getRequestHeaders().getFirst("Authorization"),
            new ObjectMapper().readTree(exchange.getRequestBody().readAllBytes())));
    Integer status = statuses.poll();
    if (status == null || status != NO_RESPONSE) {
      exchange.getResponseHeaders().add("Location", "/redirected");
      exchange.sendResponseHeaders(status == null ? 200 : status, -1);
      exchange.close();
    }
  }

  @Override
  public void close() {
    server.stop(0);
  }
}
