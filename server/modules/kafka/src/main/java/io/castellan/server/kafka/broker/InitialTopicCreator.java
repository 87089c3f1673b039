package io.castellan.server.kafka.broker;

import static io.castellan.server.kafka.common.FutureAwaiter.await;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.config.BrokerConfig;
import io.castellan.server.config.StartupTopicSpec;
import io.castellan.server.kafka.admin.InvalidAdminRequestException;
import io.castellan.server.kafka.admin.ValidatedNewTopic;
import io.castellan.server.kafka.membership.BrokerLifecycle;
import io.castellan.server.kafka.membership.MetadataCache;
import io.castellan.server.kafka.metadata.ClusterImage;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Creates the topics in {@code castellan.initial.topics} that do not exist yet. */
final class InitialTopicCreator {
  private static final Logger log = LoggerFactory.getLogger(InitialTopicCreator.class);

  /** How long startup waits for a new topic to appear in this broker's metadata. */
  private static final long METADATA_TIMEOUT_MS = 10_000;

  private final BrokerConfig config;
  private final BrokerLifecycle lifecycle;

  InitialTopicCreator(BrokerConfig config, BrokerLifecycle lifecycle) {
    this.config = config;
    this.lifecycle = lifecycle;
  }

  /**
   * Creates the topics that are configured to exist at startup. If there are enough live brokers
   * for a topic's replication factor, this method waits until the topic exists, so that no client
   * can auto-create it first. The other topics are created later, when more brokers join or a
   * cordon is lifted.
   */
  void createAll(String topics) throws Exception {
    MetadataCache metadata = lifecycle.metadataCache();
    List<CompletableFuture<Void>> awaited = new ArrayList<>();
    for (StartupTopicSpec topic : StartupTopicSpec.parseAll(StartupTopicSpec.KEY, topics)) {
      CompletableFuture<Void> done = new CompletableFuture<>();
      if (isDecidable(topic, metadata.image())) {
        awaited.add(done);
      } else {
        log.info(
            "Waiting for more brokers before creating topic={} replicationFactor={}",
            topic.name(),
            topic.replicationFactor());
      }
      metadata.awaitImage(
          image -> isDecidable(topic, image),
          MetadataCache.NO_TIMEOUT_MS,
          image -> create(topic, image, () -> done.complete(null)),
          () -> {});
    }
    await(CompletableFuture.allOf(awaited.toArray(new CompletableFuture<?>[0])));
  }

  private static boolean isDecidable(StartupTopicSpec topic, ClusterImage image) {
    long open = image.brokers().keySet().stream().filter(id -> !image.isCordoned(id)).count();
    return image.topic(topic.name()) != null || open >= topic.replicationFactor();
  }

  private void create(StartupTopicSpec topic, ClusterImage image, Runnable done) {
    String name = topic.name();
    ValidatedNewTopic validated;
    try {
      ValidatedNewTopic.Spec spec =
          new ValidatedNewTopic.Spec(
              name,
              topic.partitions(),
              topic.replicationFactor(),
              Map.of(),
              new HashMap<>(topic.config()));
      validated = ValidatedNewTopic.validate(spec, image, config);
    } catch (InvalidAdminRequestException e) {
      if (e.error().code() != ErrorCode.TOPIC_ALREADY_EXISTS) {
        log.error(
            "Failed to create a topic that is listed in castellan.initial.topics topic={}"
                + " reason={}",
            name,
            e.getMessage());
      }
      done.run();
      return;
    }
    lifecycle
        .store()
        .topics()
        .createTopic(
            name, validated.replicas(), validated.config(), error -> onCreated(name, error, done));
  }

  private void onCreated(String name, ErrorCode error, Runnable done) {
    if (error == ErrorCode.NONE) {
      log.info("Created a topic that is listed in castellan.initial.topics topic={}", name);
    } else if (error != ErrorCode.TOPIC_ALREADY_EXISTS) {
      log.error(
          "Failed to create a topic that is listed in castellan.initial.topics topic={} reason={}",
          name,
          error);
      done.run();
      return;
    }
    lifecycle
        .metadataCache()
        .awaitImage(
            image -> image.topic(name) != null, METADATA_TIMEOUT_MS, image -> done.run(), done);
  }
}
