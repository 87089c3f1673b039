package io.castellan.server.kafka.zk.membership;

import io.castellan.server.kafka.zk.data.ConfigChangeNotificationZnode;
import io.castellan.server.kafka.zk.data.TopicZnode;
import io.castellan.server.kafka.zk.store.RetryingZkClient;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/**
 * The zxids of the last changes of topics and configs that a running broker has seen. A restored
 * ZooKeeper soon has a later zxid of its own, but not in these znodes. Owned by the controller
 * lane.
 */
final class SeenChanges {
  private static final List<String> PATHS =
      List.of(TopicZnode.PARENT, ConfigChangeNotificationZnode.PARENT);

  private final RetryingZkClient znodes;
  private final Map<String, Long> seen = new HashMap<>();
  private boolean reading;
  private boolean isDue;

  SeenChanges(RetryingZkClient znodes) {
    this.znodes = znodes;
  }

  /** Notes the current zxids. Calls during a read share the next one. */
  void refresh() {
    isDue = reading;
    if (!reading) {
      reading = true;
      read(now -> {
        now.forEach((path, zxid) -> seen.merge(path, zxid, Math::max));
        reading = false;
        if (isDue) {
          refresh();
        }
      });
    }
  }

  void areStored(Consumer<Boolean> done) {
    read(now ->
        done.accept(
            now.entrySet().stream()
                .allMatch(last -> last.getValue() >= seen.getOrDefault(last.getKey(), 0L))));
  }

  private void read(Consumer<Map<String, Long>> done) {
    Map<String, Long> now = new HashMap<>();
    znodes.forEach(
        PATHS,
        (path, next) ->
            znodes.exists(
                path,
                false,
                result -> {
                  if (result.isOk()) {
                    now.put(path, result.get().stat().pzxid());
                  }
                  next.run();
                }),
        () -> done.accept(now));
  }
}
