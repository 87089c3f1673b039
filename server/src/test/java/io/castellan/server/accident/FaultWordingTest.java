package io.castellan.server.accident;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.amqpnode.RabbitWording;
import io.castellan.server.fault.Fault;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class FaultWordingTest {
  private static final Object[] FACTS = {1, 2, 3, 4, 5, 6, 7, 8};

  @ParameterizedTest
  @EnumSource
  void rabbitWordingNamesNoToolOrKeyOfApache(Fault fault) {
    assertTrue(fault.text(FACTS).endsWith(" fault=" + fault));
    RabbitRemedies.checkWording(RabbitWording.template(fault).formatted(FACTS));
  }

  @Test
  void manualExplainsEveryCode() throws IOException {
    String manual = Files.readString(Path.of("../docs/guide/symptoms.md"));
    Set<String> words = Set.copyOf(List.of(manual.split("\\W+")));
    assertEquals(
        List.of(),
        Stream.of(Fault.values()).filter(fault -> !words.contains(fault.name())).toList());
  }

  @Test
  void factsStayText() {
    assertEquals(
        "Duplicate server ID 1 is used by both %n and {}. Give each server a unique myid fault=DUPLICATE_SERVER_ID",
        Fault.DUPLICATE_SERVER_ID.text(1, "%n", "{}"));
  }
}
