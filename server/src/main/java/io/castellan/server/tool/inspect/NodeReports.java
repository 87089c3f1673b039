package io.castellan.server.tool.inspect;

import io.castellan.server.config.ConfigException;
import io.castellan.server.config.ZooCfg;
import io.castellan.server.config.kraft.KraftProperties;
import io.castellan.server.kafka.log.dir.LogDirectoryReport;
import io.castellan.server.kafka.raft.MetadataLogReport;
import io.castellan.server.kafka.raft.SnapshotFile;
import io.castellan.server.startup.ServerConfig;
import io.castellan.server.storage.DirectoryReport;
import io.castellan.server.zk.store.ZkDirectoryReport;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** Finds a node's directories, and asks the server that owns each for its report. */
final class NodeReports {
  private NodeReports() {}

  static List<DirectoryReport> of(ServerConfig config) {
    List<DirectoryReport> reports = new ArrayList<>();
    ZooCfg zooKeeper = config.localZooKeeper();
    if (zooKeeper != null) {
      reports.addAll(zooKeeper(zooKeeper.disk().dataDir(), zooKeeper.disk().dataLogDir()));
    }
    if (config.kraft() != null) {
      KraftProperties.directories(config.kraft().settings())
          .forEach(path -> reports.addAll(kafka(path)));
    } else if (config.broker() != null) {
      config.broker().logs().dirs().forEach(path -> reports.addAll(kafka(path)));
    }
    return reports;
  }

  /** Recognizes each directory by its files. ZooKeeper's dataDir precedes its dataLogDir. */
  static List<DirectoryReport> of(List<Path> directories) {
    List<DirectoryReport> reports = new ArrayList<>();
    for (int i = 0; i < directories.size(); i++) {
      Path path = directories.get(i);
      Path amqp = path.resolve("castellan");
      if (isAmqp(path)) {
        reports.addAll(zooKeeper(amqp.resolve("metadata"), amqp.resolve("metadata")));
        reports.addAll(kafka(amqp.resolve("logs")));
      } else if (isZooKeeper(path)
          || (directories.size() == 2
              && i == 0
              && !isKafka(path)
              && isZooKeeper(directories.get(1)))) {
        boolean hasLogDir = i + 1 < directories.size() && !isKafka(directories.get(i + 1));
        reports.addAll(hasLogDir ? zooKeeper(path, directories.get(++i)) : zooKeeperAlone(path));
      } else {
        refuseParent(path);
        reports.addAll(kafka(path));
      }
    }
    return reports;
  }

  /** The parent of a node's directory would pass for an empty disk with nothing to report. */
  private static void refuseParent(Path directory) {
    List<Path> below =
        Stream.ofNullable(isKafka(directory) ? null : directory.toFile().list())
            .flatMap(Stream::of)
            .sorted()
            .map(directory::resolve)
            .filter(child -> isKafka(child) || isZooKeeper(child) || isAmqp(child))
            .toList();
    if (!below.isEmpty()) {
      throw new ConfigException(
          directory + " is not a data directory. These below it are: " + below);
    }
  }

  private static boolean isAmqp(Path directory) {
    return Files.exists(directory.resolve("castellan/node.properties"));
  }

  private static boolean isZooKeeper(Path directory) {
    return Files.exists(directory.resolve("version-2")) || Files.exists(directory.resolve("myid"));
  }

  private static boolean isKafka(Path directory) {
    return Files.exists(directory.resolve("meta.properties"));
  }

  /** Either directory of a healthy server looks as if the other were lost. */
  private static List<DirectoryReport> zooKeeperAlone(Path directory) {
    DirectoryReport report = ZkDirectoryReport.of(directory, directory);
    if (!report.losses().isEmpty()) {
      throw new ConfigException(
          directory
              + " has only a part of ZooKeeper's files. Name dataDir and then dataLogDir, even if they are the same, or pass --zoo-cfg FILE");
    }
    return List.of(report);
  }

  private static List<DirectoryReport> zooKeeper(Path dataDir, Path dataLogDir) {
    return List.of(ZkDirectoryReport.of(dataDir, dataLogDir));
  }

  private static List<DirectoryReport> kafka(Path directory) {
    if (directory.endsWith(SnapshotFile.DIRECTORY)) {
      return List.of(MetadataLogReport.of(directory));
    }
    Path metadataLog = directory.resolve(SnapshotFile.DIRECTORY);
    DirectoryReport logs = LogDirectoryReport.of(directory);
    return Files.exists(metadataLog)
        ? List.of(logs, MetadataLogReport.of(metadataLog))
        : List.of(logs);
  }
}
