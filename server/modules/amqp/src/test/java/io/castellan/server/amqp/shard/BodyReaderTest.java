package io.castellan.server.amqp.shard;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.server.amqp.message.Message;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class BodyReaderTest {
  /** The simulated log reads 20 blocks ahead. */
  @ParameterizedTest
  @CsvSource({"1, 5000, 20", "10, 1, 100", "50, 5000, 29"})
  void readsAheadOnlyWhereTheMessagesAreClose(int distance, int bodyBytes, int blocksRead) {
    SimulatedLog log = new SimulatedLog(Runnable::run);
    Block.Writer writer = new Block.Writer(0);
    List<Long> locations = new ArrayList<>();
    for (int i = 0; i < 500; i++) {
      locations.add(writer.nextLocation());
      writer.enqueue(
          List.of(),
          new Message("", "" + i, List.of(), new byte[2], new byte[bodyBytes], true, 0, 0));
      log.append(0, List.of(writer.seal()), done -> {});
    }
    List<Integer> wanted = IntStream.range(0, 10).mapToObj(i -> i * distance).toList();
    List<Integer> got = new ArrayList<>();
    List<BodyReader.Read> reads =
        wanted.stream()
            .map(i ->
                new BodyReader.Read(
                    locations.get(i), message -> got.add(Integer.valueOf(message.routingKey()))))
            .toList();

    new BodyReader(log, Runnable::run).read(reads, 500).join();

    assertEquals(wanted, got);
    assertEquals(blocksRead, log.blocksRead);
  }
}
