package io.castellan.server.kafka.handler.metadata;

import static io.castellan.server.kafka.handler.KafkaHandlerTestHarness.named;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.Metadata;
import io.castellan.server.kafka.admin.AutoTopicCreationManager;
import io.castellan.server.kafka.handler.KafkaHandlerTestHarness;
import io.castellan.server.kafka.store.TopicStore;
import io.castellan.server.kafka.zk.controller.RegisteredBrokerFixture;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class MetadataHandlerTest {
  /** Gets the task that reports the end of a topic's creation. */
  private final CompletableFuture<Runnable> completion = new CompletableFuture<>();

  @Test
  void namesNoLeaderOfAnAutoCreatedTopicUntilItsCreationIsComplete(@TempDir Path dir)
      throws Exception {
    try (KafkaHandlerTestHarness harness = new KafkaHandlerTestHarness()) {
      RegisteredBrokerFixture broker = harness.join(dir, Map.of());
      var cache = broker.lifecycle().metadataCache();
      TopicStore store = withHeldCompletion(broker.lifecycle().store().topics());
      harness.table.replace(
          Metadata.Request.class,
          new MetadataHandler(
              cache::image, new AutoTopicCreationManager(cache, store, broker.config()), true));

      assertEquals(ErrorCode.LEADER_NOT_AVAILABLE, describe(harness, true));
      broker.awaitImage(image -> image.partition("t", 0) != null);
      assertEquals(ErrorCode.LEADER_NOT_AVAILABLE, describe(harness, true));
      assertEquals(ErrorCode.NONE, describe(harness, false));

      completion.get(1, TimeUnit.MINUTES).run();
      assertEquals(ErrorCode.NONE, describe(harness, true));
    }
  }

  @SuppressWarnings("unchecked")
  private TopicStore withHeldCompletion(TopicStore store) {
    return (TopicStore)
        Proxy.newProxyInstance(
            getClass().getClassLoader(),
            new Class<?>[] {TopicStore.class},
            (proxy, method, arguments) -> {
              int last = arguments.length - 1;
              if (arguments[last] instanceof Consumer) {
                Consumer<ErrorCode> done = (Consumer<ErrorCode>) arguments[last];
                Consumer<ErrorCode> held = error -> completion.complete(() -> done.accept(error));
                arguments[last] = held;
              }
              return method.invoke(store, arguments);
            });
  }

  private static ErrorCode describe(KafkaHandlerTestHarness harness, boolean mayCreate)
      throws Exception {
    Metadata.Response response =
        harness.call(
            ApiKey.METADATA, 9, new Metadata.Request(List.of(named("t")), mayCreate, false, false));
    return ErrorCode.forCode(response.topics().get(0).errorCode());
  }
}
