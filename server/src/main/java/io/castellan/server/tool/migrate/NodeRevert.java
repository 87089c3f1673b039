package io.castellan.server.tool.migrate;

import io.castellan.server.kafka.log.dir.PartitionMetadataFile;
import io.castellan.server.storage.DurableFileOps;
import io.castellan.server.text.NumberAndTimeFormatter;
import io.castellan.server.tool.storagetool.DerivedIds;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/** Plans the way back of one node, from any point of its conversion. */
final class NodeRevert {
  private NodeRevert() {}

  /** Returns the steps, which are none if the node was not converted. Changes nothing. */
  static List<MigrationStep> plan(StoppedNode node, Consumer<String> notes) throws IOException {
    List<DataDirectory> touched =
        node.directories().stream().filter(DataDirectory::touched).toList();
    List<MigrationStep> steps = new ArrayList<>();
    if (touched.isEmpty()) {
      return steps;
    }
    for (DataDirectory directory : touched) {
      // An interrupted revert has marked all directories before it restores the first.
      if (directory.exportZxid() != null && !touched.equals(node.directories())) {
        throw new MigrationException(
            "%s is converted, but not all of %s are. Check that every disk is mounted",
            directory.path(), node.config().directories());
      }
    }
    // Without the zxid, an interrupted revert has got past the write-back and set its mark.
    String exportZxid = node.directories().get(0).exportZxid();
    if (exportZxid != null && node.hasRunInKraft()) {
      if (node.clusterId() == null) {
        notes.accept(
            "Node %d is new since the conversion, and is left as it is. Do not start it again"
                .formatted(node.id()));
        return steps;
      }
      steps.addAll(WriteBack.plan(node, exportZxid, notes));
      if (node.config().rewritten()) {
        steps.add(node.config().keepCurrent());
      }
    }
    touched.forEach(directory -> steps.add(directory.fence()));
    List<Path> derived = logsWithDerivedIds(node);
    if (!derived.isEmpty()) {
      steps.add(
          new MigrationStep(
              "Remove the topic ids that ZooKeeper does not have from "
                  + NumberAndTimeFormatter.count(derived.size(), "log"),
              () ->
                  derived.forEach(
                      log -> DurableFileOps.delete(log.resolve(PartitionMetadataFile.FILE)))));
    }
    if (Files.exists(node.keptEnsembleDir())) {
      steps.add(
          new MigrationStep(
              "Move " + node.keptEnsembleDir() + " to " + node.ensembleDir(),
              () -> DurableFileOps.rename(node.keptEnsembleDir(), node.ensembleDir())));
    }
    steps.add(
        new MigrationStep(
            "Delete " + node.metadataLog(),
            () -> {
              node.clearMetadataLog();
              DurableFileOps.delete(node.metadataLog());
            }));
    if (node.config().rewritten()) {
      steps.add(new MigrationStep("Restore " + node.config(), node.config()::restore));
    }
    touched.forEach(directory -> steps.add(directory.restore()));
    return steps;
  }

  private static List<Path> logsWithDerivedIds(StoppedNode node) throws IOException {
    String clusterId = node.clusterId();
    List<Path> found = new ArrayList<>();
    node.logs()
        .forEach((log, partition) -> {
          if (clusterId != null
              && DerivedIds.topic(clusterId, partition.topic())
                  .equals(PartitionMetadataFile.read(log))) {
            found.add(log);
          }
        });
    return found;
  }
}
