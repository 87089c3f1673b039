package io.castellan.compat.tier;

import io.castellan.testing.Await;
import io.castellan.testing.EveryBroker;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.AlterConfigOp.OpType;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.jspecify.annotations.Nullable;

/** Apache's Java clients of one cluster. Configs are written as {@code key=value}. */
final class Clients implements AutoCloseable {
  static final Duration TIMEOUT = Duration.ofSeconds(90);

  private final String bootstrap;
  private final KafkaProducer<byte[], byte[]> producer;
  private @Nullable Admin admin;

  Clients(String bootstrap) {
    this.bootstrap = bootstrap;
    producer = newProducer("linger.ms=0");
  }

  /** Connects at the first call, because the client spins while it reaches no broker. */
  synchronized Admin admin() {
    if (admin == null) {
      admin = Admin.create(config());
    }
    return admin;
  }

  EveryBroker everyBroker() {
    return EveryBroker.of(bootstrap);
  }

  /** Returns the shared producer, which is idempotent. */
  KafkaProducer<byte[], byte[]> producer() {
    return producer;
  }

  KafkaProducer<byte[], byte[]> newProducer(String... settings) {
    return new KafkaProducer<>(
        config(settings), new ByteArraySerializer(), new ByteArraySerializer());
  }

  /** Returns a consumer that fails instead of skipping records. */
  KafkaConsumer<byte[], byte[]> newConsumer(String... settings) {
    Map<String, Object> config = config(settings);
    config.putAll(parse("auto.offset.reset=none", "fetch.max.wait.ms=20"));
    return new KafkaConsumer<>(config, new ByteArrayDeserializer(), new ByteArrayDeserializer());
  }

  Map<String, Object> config(String... settings) {
    Map<String, Object> config = new HashMap<>(parse(settings));
    config.putAll(parse("bootstrap.servers=" + bootstrap, "enable.metrics.push=false"));
    config.put("retry.backoff.ms", 20);
    return config;
  }

  /** Sets each {@code key=value}, and deletes each key that has no value. */
  void alter(ConfigResource.Type type, String name, String... settings) {
    List<AlterConfigOp> changes = new ArrayList<>();
    for (String setting : settings) {
      String[] pair = setting.split("=", 2);
      changes.add(
          pair.length == 2
              ? new AlterConfigOp(new ConfigEntry(pair[0], pair[1]), OpType.SET)
              : new AlterConfigOp(new ConfigEntry(setting, ""), OpType.DELETE));
    }
    get(admin().incrementalAlterConfigs(Map.of(new ConfigResource(type, name), changes)).all());
  }

  /** Parses settings. Of two with the same key, the later one holds. */
  static Map<String, String> parse(String... settings) {
    Map<String, String> parsed = new HashMap<>();
    Arrays.stream(settings)
        .map(setting -> setting.split("=", 2))
        .forEach(pair -> parsed.put(pair[0], pair[1]));
    return parsed;
  }

  /** Waits for a client's result, and throws the client's own exception. */
  static <T> T get(Future<T> result) {
    try {
      return result.get(Await.scaledTimeout(90).toSeconds(), TimeUnit.SECONDS);
    } catch (ExecutionException e) {
      throw e.getCause() instanceof RuntimeException cause ? cause : new IllegalStateException(e);
    } catch (TimeoutException e) {
      throw new IllegalStateException(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException(e);
    }
  }

  @Override
  public synchronized void close() {
    producer.close(Duration.ZERO);
    if (admin != null) {
      admin.close(Duration.ZERO);
    }
  }
}
