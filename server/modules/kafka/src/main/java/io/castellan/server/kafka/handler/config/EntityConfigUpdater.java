package io.castellan.server.kafka.handler.config;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.config.dynamic.ConfigEntity;
import io.castellan.server.kafka.admin.InvalidAdminRequestException;
import io.castellan.server.kafka.admin.KafkaAdminApiError;
import io.castellan.server.kafka.membership.MetadataCache;
import io.castellan.server.kafka.store.ConfigStore;
import java.util.HashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Updates the config of one entity (topic, broker, user, client, IP address, group or client
 * metrics subscription) with a read-modify-write, and retries after a concurrent modification.
 */
public final class EntityConfigUpdater {
  private static final Logger log = LoggerFactory.getLogger(EntityConfigUpdater.class);

  private static final long VISIBLE_WITHIN_MS = 1000;

  private static final KafkaAdminApiError SUCCESS = new KafkaAdminApiError(ErrorCode.NONE, null);

  private final MetadataCache metadataCache;
  private final ConfigStore configStore;
  private final ConfigEntity entity;
  private final Executor executor;

  /** Computes the new config from the stored one. */
  public interface Change {
    /**
     * Applies the change to a config. May be called more than once.
     *
     * @param settings a copy of the stored config, which may be modified in place
     * @return the new config
     */
    Map<String, String> apply(Map<String, String> settings) throws InvalidAdminRequestException;
  }

  /** Creates an updater that computes the change on the calling thread. */
  public EntityConfigUpdater(
      MetadataCache metadataCache, ConfigStore configStore, ConfigEntity entity) {
    this(metadataCache, configStore, entity, Runnable::run);
  }

  /**
   * Creates an updater for config changes that are slow to compute.
   *
   * @param executor runs the computation of the new config
   */
  EntityConfigUpdater(
      MetadataCache metadataCache,
      ConfigStore configStore,
      ConfigEntity entity,
      Executor executor) {
    this.metadataCache = metadataCache;
    this.configStore = configStore;
    this.entity = entity;
    this.executor = executor;
  }

  /**
   * Applies the change and completes once this broker's metadata cache reflects it, so that the
   * client's next request sees it.
   */
  public void apply(Change change, boolean validateOnly, Consumer<KafkaAdminApiError> done) {
    if (!metadataCache.image().isKraft()
        && Stream.of(entity.name(), entity.client())
            .anyMatch(name -> ".".equals(name) || "..".equals(name))) {
      done.accept(
          new KafkaAdminApiError(
              ErrorCode.INVALID_REQUEST,
              "The names . and .. cannot have a config, because they are not valid znode names."));
      return;
    }
    configStore.read(
        entity,
        (error, stored) -> {
          if (error == ErrorCode.NONE) {
            executor.execute(() -> apply(change, stored, validateOnly, done));
          } else {
            done.accept(KafkaAdminApiError.of(error));
          }
        });
  }

  private void apply(
      Change change,
      ConfigStore.VersionedConfig stored,
      boolean validateOnly,
      Consumer<KafkaAdminApiError> done) {
    Map<String, String> after;
    try {
      after = change.apply(new TreeMap<>(stored.config()));
    } catch (InvalidAdminRequestException e) {
      done.accept(e.error());
      return;
    } catch (RuntimeException | StackOverflowError e) {
      // On a lane this would stop the node, and on a pool the client would get no response.
      log.error("Rejected a config change that could not be validated entity={}", entity, e);
      done.accept(
          new KafkaAdminApiError(
              ErrorCode.INVALID_CONFIG,
              "The config could not be validated; see the broker's log."));
      return;
    }
    if (validateOnly || after.equals(stored.config())) {
      done.accept(SUCCESS);
      return;
    }
    configStore.replace(
        entity,
        stored,
        after,
        () -> apply(change, validateOnly, done),
        error -> {
          if (error == ErrorCode.NONE) {
            metadataCache.awaitImage(
                current -> reflectsChange(current.config(entity), stored.config(), after),
                VISIBLE_WITHIN_MS,
                current -> done.accept(SUCCESS),
                () -> done.accept(SUCCESS));
          } else {
            done.accept(KafkaAdminApiError.of(error));
          }
        });
  }

  /**
   * Returns whether the config in this broker's metadata cache has the new value of every changed
   * key. Other keys are ignored, because another request may have modified them concurrently.
   */
  private static boolean reflectsChange(
      Map<String, String> visible, Map<String, String> before, Map<String, String> after) {
    Set<String> names = new HashSet<>(before.keySet());
    names.addAll(after.keySet());
    return names.stream()
        .allMatch(name ->
            Objects.equals(before.get(name), after.get(name))
                || Objects.equals(visible.get(name), after.get(name)));
  }
}
