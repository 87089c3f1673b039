package io.castellan.compat.console;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/** Responds as a Connect worker with one connector, whose second task has failed. */
final class FakeConnect implements AutoCloseable {
  static final String PASSWORD = "hunter2-s3cr3t";
  private static final String CONNECTOR = "/connectors/orders-sink";

  private final HttpServer server =
      HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
  private final List<String> changes = new CopyOnWriteArrayList<>();
  private volatile String state = "RUNNING";
  private volatile boolean hasFailed = true;

  FakeConnect() throws IOException {
    server.createContext("/", this::handle);
    server.start();
  }

  String url() {
    return "http://127.0.0.1:" + server.getAddress().getPort();
  }

  /** Returns the requests other than GET, without the connector's path. */
  List<String> changes() {
    return changes;
  }

  private void handle(HttpExchange exchange) throws IOException {
    String request =
        exchange.getRequestMethod()
            + " "
            + exchange.getRequestURI().toString().replace(CONNECTOR, "");
    String body =
        switch (request) {
          case "GET /connectors?expand=status" -> "{'orders-sink':{'status':" + status() + "}}";
          case "GET /status" -> status();
          case "GET /config" ->
              "{'connector.class':'DbSink','topics':'orders','db.host':'db.example','db.login':'"
                  + PASSWORD
                  + "'}";
          case "GET /connector-plugins/DbSink/config" -> "[{'name':'db.login','type':'PASSWORD'}]";
          default -> change(request);
        };
    exchange.sendResponseHeaders(200, 0);
    exchange.getResponseBody().write(body.replace('\'', '"').getBytes(StandardCharsets.UTF_8));
    exchange.close();
  }

  private String change(String request) {
    changes.add(request);
    state = request.endsWith("/pause") ? "PAUSED" : "RUNNING";
    hasFailed = false;
    return "";
  }

  private String status() {
    String current = "'worker_id':'connect-1:8083','state':'" + state + "'";
    String failed =
        "'worker_id':'connect-2:8083','state':'FAILED','trace':'ConnectException: Exiting\\n\\tat Task.put\\nCaused by: SQLException: <b>login</b> "
            + PASSWORD
            + " was refused\\n\\tat Db.open'";
    return "{'type':'sink','connector':{%s},'tasks':[{'id':0,%s},{'id':1,%s}]}"
        .formatted(current, current, hasFailed ? failed : current);
  }

  @Override
  public void close() {
    server.stop(0);
  }
}
