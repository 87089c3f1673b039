package io.castellan.server.amqpnode;

import io.castellan.server.amqp.AmqpServer;
import io.castellan.server.amqp.catalog.ClusterMembership;
import io.castellan.server.amqp.config.AmqpConfig;
import io.castellan.server.amqp.definition.Definition.Member;
import io.castellan.server.amqp.definition.Definition.TopicLink;
import io.castellan.server.amqp.management.Management;
import io.castellan.server.console.ManagementConsole;
import io.castellan.server.lane.Clock;
import io.castellan.server.lane.Failures;
import io.castellan.server.lane.Lane;
import io.castellan.server.logs.LogCluster;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/**
 * What {@code start_app} starts and {@code stop_app} stops: the AMQP server and its pages.
 * Thread-safe.
 */
final class AmqpApp {
  private final AmqpServer server;
  private final ManagementConsole console;
  private final CompletableFuture<Void> stopped = new CompletableFuture<>();

  AmqpApp(
      AmqpConfig config,
      LogCluster cluster,
      boolean readOnlyConsole,
      BiConsumer<Lane, Throwable> onFailure,
      Consumer<ClusterMembership> onJoining)
      throws IOException, InterruptedException {
    server =
        AmqpServer.start(config, cluster, Clock.SYSTEM, onFailure, onJoining, FrontEnds::start);
    List<AmqpConfig.Listener> listeners = config.managementListeners();
    int port = listeners.isEmpty() ? 0 : listeners.get(0).address().getPort();
    console =
        new ManagementConsole(management(), port, config.managementPathPrefix(), readOnlyConsole);
    management().setFallback(console);
  }

  List<String> members() {
    return server.broker().members().all().stream().map(Member::name).sorted().toList();
  }

  boolean usesTopic(String topic) {
    return server
        .broker()
        .definitions()
        .all(TopicLink.class)
        .anyMatch(link -> link.topic().equals(topic));
  }

  AmqpServer server() {
    return server;
  }

  Management management() {
    return server.management();
  }

  /** Returns the enabled plug-ins, also those that open no port. */
  Set<String> plugins() {
    return new TreeSet<>(server.broker().plugins());
  }

  /** Returns once the remaining nodes have the replicas of these. */
  void forget(List<String> nodes, boolean lost)
      throws CommandRefusedException, InterruptedException {
    CompletableFuture<?>[] moves =
        nodes.stream()
            .map(node -> server.broker().membership().forget(node, lost))
            .toArray(CompletableFuture<?>[]::new);
    try {
      CompletableFuture.anyOf(CompletableFuture.allOf(moves), stopped).get();
    } catch (ExecutionException e) {
      Throwable cause = Failures.cause(e);
      throw new CommandRefusedException(
          "failed",
          cause instanceof TimeoutException
              ? "The queues of "
                  + nodes
                  + " are still being copied. Check that the other nodes are running, and repeat the command"
              : "Cannot move the queues of " + nodes + ": " + cause.getMessage());
    }
  }

  /** Enters maintenance mode, and returns once the other nodes lead what they can. */
  void drain() throws CommandRefusedException, InterruptedException {
    try {
      CompletableFuture.anyOf(server.drain(), stopped).get();
    } catch (ExecutionException e) {
      Throwable cause = Failures.cause(e);
      throw new CommandRefusedException(
          "failed",
          cause instanceof TimeoutException
              ? "The node is in maintenance mode, but still leads queues. Check that the other nodes reach each other, and repeat the command"
              : "Cannot hand over the queues: " + cause.getMessage());
    }
  }

  void close() {
    stopped.completeExceptionally(new IOException("the application has been stopped"));
    server.close();
    console.close();
  }
}
