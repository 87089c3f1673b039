package io.castellan.server.amqp.catalog;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.castellan.server.amqp.definition.Change;
import io.castellan.server.amqp.definition.ChangeRules;
import io.castellan.server.amqp.definition.ChangeRules.Edit;
import io.castellan.server.amqp.definition.Definition;
import io.castellan.server.amqp.definition.Definition.ClientState;
import io.castellan.server.amqp.definition.Definition.TopicLink;
import io.castellan.server.amqp.definition.Definition.TopicPermission;
import io.castellan.server.amqp.definition.Definitions;
import io.castellan.server.amqp.definition.LostRecords;
import io.castellan.server.amqp.wire.RecordCodec;
import io.castellan.server.logs.RecordLog;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads the definitions' log. A record that this release cannot read stays there, and hides the
 * earlier values of its key, as compaction will. Its absence never grants or deletes anything.
 */
final class CatalogLoader {
  static final RecordCodec<Definition.Key> KEYS = new RecordCodec<>(Definition.Key.class);
  static final RecordCodec<Definition> VALUES = new RecordCodec<>(Definition.class);

  private static final Logger log = LoggerFactory.getLogger(CatalogLoader.class);
  private static final int READ_BYTES = 1 << 20;

  /**
   * The key of the record that the broker puts in place of damaged ones, with their first offset.
   */
  private static final Pattern LOST = Pattern.compile("lost (\\d{1,18})");

  /**
   * The definitions, once the edits are appended to the log.
   *
   * @param edits what must be remembered of unreadable records
   * @param newLosses the destroyed records that no earlier writer has noted
   * @param leftovers the client state of vhosts that an older release, or a writer that then
   *     failed, has deleted
   */
  record Loaded(
      Definitions definitions,
      LiveRecords live,
      List<Edit> edits,
      List<LostRecords> newLosses,
      List<Definition.Key> leftovers) {}

  private final Definitions definitions = new Definitions();
  private final LiveRecords live = new LiveRecords();
  private final List<Edit> edits = new ArrayList<>();

  /** The offsets of the records that are unreadable, and the latest of their keys. */
  private final Map<Definition.Key, Long> unreadable = new LinkedHashMap<>();

  private final List<LostRecords> destroyed = new ArrayList<>();
  private final List<LostRecords> newLosses = new ArrayList<>();
  private final Set<Definition.Key> leftovers = new HashSet<>();

  private @Nullable Definition last;

  private CatalogLoader() {}

  /** Blocks, so call it on the log's reader. */
  static Loaded load(RecordLog records, RecordLog.State state) throws IOException {
    return load(records, state.startOffset(), state.endOffset());
  }

  private static Loaded load(RecordLog records, long start, long end) throws IOException {
    CatalogLoader loader = new CatalogLoader();
    long count = 0;
    for (long offset = start; offset < end; ) {
      List<RecordLog.Entry> entries = records.read(offset, end, READ_BYTES);
      entries.forEach(loader::replay);
      count += entries.size();
      offset = entries.isEmpty() ? end : entries.get(entries.size() - 1).offset() + 1;
    }
    loader.definitions.setVersion(end);
    long snapshot = CatalogMark.SNAPSHOT.in(loader.definitions);
    if (start < snapshot) {
      // Invariant: nothing before a snapshot counts. Old segments may have been restored without
      // those that had their tombstones.
      return load(records, snapshot, end);
    } else if (start == 0 && count < end) {
      // An older release has compacted the log, and has given its tombstones a time to expire.
      loader.live.requestSnapshot();
    } else if (start > snapshot) {
      // Invariant: a part of a snapshot never passes for all definitions. A forced recovery can
      // elect a replica that was still fetching one.
      loader.destroyed.add(new LostRecords(start - 1, start - 1));
    }
    loader.verifyChecksum(end - 1);
    loader.forgetRecoveredQueues();
    loader.noteLosses();
    return new Loaded(
        loader.definitions,
        loader.live,
        loader.edits,
        loader.newLosses,
        List.copyOf(loader.leftovers));
  }

