package io.castellan.server.kafka.membership;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.server.heap.StateBudget;
import io.castellan.server.kafka.metadata.ClusterImage;
import io.castellan.server.lane.Lane;
import io.castellan.server.lane.ManualClock;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class MetadataCacheTest {
  @Test
  void aListenerThatFailsDoesNotKeepTheImageFromTheOthers() {
    Lane lane = new Lane("controller", 8, new ManualClock(), (failed, cause) -> {});
    MetadataCache cache = new MetadataCache(lane, StateBudget.unlimited(), image -> {});
    List<Integer> controllers = new ArrayList<>();
    cache.addImageListener((before, after) -> {
      throw new StackOverflowError();
    });
    cache.addImageListener((before, after) -> controllers.add(after.controllerId()));
    lane.runOnce();
    cache.replace(ClusterImage.empty("cluster"), 7);
    assertEquals(List.of(7), controllers);
  }
}
