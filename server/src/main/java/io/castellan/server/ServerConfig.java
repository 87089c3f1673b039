package io.castellan.server;

import io.castellan.server.config.BrokerConfig;
import io.castellan.server.config.ConfigException;
import io.castellan.server.config.KeyReport;
import io.castellan.server.config.ZooCfg;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The validated config of one Castellan process. Loading it reads files but writes nothing.
 *
 * @param zooKeeper the ZooKeeper config, or null to run without ZooKeeper
 * @param broker the broker config, or null to run without a broker
 * @param warnings the lines to log at startup, each starting with the source that it is about
 */
record ServerConfig(
    @Nullable ZooCfg zooKeeper, @Nullable BrokerConfig broker, List<String> warnings) {

  /**
   * Reads and validates the config that the command line names.
   *
   * @throws ConfigException with a one-line message that names the file or key
   */
  static ServerConfig load(
      CommandLine commandLine,
      Map<String, String> environment,
      Map<String, String> systemProperties) {
    Path zooFile = commandLine.zooCfg();
    Path brokerFile = commandLine.serverProperties();
    List<String> warnings = new ArrayList<>();
    ZooCfg zooKeeper = null;
    BrokerConfig broker = null;
    if (zooFile != null) {
      zooKeeper = ZooCfg.load(zooFile, systemProperties);
      addWarnings(warnings, zooFile.toString(), zooKeeper.report());
      if (zooKeeper.ensemble() == null && !zooKeeper.servers().isEmpty()) {
        warnings.add(zooFile + ": only one server is listed, so ZooKeeper runs in standalone mode");
      }
    }
    if (brokerFile != null) {
      broker = BrokerConfig.load(brokerFile, commandLine.overrides());
      addWarnings(warnings, brokerFile.toString(), broker.report());
    }
    return new ServerConfig(zooKeeper, broker, List.copyOf(warnings));
  }

  private static void addWarnings(List<String> warnings, String source, KeyReport report) {
    warnings.addAll(report.warnings());
    for (String line : report.unknown()) {
      warnings.add(source + ": " + line);
    }
    for (String line : report.withoutEffectLines()) {
      warnings.add(source + ": " + line);
    }
  }
}
