package io.castellan.compat.bench;

import io.castellan.testing.KafkaRequests;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataResponseData;

/**
 * Measures how long a new client waits for metadata just after 200 connections have each pipelined
 * 100 large fetches, whose responses they do not read.
 */
final class FetchFloodBenchmark {
  private static final String TOPIC = "flood";
  private static final int RECORDS = 20_000;
  private static final int CONNECTIONS = 200;
  private static final int FETCHES = 100;
  private static final int FETCH_BYTES = 10 << 20;
  private static final int FLOODS = 5;
  private static final Duration TIMEOUT = Duration.ofMinutes(1);

  private FetchFloodBenchmark() {}

  static void measure(BenchmarkRun run) {
    run.add(
        new BenchmarkResult(
            "metadata during a flood of fetches, ms",
            medianMs(run, BrokerUnderTest.KAFKA_4_4_0),
            medianMs(run, BrokerUnderTest.CASTELLAN)));
  }

  private static double medianMs(BenchmarkRun run, BrokerUnderTest kind) {
    try (BrokerUnderTest.Running broker = kind.start(null)) {
      BenchmarkLoadGenerator load = run.loadGenerator();
      BenchmarkMain.requireSuccess(load.createTopic(broker.target(), TOPIC));
      BenchmarkMain.requireSuccess(
          load.produce(broker.target(), TOPIC, RECORDS, BenchmarkLoadGenerator.RECORD_SIZE, "all"));
      double[] millis = new double[FLOODS];
      for (int i = 0; i < FLOODS; i++) {
        broker.target().awaitIdle();
        millis[i] = flood(broker.clientPort());
      }
      System.err.println("  " + kind.label() + ", ms: " + Arrays.toString(millis));
      Arrays.sort(millis);
      return millis[FLOODS / 2];
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static double flood(int port) throws IOException {
    try (IdleConnectionLoadGenerator connections = new IdleConnectionLoadGenerator(port)) {
      connections.open(CONNECTIONS);
      connections.sendToAll(fetches());
      long startNanos = System.nanoTime();
      KafkaRequests.send(port, new MetadataRequestData(), 9, MetadataResponseData.class, TIMEOUT);
      return (System.nanoTime() - startNanos) / 1e6;
    }
  }

  private static byte[] fetches() {
    FetchPartition partition = new FetchPartition().setPartitionMaxBytes(FETCH_BYTES);
    FetchRequestData fetch =
        new FetchRequestData()
            .setMaxBytes(FETCH_BYTES)
            .setTopics(List.of(new FetchTopic().setTopic(TOPIC).setPartitions(List.of(partition))));
    ByteArrayOutputStream requests = new ByteArrayOutputStream();
    for (int i = 0; i < FETCHES; i++) {
      requests.writeBytes(KafkaRequests.frame(fetch, 11));
    }
    return requests.toByteArray();
  }
}
