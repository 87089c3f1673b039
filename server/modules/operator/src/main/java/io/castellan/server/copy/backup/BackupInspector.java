package io.castellan.server.copy.backup;

import static io.castellan.server.text.NumberAndTimeFormatter.count;

import io.castellan.server.copy.Acceptance;
import io.castellan.server.copy.CopyContext;
import io.castellan.server.copy.CopyReport;
import io.castellan.server.copy.store.BackupManifest;
import io.castellan.server.copy.store.BackupStore;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** The commands {@code castellan backup list} and {@code verify}. */
@Command(
    description =
        "Lists the backups, the newest first. verify also reads all their objects, and checks every checksum.",
    footer = CopyContext.EXIT_CODES)
final class BackupInspector implements CopyContext.Action {
  @Mixin LocationOptions location;
  private final boolean verifies;

  BackupInspector(LocationOptions location, boolean verifies) {
    this.location = location;
    this.verifies = verifies;
  }

  @Override
  public boolean run(CopyContext context) throws IOException {
    CopyReport report = context.report();
    BackupStore backups = location.open(context);
    List<String> damage = new ArrayList<>();
    List<String> readable = new ArrayList<>();
    boolean hasBackup = false;
    for (String key : backups.manifests()) {
      BackupManifest manifest = backups.manifest(key, damage::add);
      if (manifest != null) {
        readable.add(key);
        if (manifest.finished()) {
          hasBackup = true;
          print(manifest, report);
        }
      }
    }
    if (hasBackup && verifies) {
      return new BackupVerifier(backups, report).verify(readable, damage);
    }
    damage.forEach(report::line);
    if (!hasBackup) {
      throw new IOException(
          backups.archived().isEmpty()
              ? backups + " has no finished backup"
              : backups.archiveAdvice());
    }
    return damage.isEmpty();
  }

  private static void print(BackupManifest manifest, CopyReport report) {
    report.line(manifest.summary());
    int carried = manifest.topics().size() - manifest.readTopics().size();
    if (carried > 0) {
      report.line("  It has " + count(carried, "topic") + " only as an earlier backup did.");
    }
    Acceptance.lines(manifest.differences()).forEach(each -> report.line("  " + each));
    Acceptance.lines(manifest.accepted()).forEach(each -> report.line("  Accepted: " + each));
  }
}
