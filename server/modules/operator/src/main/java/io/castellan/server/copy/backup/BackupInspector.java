package io.castellan.server.copy.backup;

import static io.castellan.server.text.NumberAndTimeFormatter.bytes;
import static io.castellan.server.text.NumberAndTimeFormatter.count;

import io.castellan.server.copy.CopyContext;
import io.castellan.server.copy.CopyReport;
import io.castellan.server.copy.backup.BackupManifest.Blob;
import io.netty.buffer.ByteBuf;
import java.io.IOException;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The commands {@code castellan backup list} and {@code verify}. */
@Command(
    description =
        "Lists the backups, the newest first. verify also reads all their objects, and checks every checksum.",
    footer = CopyContext.EXIT_CODES)
final class BackupInspector implements CopyContext.Action {
  @Option(
      names = {"--from", "--to"},
      required = true,
      paramLabel = StoreOptions.LOCATION,
      description = "Where the backups are")
  String location = "";

  @Mixin StoreOptions store;
  private final boolean verifies;
  private final Set<String> damage = new LinkedHashSet<>();
  private long verifiedBytes;

  BackupInspector(StoreOptions store, boolean verifies) {
    this.store = store;
    this.verifies = verifies;
  }

  static String describe(BackupManifest backup) {
    BackupExtras extras = backup.extras();
    return "%s is %s: %s, %s, %s, %s, %s."
        .formatted(
            backup.title(),
            backup.problems().isEmpty() ? "complete" : "incomplete",
            count(backup.topics().size(), "topic"),
            count(extras.groups().size(), "group"),
            count(extras.acls().size(), "ACL"),
            extras.amqp() == null ? "no AMQP definitions (--amqp)" : "AMQP's definitions",
            extras.znodes().isEmpty() ? "no znodes (--zookeeper)" : "ZooKeeper's tree");
  }

  @Override
  public boolean run(CopyContext context) throws IOException {
    CopyReport report = context.report();
    BackupStore backups = store.open(location, context);
    Set<String> unused = new TreeSet<>(verifies ? backups.dataKeys() : List.of());
    Set<String> keys = new LinkedHashSet<>(backups.manifests());
    boolean hasBackup = false;
    for (String key : keys) {
      try {
        BackupManifest manifest = backups.manifest(key);
        if (manifest.finished()) {
          hasBackup = true;
          report.line(describe(manifest));
          manifest.problems().forEach(problem -> report.line("  " + problem));
        }
        if (manifest.parent() != null && !keys.contains(manifest.parent())) {
          damage.add(
              manifest.parent() + " is missing from " + backups + ", and " + key + " continues it");
        }
        if (verifies) {
          verify(backups, manifest);
          manifest.blobs().forEach(blob -> unused.remove(blob.key()));
        }
      } catch (IOException e) {
        damage.add(String.valueOf(e.getMessage()));
      }
    }
    damage.forEach(report::line);
    if (damage.isEmpty() && !unused.isEmpty()) {
      report.line(
          "No manifest here refers to these objects. Keep them if a backup is running, or if one is missing from the list above. Otherwise they can be deleted:");
      unused.forEach(key -> report.line("  " + key));
    }
    if (!hasBackup) {
      throw new IOException(backups + " has no finished backup");
    }
    if (verifies) {
      report.line(
          "Verified "
              + bytes(verifiedBytes)
              + ". "
              + (damage.isEmpty()
                  ? "Nothing is damaged."
                  : "Damaged or missing: " + count(damage.size(), "object") + "."));
    }
    return damage.isEmpty();
  }

  private void verify(BackupStore backups, BackupManifest manifest) {
    for (List<Blob> blobs :
        manifest
            .blobs()
            .sorted(Comparator.comparingInt(Blob::position))
            .collect(Collectors.groupingBy(Blob::key))
            .values()) {
      try {
        verifiedBytes += backups.read(blobs).stream().mapToLong(ByteBuf::readableBytes).sum();
      } catch (IOException e) {
        damage.add(String.valueOf(e.getMessage()));
      }
    }
  }
}
