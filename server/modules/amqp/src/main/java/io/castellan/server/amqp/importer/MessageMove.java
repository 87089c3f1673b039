package io.castellan.server.amqp.importer;

import static java.util.Objects.requireNonNull;

import com.fasterxml.jackson.databind.JsonNode;
import io.castellan.amqp.protocol.ConfirmMethod;
import io.castellan.amqp.protocol.FieldTable;
import io.castellan.amqp.protocol.FieldValue;
import io.castellan.amqp.protocol.QueueMethod;
import io.castellan.server.amqp.client.AmqpLink;
import io.castellan.server.amqp.client.MessageForwarder;
import io.castellan.server.amqp.client.RefusedException;
import io.castellan.server.http.HttpTarget;
import io.castellan.server.json.JsonMappers;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Moves the messages of the chosen queues, one queue after the other, and lists what is left. */
final class MessageMove {
  /**
   * The client property with a queue's name, by which a connection publishes to that queue alone.
   * Its messages keep their exchange and routing key. Castellan offers it as a server property.
   */
  static final String RESTORE_QUEUE = "x-restore-queue";

  /**
   * A user that exists during the import, with the right to keep each message's {@code user_id}.
   */
  private static final String USER = "castellan-import";

  /** An attempt that fails may count towards a quorum queue's delivery limit. */
  private static final int MAX_ATTEMPTS = 3;

  private static final int RETRY_MS = 500;

  /** How long a quorum queue's total may go on counting messages that have been moved. */
  private static final int MAX_LAG_MS = 15_000;

  private interface Attempt<T> {
    T run() throws IOException;
  }

  private final ImportOptions options;
  private final ImportEndpoint source;
  private final ImportEndpoint target;
  private final ImportApiClient targetApi;
  private final ImportSummary summary;
  private final SourceInventory inventory;
  private final Set<SourceQueue> chosen;
  private final Set<SourceQueue> listed = new HashSet<>();

  /** The last offset that was copied of each stream. */
  private final Map<SourceQueue, Long> streamEnds = new LinkedHashMap<>();

  private final Set<String> grantedVhosts = new HashSet<>();

  /** Serves one queue after another, since most are usually empty. */
  private @Nullable AmqpLink sourceLink;

  private String sourceVhost = "";
  private long total;

  /** Chooses the queues that exist now, so that definitions which are copied later cover them. */
  MessageMove(
      ImportOptions options, ImportEndpoint source, ImportEndpoint target, ImportSummary summary)
      throws IOException {
    this.options = options;
    this.source = source;
    this.target = target.withLogin(USER, UUID.randomUUID().toString());
    this.targetApi = new ImportApiClient(target);
    this.summary = summary;
    this.inventory = new SourceInventory(options, new ImportApiClient(source));
    this.chosen = inventory.queues().keySet();
  }

  void run() throws IOException {
    List<SourceQueue> queues =
        chosen.stream().filter(queue -> !queue.exclusive() && !queue.isWill()).toList();
    if (!options.dryRun) {
      targetApi.send(
          "PUT",
          "users/" + USER,
          JsonMappers.object().put("password", target.password()).put("tags", "impersonator"));
    }
    int done = 0;
    try {
      for (; done < queues.size(); done++) {
        move(queues.get(done));
      }
      reportRest();
    } finally {
      closeSource();
      summary.say("%s %s in all", options.dryRun ? "Would import" : "Imported", messages(total));
      if (done < queues.size()) {
        summary.leave(
            queues.get(done) + " and " + (queues.size() - done - 1) + " more",
            "the import stopped");
      }
      deleteUser();
    }
  }

  /** Throws only if a server stays unusable, which the other queues would find too. */
  private void move(SourceQueue queue) throws IOException {
    long before = total;
    try {
      QueueMethod.DeclareOk counts = patiently(() -> inspect(queue));
      if (options.dryRun) {
        total += counts.messageCount();
      } else if (counts.messageCount() > 0 || queue.isStream()) {
        transferWithRetries(queue);
      }
    } catch (RefusedException refusal) {
      closeSource();
      leave(queue, String.valueOf(refusal.getMessage()));
    } finally {
      if (total > before) {
        String verb = queue.isStream() ? "copied" : "moved";
        summary.say(
            "%s: %s %s", queue, messages(total - before), options.dryRun ? "to be " + verb : verb);
      }
    }
  }

