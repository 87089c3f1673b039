package io.castellan.server.copy;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.server.copy.core.Difference.Kind;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.util.stream.IntStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AcceptanceTest {
  @ParameterizedTest
  @CsvSource({"false, false, 22", "true, false, 21", "false, true, 2001", "true, true, 2000"})
  void listsEachOfManyPartitionsOnlyOnRequest(boolean accepts, boolean isVerbose, long lines) {
    var acceptance = new Acceptance();
    acceptance.imply(difference -> accepts);
    if (isVerbose) {
      acceptance.listAll();
    }
    var out = new ByteArrayOutputStream();
    acceptance.settle(
        IntStream.range(0, 2000).mapToObj(index -> Kind.GAP.of("t", "t-" + index)).toList(),
        new CopyReport(new PrintStream(out, false, UTF_8)));
    assertEquals(lines, out.toString(UTF_8).lines().count());
  }
}
