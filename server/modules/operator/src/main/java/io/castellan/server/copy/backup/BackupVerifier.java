package io.castellan.server.copy.backup;

import static io.castellan.server.text.NumberAndTimeFormatter.bytes;
import static io.castellan.server.text.NumberAndTimeFormatter.count;
import static io.castellan.server.text.NumberAndTimeFormatter.list;

import io.castellan.server.copy.Acceptance;
import io.castellan.server.copy.CopyReport;
import io.castellan.server.copy.store.BackupDamageException;
import io.castellan.server.copy.store.BackupIndex.Extent;
import io.castellan.server.copy.store.BackupKeys;
import io.castellan.server.copy.store.BackupManifest;
import io.castellan.server.copy.store.BackupManifest.Blob;
import io.castellan.server.copy.store.BackupStore;
import io.castellan.server.copy.store.ExtentScan;
import io.castellan.server.copy.store.LegacyManifest;
import java.io.IOException;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** Reads all that some backups need, and leaves a note for each damaged data object. */
final class BackupVerifier {
  private final BackupStore store;
  private final CopyReport report;
  private final Set<String> damage = new LinkedHashSet<>();
  private final Set<String> damagedData = new TreeSet<>();
  private long verifiedBytes;

  BackupVerifier(BackupStore store, CopyReport report) {
    this.store = store;
    this.report = report;
  }

  /** Takes the readable manifests, and the damage to the others. Returns whether all is sound. */
  boolean verify(List<String> manifests, Collection<String> known) throws IOException {
    damage.addAll(known);
    List<String> indexes = store.list(BackupKeys.INDEXES);
    Set<String> trusted = new HashSet<>(store.list(BackupKeys.DATA));
    Set<String> unused = new TreeSet<>(trusted);
    try {
      readAll(manifests, unused);
    } catch (BackupDamageException e) {
      damage.add(String.valueOf(e.getMessage()));
    }
    if (!damage.isEmpty()
        && !(Set.copyOf(store.manifests()).containsAll(manifests)
            && Set.copyOf(store.list(BackupKeys.INDEXES)).containsAll(indexes))) {
      throw new IOException("A prune has changed " + store + " meanwhile. Repeat the command");
    }
    damage.forEach(report::line);
    if (!store.archived().isEmpty()) {
      report.line(store.archiveAdvice());
    }
    if (!damagedData.isEmpty()) {
      report.line(
          damagedData.stream().allMatch(store::noteDamage)
              ? "The next backup copies again what the source still has of the damaged partitions."
              : "This user cannot record the damage in the location. Give the next backup --full.");
    }
    trusted.removeAll(damagedData);
    listLosses(manifests, trusted);
    if (damage.isEmpty() && !unused.isEmpty()) {
      report.line(
          "No backup here needs "
              + count(unused.size(), "data object")
              + ". castellan backup prune deletes those that no running backup may need.");
    }
    report.line(
        "Verified "
            + bytes(verifiedBytes)
            + ". "
            + (damage.isEmpty()
                ? "Nothing is damaged."
                : (store.archived().isEmpty()
                        ? "Damaged or missing: "
                        : "Damaged, missing or archived: ")
                    + count(damage.size(), "object")
                    + "."));
    return damage.isEmpty();
  }

  private void readAll(List<String> manifests, Set<String> unused) throws IOException {
    var live = new LiveExtents(store, manifests);
    damage.addAll(live.unreadable().values());
    for (String key : manifests) {
      store.checkCopies(key, damage::add);
    }
    for (String id : live.indexes()) {
      BackupStore.OpenIndex index = live.index(id);
      store.checkCopies(index.key(), damage::add);
      for (List<Extent> object : live.objects(index)) {
        unused.remove(object.get(0).blob().key());
        store.read(index, object).forEach(each -> onRead(each.extent().blob(), each.damage()));
      }
    }
    for (Blob blob : live.attachments()) {
      unused.remove(blob.key());
      try {
        store.read(blob);
        onRead(blob, null);
      } catch (BackupDamageException e) {
        onRead(blob, e.getMessage());
      }
    }
  }

  private void onRead(Blob blob, @Nullable String failure) {
    if (failure == null) {
      verifiedBytes += blob.length();
    } else {
      damage.add(failure);
      damagedData.add(blob.key());
    }
  }

  private void listLosses(List<String> manifests, Set<String> trusted) throws IOException {
    Map<ExtentScan.Loss, Set<Integer>> losses = new LinkedHashMap<>();
    for (String key : manifests) {
      BackupManifest manifest = store.manifest(key);
      // Otherwise it names all its indexes, and was compared with them when it was taken.
      if (manifest.finished()
          && (!damage.isEmpty()
              || manifest.format() == LegacyManifest.FORMAT
              || key.equals(manifests.get(0)))) {
        new ExtentScan(
                store,
                trusted,
                manifest.indexes(),
                BackupManifest.logsOf(manifest.topics()),
                (extent, range, batches) -> {})
            .losses()
            .forEach(loss ->
                losses.computeIfAbsent(loss, any -> new TreeSet<>()).add(manifest.number()));
      }
    }
    Map<String, Integer> counts = new TreeMap<>();
    losses.forEach((loss, numbers) -> {
      damage.add(loss.cause());
      if (counts.merge(loss.id().topic(), 1, Integer::sum) <= Acceptance.MAX_ALIKE) {
        report.line(
            "In backup"
                + (numbers.size() == 1 ? " " : "s ")
                + list(numbers)
                + ": "
                + loss.difference().text());
      }
    });
    counts.forEach((topic, total) -> {
      if (total > Acceptance.MAX_ALIKE) {
        report.line(
            "Topic %s lacks %s. castellan restore --dry-run --verbose lists those of a backup."
                .formatted(topic, count((long) total - Acceptance.MAX_ALIKE, "further range")));
      }
    });
  }
}
