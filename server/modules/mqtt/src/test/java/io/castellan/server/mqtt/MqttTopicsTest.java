package io.castellan.server.mqtt;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import java.util.List;
import java.util.Random;
import java.util.TreeSet;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class MqttTopicsTest {
  @Test
  void aScanSkipsWhatCannotMatch() {
    assertEquals("r/a/n7", MqttTopics.skip("r/+/n7", "r/a/n0"));
    assertEquals("r/a0", MqttTopics.skip("r/+/n7", "r/a/n8"));
    assertEquals("r/a0", MqttTopics.skip("r/+", "r/a/b"));
  }

  @Test
  void aScanSkipsNoMatchAndNeverGoesBack() {
    Random random = new Random(1);
    List<String> words = List.of("a", "a-", "a0", "ab", "b", "", "0", "$", "+", "+", "#");
    Supplier<String> names =
        () ->
            random
                .ints(1 + random.nextInt(4), 0, words.size())
                .mapToObj(words::get)
                .collect(Collectors.joining("/"));
    TreeSet<String> topics =
        new TreeSet<>(Stream.generate(names).filter(MqttTopics::isTopic).limit(600).toList());
    for (String filter : Stream.generate(names).filter(MqttTopics::isFilter).limit(300).toList()) {
      for (String topic : topics) {
        for (String skipped : topics.subSet(topic, false, MqttTopics.skip(filter, topic), false)) {
          assertFalse(
              MqttTopics.matches(filter, skipped),
              () -> filter + " skips " + skipped + " after " + topic);
        }
      }
    }
  }
}
