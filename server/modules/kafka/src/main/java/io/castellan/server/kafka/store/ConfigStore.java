package io.castellan.server.kafka.store;

import static java.util.Objects.requireNonNull;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.AlterUserScramCredentials;
import io.castellan.server.auth.ScramHash;
import io.castellan.server.config.dynamic.ConfigEntity;
import io.castellan.server.kafka.common.BrokerClusterJoinException;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/**
 * Reads and writes the configs of topics, brokers, users, clients, IP addresses, groups and client
 * metrics. Thread-safe; callbacks run on the controller lane.
 *
 * <p>Writes are conditional on the version that was read. A user's credentials and quotas are one
 * config, and a change to one must not undo a change to the other.
 */
public interface ConfigStore {
  /**
   * An entity's stored config.
   *
   * @param version identifies this state of the config; -1 if the store has none for the entity
   */
  record VersionedConfig(Map<String, String> config, int version) {}

  /** Validates the part of a node's own config on which its access to the store depends. */
  interface NodeCheck {
    NodeCheck NONE = (before, after, names) -> {};

    /**
     * Throws a {@code ConfigException} if the node cannot apply a change. May block.
     *
     * @param names the keys in the request
     */
    void check(Map<String, String> before, Map<String, String> after, Collection<String> names);
  }

  default NodeCheck nodeCheck() {
    return NodeCheck.NONE;
  }

  /**
   * Reads an entity's current config, which may be newer than the cluster image.
   *
   * @param done receives {@code NONE} and the config, or an error, in which case the caller must
   *     not overwrite the config
   */
  void read(ConfigEntity entity, BiConsumer<ErrorCode, VersionedConfig> done);

  /**
   * Replaces an entity's config and notifies all brokers.
   *
   * @param expected the config that was read before
   * @param onConflict runs instead of {@code done} if the config has changed since
   * @param done receives {@code NONE} or the error
   */
  void replace(
      ConfigEntity entity,
      VersionedConfig expected,
      Map<String, String> config,
      Runnable onConflict,
      Consumer<ErrorCode> done);

  /**
   * Reads the configs of all topics. A topic may be reported more than once.
   *
   * @param onRead receives a topic and its overrides
   * @param onUnreadable receives a topic and why its config cannot be read
   * @return a future for the topics that have a stored config, which fails with {@link
   *     BrokerClusterJoinException} if they cannot be listed
   */
  CompletableFuture<List<String>> readTopicConfigs(
      BiConsumer<String, Map<String, String>> onRead, BiConsumer<String, String> onUnreadable);

  /** Like {@link #replace}, but sets a user's SCRAM credentials from salted passwords. */
  default void setPasswords(
      ConfigEntity entity,
      VersionedConfig expected,
      List<AlterUserScramCredentials.Request.ScramCredentialUpsertion> passwords,
      Runnable onConflict,
      Consumer<ErrorCode> done) {
    Map<String, String> config = new TreeMap<>(expected.config());
    for (var password : passwords) {
      ScramHash hash = requireNonNull(ScramHash.forCode(password.mechanism()));
      config.put(
          hash.mechanism(),
          hash.credential(
                  password.salt().toByteArray(),
                  password.saltedPassword().toByteArray(),
                  password.iterations())
              .text());
    }
    replace(entity, expected, config, onConflict, done);
  }
}
