package io.castellan.compat.harness;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ApacheTranscriptsTest {
  @TempDir Path cache;
  @TempDir Path inputs;
  private int apacheRuns;

  @Test
  void apacheRunsUntilItIsMatchedAndAgainAfterAChange() throws Exception {
    Files.writeString(inputs.resolve("release"), "1");
    assertThrows(AssertionError.class, () -> compare("a", "? wrong"));
    compare("a", "? right");
    assertEquals(2, apacheRuns);

    compare("a", "? right");
    assertThrows(AssertionError.class, () -> compare("a", "? wrong"));
    assertEquals(2, apacheRuns);

    compare("b", "? right");
    Files.writeString(inputs.resolve("release"), "2");
    compare("a", "? right");
    assertEquals(4, apacheRuns);
  }

  private void compare(String scenario, String castellan) throws Exception {
    new ApacheTranscripts(cache, inputs)
        .compare(
            scenario,
            "? ",
            () -> {
              apacheRuns++;
              return "? right";
            },
            () -> castellan);
  }
}
