package io.castellan.compat.bench;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.compat.harness.JavaCommandBuilder;
import io.castellan.compat.harness.TempServerDirectories;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class BenchmarkZkEnsembleTest {
  /** None is ready before another is, so they cannot share a thread. */
  @Test
  void allServersStart() {
    try (var workspace = new TempServerDirectories("bench-ensemble");
        var ensemble =
            new BenchmarkZkEnsemble(false, workspace, JavaCommandBuilder.LIGHTWEIGHT_OPTIONS)) {
      assertEquals(List.of(5L, 5L, 5L), Stream.of(0, 1, 2).map(ensemble::znodeCount).toList());
    }
  }
}
