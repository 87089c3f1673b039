package io.castellan.server.copy.backup;

import io.castellan.server.copy.store.BackupDamageException;
import io.castellan.server.copy.store.BackupManifest;
import io.castellan.server.copy.store.BackupManifest.Blob;
import io.castellan.server.copy.store.BackupManifest.StoredTopic;
import io.castellan.server.copy.store.BackupStore;
import io.castellan.server.copy.store.ExtentScan;
import io.castellan.server.copy.store.LegacyManifest;
import java.io.IOException;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Finds each topic's last good backup, in manifests that come the newest first. A good backup read
 * the topic, was complete, and has lost none of the topic's records as far as is known.
 */
final class GoodBackups {
  private final BackupStore store;
  private final Set<String> trusted;
  private final Set<String> due = new TreeSet<>();
  private final Set<String> found = new HashSet<>();
  private @Nullable Set<String> retired;

  GoodBackups(BackupStore store) throws IOException {
    this.store = store;
    trusted = store.trustedData();
  }

  /** Returns the topics whose last good backup this is. */
  Set<String> next(BackupManifest manifest) throws IOException {
    // Format 1 has no record of a forgotten topic.
    if (retired == null || manifest.format() != LegacyManifest.FORMAT) {
      retired = retired == null ? manifest.retired() : retired;
      due.addAll(manifest.topics().keySet());
      due.removeAll(retired);
    }
    Map<String, StoredTopic> topics = new TreeMap<>(manifest.topics());
    topics.keySet().retainAll(manifest.goodTopics());
    topics.keySet().removeIf(name -> found.contains(name) || !due.contains(name));
    if (topics.isEmpty() || !hasAttachments(manifest)) {
      return Set.of();
    }
    new ExtentScan(
            store,
            trusted,
            manifest.indexes(),
            BackupManifest.logsOf(topics),
            (extent, range, batches) -> {})
        .losses()
        .forEach(loss -> topics.remove(loss.id().topic()));
    found.addAll(topics.keySet());
    return topics.keySet();
  }

  private boolean hasAttachments(BackupManifest manifest) throws IOException {
    try {
      for (Blob blob :
          manifest.extras().blobs().filter(each -> !trusted.contains(each.key())).toList()) {
        store.read(blob);
      }
      return true;
    } catch (BackupDamageException e) {
      return false;
    }
  }

  /** Returns the topics so far that have been neither deleted nor forgotten. */
  Set<String> due() {
    return due;
  }
}
