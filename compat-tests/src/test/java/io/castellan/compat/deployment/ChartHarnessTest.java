package io.castellan.compat.deployment;

import static org.junit.jupiter.api.Assertions.assertThrows;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests what the tests {@link OnKubernetes} rely on, without a cluster. */
class ChartHarnessTest {
  @Test
  void usesOnlyAKubeconfigThatWasChosenForIt(@TempDir Path home) throws IOException {
    Path usual = Files.createFile(Files.createDirectory(home.resolve(".kube")).resolve("config"));
    Path link = Files.createSymbolicLink(home.resolve("link"), usual);
    String chosen = Files.createFile(home.resolve("chosen")).toString();

    KubeNamespace.checkKubeconfig(chosen, home);
    assertThrows(AssertionError.class, () -> KubeNamespace.checkKubeconfig(null, home));
    for (String other :
        List.of("", usual.toString(), link.toString(), chosen + "-missing", chosen + ":" + usual)) {
      assertThrows(AssertionError.class, () -> KubeNamespace.checkKubeconfig(other, home), other);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"0 1 2 3 4 5", "6 1 2 3 4 5", "0 6 6 1 2 3 4 5", "6 0 1 2 3 4 5"})
  void loadFindsLostRepeatedAndReorderedRecords(String read) {
    ChartLoad.assertOnceInOrder(List.of("0", "6", "1", "2", "8", "3", "4", "5"), 7);

    assertThrows(
        AssertionError.class, () -> ChartLoad.assertOnceInOrder(List.of(read.split(" ")), 7));
  }
}