  /**
   * Looks at all queues twice. A message that expires can move to a queue that has just been
   * counted, and only after the pause do the totals of quorum queues date from after the move.
   */
  private void reportRest() throws IOException {
    inventory.reportUnseen(summary);
    Map<SourceQueue, Long> totals = checkQueues();
    if (options.dryRun) {
      return;
    }
    if (options.settleSeconds > 0 && totals.keySet().stream().anyMatch(SourceQueue::isQuorum)) {
      summary.say("Waiting %d s for RabbitMQ to count its quorum queues", options.settleSeconds);
      pause(options.settleSeconds * 1000);
    }
    long deadline = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(MAX_LAG_MS);
    while (true) {
      totals = checkQueues();
      totals.entrySet().removeIf(entry -> !entry.getKey().isQuorum() || entry.getValue() == 0);
      if (totals.isEmpty() || !summary.isComplete() || System.nanoTime() - deadline > 0) {
        break;
      }
      pause(RETRY_MS);
    }
    totals.forEach(this::leaveTotal);
    for (Map.Entry<SourceQueue, Long> end : streamEnds.entrySet()) {
      SourceQueue stream = end.getKey();
      if (!listed.contains(stream)
          && new StreamCopy(stream.name(), source.timeoutMs()).lastOffset(link(stream))
              > end.getValue()) {
        leave(stream, "it has grown since it was copied. Run the import again");
      }
    }
  }

  /** Lists the queues that current counts show not to be done, and returns the totals of all. */
  private Map<SourceQueue, Long> checkQueues() throws IOException {
    Map<SourceQueue, Long> totals = patiently(inventory::queues);
    for (Map.Entry<SourceQueue, Long> entry : totals.entrySet()) {
      SourceQueue queue = entry.getKey();
      if (queue.exclusive()) {
        leave(queue, "it is exclusive to a client's connection");
      } else if (queue.isWill()) {
        if (entry.getValue() != 0) {
          leave(
              queue,
              "an MQTT client's delayed will. Wait until it is sent or delete the queue, and run the import again");
        }
      } else if (!chosen.contains(queue)) {
        leave(queue, "it was declared during the import. Run the import again");
      } else if (!queue.isStream() && !listed.contains(queue)) {
        check(queue, entry.getValue());
      }
    }
    return totals;
  }

  private void check(SourceQueue queue, long messages) throws IOException {
    try {
      QueueMethod.DeclareOk counts = patiently(() -> inspect(queue));
      if (counts.messageCount() > 0 && !options.dryRun) {
        leave(
            queue,
            messagesAre(counts.messageCount())
                + " still ready. Stop its clients, and run the import again");
      } else if (counts.consumerCount() > 0) {
        leave(
            queue,
            "what its "
                + counts.consumerCount()
                + (counts.consumerCount() == 1
                    ? " consumer holds. Stop it"
                    : " consumers hold. Stop them")
                + ", and run the import again");
      } else if (messages != 0 && !queue.isQuorum() && !options.dryRun) {
        leaveTotal(queue, messages);
      }
    } catch (RefusedException refusal) {
      leave(queue, String.valueOf(refusal.getMessage()));
    }
  }

  private void leaveTotal(SourceQueue queue, long messages) {
    leave(
        queue,
        messages == SourceInventory.UNKNOWN
            ? "RabbitMQ does not say how many messages it has"
            : messagesAre(messages)
                + " unacknowledged"
                + (queue.isQuorum() ? ", or waiting for a dead-letter queue" : ""));
  }

  /** Lists a queue once, with the first reason. */
  private void leave(SourceQueue queue, String why) {
    if (listed.add(queue)) {
      summary.leave(queue.toString(), why);
    }
  }

  private void transferWithRetries(SourceQueue queue) throws IOException {
    for (int attempt = 1; ; attempt++) {
      // The target comes first, so that nothing is taken from the source while it is unusable.
      try (AmqpLink to = patiently(() -> openTarget(queue))) {
        long count = patiently(() -> inspect(queue)).messageCount();
        IOException failure = transfer(queue, count, requireNonNull(sourceLink), to);
        if (failure == null) {
          if (attempt > 1 && !queue.isStream()) {
            summary.leave(
                queue.toString(),
                "any messages that RabbitMQ still holds for a lost connection. Run the import again");
          }
          return;
        } else if (failure instanceof RefusedException || attempt == MAX_ATTEMPTS) {
          throw new RefusedException(String.valueOf(failure.getMessage()));
        }
        summary.say("%s: %s. Trying again", queue, failure.getMessage());
      }
    }
  }

