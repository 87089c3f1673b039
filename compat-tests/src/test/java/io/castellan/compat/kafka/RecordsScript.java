package io.castellan.compat.kafka;

import static io.castellan.compat.harness.StockTool.CONFIGS;
import static io.castellan.compat.harness.StockTool.DELETE_RECORDS;
import static io.castellan.compat.harness.StockTool.GET_OFFSETS;
import static io.castellan.compat.harness.StockTool.LOG_DIRS;
import static io.castellan.compat.harness.StockTool.TOPICS;

import io.castellan.compat.harness.StockServers;
import java.nio.file.Path;
import java.util.List;

/**
 * Runs one release's tools to describe log directories, delete records and change the broker's log
 * levels.
 */
final class RecordsScript {
  private final ToolSession session;
  private final Path directory;
  private final int broker;
  private final String brokerOption;
  private final String topic;

  private RecordsScript(ToolSession session, Path directory, int broker) {
    this.session = session;
    this.directory = directory;
    this.broker = broker;
    this.brokerOption = session.release().isAtLeast(3, 0) ? "--bootstrap-server" : "--broker-list";
    this.topic = "r" + session.release().version().replace('.', '-');
  }

  /**
   * Runs the whole script.
   *
   * @param directory an empty directory for temporary files
   */
  static void play(ToolSession session, Path directory, int broker) {
    RecordsScript script = new RecordsScript(session, directory, broker);
    script.measureDirectories();
    script.deleteRecords();
    script.setLogLevels();
  }

  private void measureDirectories() {
    session.run(TOPICS, "--create --topic " + topic + " --partitions 1");
    for (int i = 0; i < 3; i++) { // one batch per record
      session.produce(List.of("value " + i), brokerOption, "--topic " + topic);
    }
    session.run(LOG_DIRS, "--describe --topic-list " + topic);
    session.run(LOG_DIRS, "--describe --topic-list " + topic + " --broker-list " + broker);
    if (session.release().isAtLeast(3, 0)) {
      // older tools retry a missing broker for a minute
      session.run(LOG_DIRS, "--describe --topic-list " + topic + " --broker-list 77," + broker);
    }
    session.run(LOG_DIRS, "--describe --topic-list no-such-topic");
  }

  private void deleteRecords() {
    delete(topic, 2);
    session.runWith(brokerOption, GET_OFFSETS, "--topic " + topic + " --time -2");
    delete(topic, 1);
    delete(topic, 1000);
    delete(topic, -5);
    delete(topic, -1);
    session.runWith(brokerOption, GET_OFFSETS, "--topic " + topic + " --time -2");
    String compacted = topic + "-compacted";
    session.run(
        TOPICS, "--create --partitions 1 --config cleanup.policy=compact --topic " + compacted);
    delete(compacted, -1);
    session.run(TOPICS, "--delete --topic " + compacted);
    session.run(TOPICS, "--delete --topic " + topic);
  }

  private void delete(String from, long before) {
    Path file = directory.resolve("until" + before + ".json");
    StockServers.write(
        file,
        List.of(
            "{\"version\":1,\"partitions\":[{\"topic\":\"%s\",\"partition\":0,\"offset\":%d}]}"
                .formatted(from, before)));
    session.run(DELETE_RECORDS, "--offset-json-file " + file);
  }

  private void setLogLevels() {
    String loggers = "--entity-type broker-loggers --entity-name " + broker;
    session.run(CONFIGS, loggers + " --alter --add-config root=LOUD");
    session.run(CONFIGS, loggers + " --alter --add-config no.such.logger=DEBUG");
    session.run(CONFIGS, loggers + " --alter --add-config root=ERROR");
    session.run(CONFIGS, loggers + " --alter --delete-config root");
    session.run(CONFIGS, loggers + " --alter --add-config root=WARN");
    session.run(CONFIGS, loggers.replace(" " + broker, " x") + " --describe");
  }
}
