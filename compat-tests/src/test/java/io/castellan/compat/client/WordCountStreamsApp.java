package io.castellan.compat.client;

import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Properties;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.kstream.KStream;
import org.apache.kafka.streams.kstream.Produced;

/**
 * A Kafka Streams word count that emits an update for every word, until the process is stopped.
 * Arguments: {@code INPUT OUTPUT SETTINGS}.
 *
 * <p>It runs with every release of Kafka Streams from 2.7 on.
 */
public final class WordCountStreamsApp {
  private WordCountStreamsApp() {}

  /** Exits with code 1 if the application reaches the ERROR state. */
  public static void main(String[] args) throws Exception {
    Properties config = new Properties();
    config.put("default.key.serde", Serdes.String().getClass().getName());
    config.put("default.value.serde", Serdes.String().getClass().getName());
    config.put("auto.offset.reset", "earliest");
    config.put("cache.max.bytes.buffering", "0");
    // statestore.cache.max.bytes replaces cache.max.bytes.buffering since Kafka 3.4
    config.put("statestore.cache.max.bytes", "0");
    try (InputStream in = Files.newInputStream(Path.of(args[2]))) {
      config.load(in);
    }
    StreamsBuilder topology = new StreamsBuilder();
    KStream<String, String> texts = topology.stream(args[0]);
    texts
        .flatMapValues(text -> List.of(text.split(" ", -1)))
        .groupBy((key, word) -> word)
        .count()
        .toStream()
        .to(args[1], Produced.with(Serdes.String(), Serdes.Long()));
    KafkaStreams streams = new KafkaStreams(topology.build(), config);
    streams.setStateListener((state, before) -> {
      if (state == KafkaStreams.State.ERROR) {
        Runtime.getRuntime().halt(1);
      }
    });
    Runtime.getRuntime().addShutdownHook(new Thread(streams::close));
    streams.start();
  }
}