  /** Returns what interrupted the transfer, if anything did. */
  private @Nullable IOException transfer(
      SourceQueue queue, long count, AmqpLink from, AmqpLink to) {
    MessageForwarder forwarder = new MessageForwarder(from, to);
    try {
      switch (queue.type()) {
        case "stream" ->
            streamEnds.put(
                queue, new StreamCopy(queue.name(), source.timeoutMs()).run(from, to, forwarder));
        case "quorum" ->
            QueueDrain.quorum(
                from, queue.name(), count, forwarder, DeliveryLimit.of(source, queue, summary));
        default -> QueueDrain.classic(from, queue.name(), count, forwarder);
      }
      // The response shows that the last acknowledgement has arrived.
      from.inspect(queue.name());
      return null;
    } catch (IOException e) {
      if (!queue.isStream() && forwarder.duplicates(e) > 0) {
        summary.say("%s: up to %s may be imported twice", queue, messages(forwarder.duplicates(e)));
      }
      return e;
    } finally {
      total += forwarder.moved();
      closeSource();
    }
  }

  private AmqpLink link(SourceQueue queue) throws IOException {
    if (sourceLink == null || !sourceVhost.equals(queue.vhost())) {
      closeSource();
      sourceLink = source.open(queue.vhost(), FieldTable.EMPTY);
      sourceVhost = queue.vhost();
    }
    return sourceLink;
  }

  private QueueMethod.DeclareOk inspect(SourceQueue queue) throws IOException {
    try {
      return link(queue).inspect(queue.name());
    } catch (IOException e) {
      closeSource();
      throw e;
    }
  }

  private void closeSource() {
    if (sourceLink != null) {
      sourceLink.close();
      sourceLink = null;
    }
  }

  private AmqpLink openTarget(SourceQueue queue) throws IOException {
    for (JsonNode node : targetApi.get("nodes")) {
      if (node.path("mem_alarm").asBoolean() || node.path("disk_free_alarm").asBoolean()) {
        throw new IOException(
            "Castellan's node " + node.path("name").asText() + " has a memory or disk alarm");
      }
    }
    if (!grantedVhosts.contains(queue.vhost())) {
      targetApi.send(
          "PUT",
          "permissions/" + HttpTarget.encode(queue.vhost()) + "/" + USER,
          JsonMappers.object().put("configure", "").put("write", ".*").put("read", ".*"));
      grantedVhosts.add(queue.vhost());
    }
    AmqpLink link =
        target.open(
            queue.vhost(), FieldTable.EMPTY.with(RESTORE_QUEUE, FieldValue.of(queue.name())));
    try {
      link.inspect(queue.name());
      link.call(new ConfirmMethod.Select(false), ConfirmMethod.SelectOk.class);
      return link;
    } catch (IOException e) {
      link.close();
      throw e;
    }
  }

  /** Repeats a step until it succeeds, is refused, or has failed for the whole time limit. */
  private <T> T patiently(Attempt<T> step) throws IOException {
    long deadline = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(source.timeoutMs());
    for (boolean first = true; ; first = false) {
      try {
        return step.run();
      } catch (IOException e) {
        if (e instanceof RefusedException || System.nanoTime() - deadline > 0) {
          throw e;
        } else if (first) {
          summary.say("Waiting: %s", e.getMessage());
        }
      }
      pause(RETRY_MS);
    }
  }

  private static void pause(int ms) throws InterruptedIOException {
    try {
      TimeUnit.MILLISECONDS.sleep(ms);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("Interrupted");
    }
  }

  private void deleteUser() {
    try {
      if (!options.dryRun) {
        targetApi.send("DELETE", "users/" + USER, null);
      }
    } catch (IOException e) {
      summary.say("The temporary user %s remains in Castellan until the next import", USER);
    }
  }

  private static String messages(long count) {
    return count + (count == 1 ? " message" : " messages");
  }

  private static String messagesAre(long count) {
    return messages(count) + (count == 1 ? " is" : " are");
  }
}
