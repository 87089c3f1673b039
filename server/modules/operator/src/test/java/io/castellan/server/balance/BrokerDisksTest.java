package io.castellan.server.balance;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.kafka.protocol.message.DescribeLogDirs.Response;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class BrokerDisksTest {
  private static Response.Result directory(String name, long logs, long total, long free) {
    var topic = new Response.Topic(name, List.of(new Response.Partition(0, logs, 0, false)));
    return new Response.Result((short) 0, name, List.of(topic), total, free, false);
  }

  @ParameterizedTest
  @CsvSource({
    "30, 100, 0, 102, true",
    "0, 600, 0, 600, true",
    "400, 550, 400, 550, false",
    "0, 950, 0, 950, false",
    "30, 100, 0, 130, false"
  })
  void brokersOnOneVolumeAreRecognized(
      long logsA, long freeA, long logsB, long freeB, boolean expected) {
    assertEquals(
        expected,
        BrokerDisks.areOneVolume(
            Stream.of(directory("a", logsA, 1000, freeA), directory("b", logsB, 1000, freeB))
                .map(each -> new BrokerDisks(new Response(0, (short) 0, List.of(each))))
                .toList()));
  }

  /** Each expected disk has its foreign bytes, and a question mark if it may be shared. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "1000 | 960 | 40 | 0 | 1000 | a=0 b=0",
        "1000 | 400 | 550 | 400 | 550 | a=50 b=50",
        "1000 | 400 | 200 | 400 | 199 | a,b=0",
        "1000 | 30 | 970 | 0 | 970 | a,b=0",
        "1000 | 0 | 600 | 0 | 600 | a,b=400",
        "1000 | 0 | 950 | 0 | 950 | a=50? b=50?",
        "-1 | 5 | -1 | 5 | -1 | a=0 b=0"
      })
  void directoriesOnOneVolumeAreOneDisk(
      long total, long logsA, long freeA, long logsB, long freeB, String expected) {
    var response =
        new Response(
            0,
            (short) 0,
            List.of(directory("b", logsB, total, freeB), directory("a", logsA, total, freeA)));
    assertEquals(
        expected,
        new BrokerDisks(response)
            .describe(1, null, Set.of(), id -> true, false).disks().stream()
                .map(disk ->
                    disk.name() + "=" + disk.foreignBytes() + (disk.mayBeShared() ? "?" : ""))
                .collect(Collectors.joining(" ")));
  }
}
