package io.castellan.server.copy.backup;

import io.castellan.server.copy.store.BackupKeys;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * What a prune does, in this order. A dry run prints it, and a real run executes it.
 *
 * @param manifests those that the location had. The plan is void if they change before it begins
 * @param endedRuns the markers to delete
 * @param conversions by the key of an expiring manifest of format 1, the index that replaces it
 * @param garbage the data objects and indexes that no kept backup needs
 * @param notes the notes on damage to objects that are gone afterwards
 * @param horizon up to this number, unfinished uploads belong to no running backup
 * @param damage what it has met, and leaves in place
 */
record PrunePlan(
    List<String> manifests,
    List<String> endedRuns,
    List<KeepPolicy.Verdict> verdicts,
    Map<String, BackupKeys.Version> conversions,
    List<String> garbage,
    List<Repack> repacks,
    List<String> notes,
    int horizon,
    LiveExtents live,
    long neededBytes,
    Set<String> damage) {

  /**
   * Copies the needed extents of an index to a new version.
   *
   * @param replaced the objects to delete afterwards
   */
  record Repack(BackupKeys.Version next, long bytes, List<String> replaced) {}

  List<String> expired() {
    return verdicts.stream().filter(each -> each.reason == null).map(each -> each.key).toList();
  }

  List<String> kept() {
    return kept(verdicts);
  }

  static List<String> kept(List<KeepPolicy.Verdict> verdicts) {
    return verdicts.stream()
        .filter(each -> each.isReadable && each.reason != null)
        .map(each -> each.key)
        .toList();
  }
}
