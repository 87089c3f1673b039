package io.castellan.server.copy.restore;

import static io.castellan.server.text.NumberAndTimeFormatter.count;

import io.castellan.server.copy.CopyReport;
import io.castellan.server.copy.EncryptionNotice;
import io.castellan.server.copy.RegistrySide;
import io.castellan.server.copy.TopicChoice;
import io.castellan.server.copy.core.Difference;
import io.castellan.server.copy.core.Difference.Kind;
import io.castellan.server.copy.store.BackupManifest.Blob;
import io.castellan.server.copy.store.BackupStore;
import io.castellan.server.failure.OperationException;
import io.castellan.server.kafkaclient.ClusterClient;
import io.castellan.server.ops.schemas.RegistrySnapshot;
import io.netty.buffer.ByteBufUtil;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** Restores the schemas that a backup has read from a registry's API. */
record SchemaRestore(
    BackupStore store,
    RestorePlan plan,
    RegistrySide registry,
    ClusterClient client,
    CopyReport report) {
  /** Returns what the target lacks afterwards, or what is known to prevent a real run. */
  List<Difference> run(boolean isDryRun) {
    List<Blob> blobs =
        Stream.of(plan.point.state(), plan.point.records())
            .flatMap(backup -> Stream.ofNullable(backup.extras().schemas()))
            .distinct()
            .toList();
    if (plan.topics.containsKey(TopicChoice.SCHEMAS) && (blobs.isEmpty() || !registry.isGiven())) {
      return List.of();
    } else if (blobs.isEmpty()) {
      return registry.isGiven()
          ? List.of(Kind.SCHEMAS.of("The backup has no schemas from a registry's API."))
          : List.of();
    } else if (!plan.isWhole && !registry.isGiven()) {
      report.line("The schemas need --schema-registry.");
      return List.of();
    }
    List<Difference> differences = new ArrayList<>();
    try {
      RegistrySnapshot wanted = load(blobs.get(0));
      if (blobs.size() > 1) {
        // Versions have no times, and the records between two backups may need any of the later
        // ones.
        wanted =
            wanted.withVersionsOf(
                load(blobs.get(1)),
                subject ->
                    differences.add(
                        Kind.SCHEMAS.of(
                            subject,
                            "Subject "
                                + subject
                                + " was recreated between the two backups, and gets the earlier one's versions.")));
      }
      EncryptionNotice.print(wanted, client, report);
      if (isDryRun) {
        report.line(
            "Schemas: %s for %s"
                .formatted(
                    count(wanted.versionCount(), "version"), registry.requireTarget(client)));
      } else {
        differences.addAll(registry.write(client, wanted, false, () -> true, report));
      }
    } catch (IOException | OperationException e) {
      differences.add(Kind.SCHEMAS.of(String.valueOf(e.getMessage())));
    }
    return differences;
  }

  private RegistrySnapshot load(Blob blob) throws IOException {
    return RegistrySnapshot.parse(ByteBufUtil.getBytes(store.read(blob)));
  }
}