  private void replay(RecordLog.Entry entry) {
    Definition definition = decode(VALUES, entry.value());
    last = definition;
    Definition.Key key = definition != null ? definition.key() : decode(KEYS, entry.key());
    if (key == null) {
      Matcher lost = LOST.matcher(entry.key() == null ? "" : new String(entry.key(), ISO_8859_1));
      if (lost.matches()) {
        destroyed.add(new LostRecords(Long.parseLong(lost.group(1)), entry.offset()));
      } else {
        log.warn(
            "Skipping a record that is not an AMQP definition topic={} offset={}",
            InternalTopic.DEFINITIONS.topic(),
            entry.offset());
      }
      return;
    }
    byte[] value = entry.value();
    live.add(
        key,
        entry,
        value != null && (definition == null || value.length > encodedSize(definition)));
    unreadable.remove(key);
    leftovers.remove(key);
    if (value == null && key.kind().equals("vhost") && key.names().size() == 1) {
      definitions.clientState(key.names().get(0)).forEach(state -> leftovers.add(state.key()));
    }
    definitions.remove(key);
    if (definition != null) {
      definitions.put(definition);
    } else if (value != null) {
      unreadable.put(key, entry.offset());
    }
  }

  private static int encodedSize(Definition definition) {
    if (definition instanceof ClientState state) {
      ClientState empty =
          new ClientState(state.vhost(), state.table(), state.name(), state.token(), new byte[0]);
      return VALUES.toBytes(empty).length + state.value().length;
    }
    return VALUES.toBytes(definition).length;
  }

  /** Invariant: a missing segment never passes for a gap that compaction has left. */
  private void verifyChecksum(long lastOffset) {
    Definition stored = definitions.remove(CatalogMark.CHECKSUM.key());
    // An older release appends without one, and compaction then changes what an earlier one covers.
    if (stored != null
        && stored.equals(last)
        && !stored.equals(CatalogMark.CHECKSUM.of(live.checksum()))) {
      destroyed.add(new LostRecords(lastOffset, lastOffset));
    }
  }

  private static <T> @Nullable T decode(RecordCodec<T> codec, byte @Nullable [] bytes) {
    try {
      return bytes == null ? null : codec.fromBytes(bytes);
    } catch (RuntimeException e) {
      return null;
    }
  }

  /**
   * Removes the notes of loss for queues that an earlier writer could not read, but this one can.
   * While such a note exists, the queue's absence never counts as its deletion.
   */
  private void forgetRecoveredQueues() {
    for (Definition.Queue queue : definitions.all(Definition.Queue.class).toList()) {
      Definition note = LostRecords.ofQueue(queue.id()).toParameter();
      if (note.equals(definitions.get(note.key()))) {
        apply(new Change.Delete(note.key()));
      }
    }
  }

  private void noteLosses() {
    int before = edits.size();
    unreadable.forEach(this::onUnreadable);
    destroyed.forEach(this::onDestroyed);
    if (edits.size() > before
        || unreadable.keySet().stream().anyMatch(key -> key.kind().equals("queue"))) {
      // Invariant: a lost record deletes no messages. A snapshot's copy is not at the offset that
      // its queue's id tells, so any absent stream may be lost. Shards wait for a QueueDeletion.
      for (TopicLink link : definitions.all(TopicLink.class).toList()) {
        if (definitions.isDeleted(link.queueId())) {
          apply(new Change.Put(LostRecords.ofQueue(link.queueId()).toParameter()));
        }
      }
    }
  }

  private void onUnreadable(Definition.Key key, long offset) {
    List<String> names = key.names();
    log.error(
        "Skipping an unreadable AMQP definition. Upgrade if a newer release wrote it, or else declare it again kind={} names={} offset={}",
        key.kind(),
        names,
        offset);
    if (key.kind().equals("topic-permission") && names.size() == 3) {
      // Without one, every routing key would be allowed.
      definitions.put(
          new TopicPermission(names.get(0), names.get(1), names.get(2), "(?!)", "(?!)"));
    } else if (key.kind().equals("queue") || key.kind().equals("parameter")) {
      // Each snapshot moves the record, so a note for each of its offsets would add up for ever.
      if (!definitions.hasLostRecords()
          || CatalogMark.SNAPSHOT.in(definitions) == CatalogMark.NONE) {
        apply(new Change.Put(new LostRecords(offset, offset).toParameter()));
      }
    }
  }

  private void onDestroyed(LostRecords range) {
    if (apply(new Change.Put(range.toParameter()))) {
      apply(new Change.Put(LostRecords.LOCK));
      newLosses.add(range);
    }
  }

  private boolean apply(Change change) {
    return edits.addAll(ChangeRules.apply(definitions, change));
  }
}
