package io.castellan.server.balance;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.cli.CommandRunner;
import io.castellan.server.cli.Terminal;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class BalanceToolTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "rebalance --help | 0 | usage: castellan rebalance",
        "drain --help | 0 | usage: castellan drain",
        "drain | 2 | BROKER",
        "drain kafka-3 | 2 | kafka-3",
        "drain -1 | 2 | BROKER must be",
        "rebalance --check | 2 | Unknown option --check",
        "rebalance --execute --cancel | 2 | only one of",
        "rebalance --throttle 50000000 | 2 | not in bytes",
        "rebalance --throttle NaN | 2 | --throttle must be",
        "rebalance --max-disk-use 100 | 2 | from 1 to 99",
        "rebalance --command-config missing.properties | 2 | missing.properties"
      })
  void argumentsAreCheckedBeforeConnecting(String line, int exitCode, String text)
      throws Exception {
    List<String> words = List.of(line.split(" "));
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    PrintStream out = new PrintStream(bytes, true, StandardCharsets.UTF_8);

    Object command = line.startsWith("drain") ? new BalanceOptions.Drain() : new BalanceOptions();
    assertEquals(
        exitCode,
        CommandRunner.run(
            command, words.subList(1, words.size()), Terminal.of(out, out), Map.of()));

    String output = bytes.toString(StandardCharsets.UTF_8);
    assertTrue(output.contains(text), output);
  }
}
