package io.castellan.server.strimzi;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import io.castellan.server.config.TlsSettings;
import io.castellan.server.config.kraft.KraftProperties;
import io.castellan.server.http.HttpCall;
import io.castellan.server.http.HttpListener;
import io.castellan.server.http.HttpRequestHandler;
import io.castellan.server.http.HttpRouter;
import io.castellan.server.http.HttpTarget;
import io.castellan.server.json.JsonFactories;
import io.castellan.server.kafka.metrics.BrokerState;
import io.castellan.server.lifecycle.Closer;
import io.castellan.server.metrics.MetricsSnapshot;
import io.castellan.server.metrics.ServerMetricsReader;
import io.castellan.server.net.NettyTransport;
import io.castellan.server.net.PortProbe;
import io.castellan.server.service.NodeHealth;
import io.castellan.server.tls.ListenerTlsMode;
import io.castellan.server.tls.TlsContext;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.concurrent.TimeUnit;

/**
 * Answers what Strimzi's Kafka agent does: the broker's state to the operator, and readiness to the
 * pod's probe. It starts before the node, and runs on an event loop of its own.
 */
final class StrimziAgent implements AutoCloseable {
  static final int STATE_PORT = 8443;
  static final int READY_PORT = 8080;

  private static final String LOOPBACK = "127.0.0.1";
  private static final int IDLE_TIMEOUT_MS = 30_000;
  private static final int MAX_CONNECTIONS = 64;

  /** The operator waits for 10 s. */
  private static final int READ_TIMEOUT_MS = 8_000;

  private final Closer resources = new Closer();
  private final NettyTransport transport = resources.add(NettyTransport.open("strimzi-agent", 1));
  private final PortProbe probe = new PortProbe(transport);
  private final KraftProperties node;
  private final NodeHealth health;

  private StrimziAgent(KraftProperties node, NodeHealth health) {
    this.node = node;
    this.health = health;
  }

  static StrimziAgent start(KraftProperties node, NodeHealth health, int statePort, int readyPort)
      throws IOException {
    // The controllers' listener has the node's certificate and the cluster's CA, on brokers too.
    String listener = node.listeners().names().get(0);
    TlsSettings tls =
        requireNonNull(node.listeners().asListenerSettings().security(listener).tls())
            .withClientCertificates(TlsSettings.ClientCertificates.NEEDED);
    ListenerTlsMode mutual = new ListenerTlsMode(TlsContext.openServer(tls), false);
    StrimziAgent agent = new StrimziAgent(node, health);
    try {
      agent.resources.add(
          HttpListener.bind(
              agent.transport,
              new InetSocketAddress(statePort),
              IDLE_TIMEOUT_MS,
              MAX_CONNECTIONS,
              mutual,
              route("/v1/broker-state", agent::brokerState)));
      agent.resources.add(
          HttpListener.bind(
              agent.transport,
              new InetSocketAddress(InetAddress.getAllByName(LOOPBACK)[0], readyPort),
              IDLE_TIMEOUT_MS,
              route("/v1/ready", agent::ready)));
      return agent;
    } catch (IOException e) {
      agent.close();
      throw e;
    }
  }

  private static HttpRequestHandler route(String path, HttpRequestHandler handler) {
    HttpRouter<HttpRequestHandler> router = new HttpRouter<>();
    router.add("GET", path, handler);
    return call -> {
      HttpRouter.Match<HttpRequestHandler> match =
          router.find(call.method(), HttpTarget.parse(call.uri()).nonEmptySegments());
      if (match.route() == null) {
        call.respond(match.allowed().isEmpty() ? 404 : 405, null, "");
      } else {
        match.route().handle(call);
      }
    };
  }

  /**
   * A broker is ready once it has started, and a controller once it listens. Neither needs a quorum
   * then, because the operator awaits each pod before it restarts the next, also to repair one.
   */
  private void ready(HttpCall call) {
    if (health.isRunning() || node.isBroker()) {
      respondReady(call, health.isRunning());
    } else {
      var _ =
          probe
              .isOpen(LOOPBACK, node.self().address().port())
              .thenAccept(open -> respondReady(call, open));
    }
  }

  private void respondReady(HttpCall call, boolean ready) {
    if (ready) {
      call.respond(204, null, "");
    } else {
      call.respond(503, "text/plain", "Not ready: " + health.reasonNotReady() + "\n");
    }
  }

  private void brokerState(HttpCall call) {
    ServerMetricsReader metrics = health.brokerMetrics();
    if (!node.isBroker()) {
      call.respond(404, "text/plain", "This node is only a controller\n");
    } else if (metrics == null) {
      respondState(call, BrokerState.STARTING.code(), MetricsSnapshot.EMPTY);
    } else {
      var _ =
          metrics
              .read()
              .orTimeout(READ_TIMEOUT_MS, TimeUnit.MILLISECONDS)
              .whenComplete((snapshot, failure) -> {
                if (failure == null) {
                  respondState(call, sum(snapshot, "BrokerState"), snapshot);
                } else {
                  call.respond(503, "text/plain", "The broker's state is unknown\n");
                }
              });
    }
  }

  /** The operator rejects any further field. */
  private static void respondState(HttpCall call, int state, MetricsSnapshot metrics) {
    byte[] body =
        JsonFactories.writeObject(json -> {
          json.writeNumberField("brokerState", state);
          if (state == BrokerState.RECOVERY.code()) {
            json.writeObjectFieldStart("recoveryState");
            for (String name :
                new String[] {"remainingLogsToRecover", "remainingSegmentsToRecover"}) {
              json.writeNumberField(name, sum(metrics, name));
            }
            json.writeEndObject();
          }
        });
    call.respond(200, "application/json", new String(body, UTF_8));
  }

  private static int sum(MetricsSnapshot metrics, String name) {
    return metrics.families().stream()
        .filter(family -> family.name().equals(name))
        .flatMap(family -> family.samples().stream())
        .mapToInt(sample -> ((Number) sample.value()).intValue())
        .sum();
  }

  @Override
  public void close() {
    resources.close();
  }
}
