package io.castellan.server.console.web;

import io.castellan.server.console.client.ClusterPermissions;
import io.castellan.server.console.client.KafkaClusterClient;
import io.castellan.server.console.common.ConsoleException;
import io.castellan.server.lifecycle.ReverseOrderResourceCloser;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The identity and the connections of one console user. Thread-safe. */
public final class ConsoleSession {
  private final @Nullable String user;
  private final @Nullable KafkaClusterClient kafka;
  private final boolean restricted;
  private final String csrfToken;
  private final Map<Class<?>, AutoCloseable> attachments = new HashMap<>();
  private final ReverseOrderResourceCloser resources = new ReverseOrderResourceCloser();
  private boolean closed;

  /**
   * Creates a session.
   *
   * @param user the user who logged in, whose client closes with the session; null without a login
   * @param restricted whether the cluster may deny this user anything
   */
  ConsoleSession(
      @Nullable String user,
      @Nullable KafkaClusterClient kafka,
      boolean restricted,
      String csrfToken) {
    this.user = user;
    this.kafka = kafka;
    this.restricted = restricted;
    this.csrfToken = csrfToken;
    if (user != null && kafka != null) {
      resources.add(kafka);
    }
  }

  /** Returns the name of the user who logged in, or null if there is no login. */
  public @Nullable String user() {
    return user;
  }

  /** Returns whether the console shows a Kafka cluster, and not only ZooKeeper. */
  public boolean hasKafka() {
    return kafka != null;
  }

  /** Returns the Kafka client that acts with this user's credentials. */
  public KafkaClusterClient kafka() {
    if (kafka == null) {
      throw ConsoleException.notFound(
          "This console shows only ZooKeeper. It has no Kafka cluster.");
    }
    return kafka;
  }

  /** Returns the user's current permissions on the Kafka cluster; all if it restricts nobody. */
  public ClusterPermissions clusterPermissions() {
    return restricted ? ClusterPermissions.fetch(kafka()) : new ClusterPermissions(true, true);
  }

  /**
   * Returns this session's instance of a type, creating it on first use. It is closed with the
   * session. Visitors without a login share one session until they run a {@link
   * ActionRoute#sessionOnly} action, which gives them their own.
   */
  public synchronized <T extends AutoCloseable> T attachment(Class<T> type, Supplier<T> create) {
    if (closed) {
      throw ConsoleException.unauthenticated("The session has ended. Reload the page.");
    }
    return type.cast(attachments.computeIfAbsent(type, key -> resources.add(create.get())));
  }

  String csrfToken() {
    return csrfToken;
  }

  synchronized void close() {
    closed = true;
    resources.close();
  }
}
