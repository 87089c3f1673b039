package io.castellan.server.amqp.broker;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.castellan.server.amqp.message.Message;
import io.castellan.server.amqp.message.MessageMemory;
import io.castellan.server.amqp.peer.PeerLinks;
import io.castellan.server.amqp.peer.PeerService;
import io.castellan.server.logs.LogCluster;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Direct reply-to: takes a reply to the channel that waits for it, on any node. Thread-safe. */
public final class DirectReplies {
  public static final String QUEUE = "amq.rabbitmq.reply-to";
  private static final String PREFIX = QUEUE + ".";

  /** A reply, or with no message the question whether its requester is there. */
  private record Reply(String vhost, String name, List<Message> message) {}

  private record Requester(String vhost, Executor loop, Consumer<Message> receiver) {}

  private static final PeerService<Reply, Boolean> REPLY =
      PeerService.of("direct-reply", Reply.class, Boolean.class);

  private final LogCluster cluster;
  private final PeerLinks peers;
  private final MessageMemory memory;
  private final Map<String, Requester> requesters = new ConcurrentHashMap<>();

  DirectReplies(LogCluster cluster, PeerLinks peers, MessageMemory memory) {
    this.memory = memory;
    this.cluster = cluster;
    this.peers = peers;
    peers.serve(REPLY, (link, reply) -> receive(reply));
  }

  public static boolean isName(String name) {
    return name.startsWith(PREFIX);
  }

  /** Returns the name under which the receiver gets replies on its loop. */
  public String register(String vhost, Executor loop, Consumer<Message> receiver) {
    String name = Topology.uniqueName(PREFIX + cluster.brokerId() + ".");
    requesters.put(name, new Requester(vhost, loop, receiver));
    return name;
  }

  public void unregister(String name) {
    requesters.remove(name);
  }

  /** Sends a reply, if any, and completes on any thread with whether the requester is there. */
  public CompletableFuture<Boolean> send(String vhost, String name, @Nullable Message message) {
    Reply reply = new Reply(vhost, name, message == null ? List.of() : List.of(message));
    return cluster.liveBrokers().stream()
        .filter(id -> name.startsWith(PREFIX + id + "."))
        .map(id -> peers.link(id).call(REPLY, reply).exceptionally(failure -> false))
        .findFirst()
        .orElseGet(() -> completedFuture(false));
  }

  private CompletableFuture<Boolean> receive(Reply reply) {
    Requester requester = requesters.get(reply.name);
    if (requester == null || !requester.vhost.equals(reply.vhost)) {
      return completedFuture(false);
    }
    // The publisher counts a reply as in flight until this completes. No queue holds replies, so
    // waiting for room here is their back pressure.
    return CompletableFuture.runAsync(
            () -> reply.message.forEach(requester.receiver), requester.loop)
        .thenCompose(_ -> memory.deliveries.whenRoom())
        .thenApply(_ -> true);
  }
}
