package io.castellan.server.copy;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.castellan.server.config.ConfigException;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class TopicChoiceTest {
  private final TopicChoice choice = new TopicChoice();

  @Test
  void spacesSeparateNamesAndAnOptionIsNoTopic() {
    choice.included.add("a, b c");
    assertEquals(Set.of("a", "b", "c"), choice.named());
    choice.excluded.add("--schemas");
    assertThrows(ConfigException.class, () -> choice.filter(name -> false));
  }

  @Test
  void globsAndTyposAreNamed() {
    choice.included.addAll(List.of("orders*", "pay.*", "orders.*"));
    choice.excluded.add("orders-eu,ordres-us");
    assertEquals(
        List.of(
            "Warning: --topic orders* is a regular expression. For the topics that start so, write orders.*",
            "Warning: --topic pay.* matches no topic.",
            "Warning: --exclude ordres-us matches no topic."),
        choice.warnings(Set.of("orders", "orders-eu", "orders-us")));
  }
}
