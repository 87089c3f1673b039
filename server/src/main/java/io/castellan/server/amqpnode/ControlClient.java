package io.castellan.server.amqpnode;

import com.fasterxml.jackson.databind.JsonNode;
import io.castellan.server.amqp.node.NodeConnector;
import io.castellan.server.amqp.node.NodeException;
import io.castellan.server.http.BlockingHttpClient;
import io.castellan.server.http.HttpApi;
import io.castellan.server.http.HttpTarget;
import io.castellan.server.json.JsonMappers;
import io.castellan.server.lane.BoundedWorkerPool;
import java.io.IOException;
import java.net.Socket;
import java.util.Collection;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Calls the {@link ControlRoutes} of other nodes. Its methods block. Thread-safe. */
final class ControlClient implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(ControlClient.class);

  private static final int STATUS_TIMEOUT_MS = 5_000;
  private static final int BACKOFF_MS = 250;

  private final NodeConnector connector;
  private final CountDownLatch aborted = new CountDownLatch(1);
  private final BoundedWorkerPool askers = new BoundedWorkerPool("peer-status", 8, 1024);
  private final Set<Socket> open = ConcurrentHashMap.newKeySet();

  ControlClient(NodeConnector connector) {
    this.connector = connector;
  }

  JsonNode status(String node) throws IOException {
    return call(node, "GET", "/node/status", STATUS_TIMEOUT_MS);
  }

  /** Returns the status of those nodes that answer, by name. It asks them all at once. */
  SortedMap<String, JsonNode> statuses(Collection<String> nodes) throws InterruptedException {
    SortedMap<String, JsonNode> answers = new ConcurrentSkipListMap<>();
    CountDownLatch pending = new CountDownLatch(nodes.size());
    for (String node : nodes) {
      Runnable ask =
          () -> {
            try {
              answers.put(node, status(node));
            } catch (IOException e) {
              if (e instanceof CommandRefusedException refusal
                  && refusal.code().equals("wrong_cookie")) {
                log.error("{}", e.getMessage());
              }
            } finally {
              pending.countDown();
            }
          };
      if (!askers.tryExecute(ask)) {
        pending.countDown();
      }
    }
    pending.await();
    return new TreeMap<>(answers);
  }

  /** Has a node carry out a command about another one. Moving replicas can take any time. */
  JsonNode command(String node, String command, String subject) throws IOException {
    return call(node, "POST", "/node/" + command + "?node=" + HttpTarget.encode(subject), 0);
  }

  /** Has a member give a node a new id in its cluster. */
  AmqpEnsemble.Admission admit(String member, String joiner) throws IOException {
    return JsonMappers.DEFAULT.treeToValue(
        command(member, "admit", joiner), AmqpEnsemble.Admission.class);
  }

  /**
   * Tells a node that the caller's cluster counts it as a member. Refused if that has forgotten the
   * caller.
   */
  void expect(String node, NodeDirectory.Identity caller) throws IOException {
    String query =
        "node="
            + HttpTarget.encode(caller.node())
            + "&cluster="
            + caller.cluster()
            + "&id="
            + caller.id();
    call(node, "POST", "/node/expect?" + query, STATUS_TIMEOUT_MS);
  }

  private JsonNode call(String node, String method, String target, int timeoutMs)
      throws IOException {
    try (Socket socket = connector.connect(node, STATUS_TIMEOUT_MS)) {
      open.add(socket);
      try {
        socket.setSoTimeout(timeoutMs);
        socket.setKeepAlive(true);
        HttpApi.Response response = BlockingHttpClient.sendOn(socket, method, target, Map.of(), "");
        JsonNode body = JsonMappers.DEFAULT.readTree(response.body());
        if (!response.isSuccess()) {
          throw new CommandRefusedException(
              body.path("error").asText(), body.path("reason").asText());
        }
        return body;
      } finally {
        open.remove(socket);
      }
    } catch (NodeException e) {
      throw new CommandRefusedException(
          e.kind() == NodeException.Kind.WRONG_COOKIE ? "wrong_cookie" : "no_node",
          "Cannot connect to " + node + ": " + e.getMessage());
    }
  }

  /** Waits before the nodes are asked again. */
  void backOff() throws InterruptedException {
    pause(BACKOFF_MS);
  }

  /** Waits, unless the node shuts down. */
  void pause(long durationMs) throws InterruptedException {
    if (aborted.await(durationMs, TimeUnit.MILLISECONDS)) {
      throw new InterruptedException("the node is shutting down");
    }
  }

  /** Ends the calls in flight, which an interrupt does not. */
  void abort() {
    aborted.countDown();
    for (Socket socket : open) {
      try {
        socket.close();
      } catch (IOException alreadyBroken) {
        // The call fails either way.
      }
    }
  }

  @Override
  public void close() {
    abort();
    askers.close();
  }
}
