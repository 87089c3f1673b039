package io.castellan.server.kafka.kraft.image;

import io.castellan.kafka.protocol.DecodeException;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.metadata.AbortTransactionRecord;
import io.castellan.kafka.protocol.metadata.BeginTransactionRecord;
import io.castellan.kafka.protocol.metadata.ConfigRecord;
import io.castellan.kafka.protocol.metadata.EndTransactionRecord;
import io.castellan.kafka.protocol.metadata.MetadataRecord;
import io.castellan.kafka.protocol.metadata.MetadataRecordType;
import io.castellan.kafka.protocol.metadata.PartitionChangeRecord;
import io.castellan.kafka.protocol.metadata.RemoveTopicRecord;
import io.castellan.kafka.protocol.metadata.VersionedRecord;
import io.netty.buffer.Unpooled;
import java.util.Collections;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Builds images from a snapshot and the batches after it. The records of a metadata transaction
 * (KIP-868) take effect together at its end. Not thread-safe.
 */
public final class MetadataReplay {

  /** The key in a stopped broker's config for its last run, if that changed no log. */
  public static final String IDLE_RUN = "castellan.idle.run";

  private static final int MAX_DELETED_TOPICS = 4096;

  private final Set<Uuid> deletedTopics = Collections.synchronizedSet(new LinkedHashSet<>());
  private MetadataImage image;
  private @Nullable MetadataEditor editor;
  private long offset = -1;
  private boolean inTransaction;

  public MetadataReplay(String clusterId) {
    image = MetadataImage.empty(clusterId);
  }

  /**
   * Replaces the state with a snapshot.
   *
   * @throws IllegalStateException if a record is not understood
   */
  public void loadSnapshot(long endOffset, Iterator<byte[]> values) {
    MetadataEditor loaded = new MetadataEditor(MetadataImage.empty(image.cluster().clusterId()));
    while (values.hasNext()) {
      byte[] value = values.next();
      try {
        loaded.replay(decode(value));
      } catch (DecodeException | IllegalArgumentException e) {
        throw unknown("in the snapshot that ends at offset " + endOffset, e);
      }
    }
    offset = endOffset - 1;
    image = loaded.build(offset);
    editor = null;
    inTransaction = false;
  }

  /**
   * Applies a batch, which has no values if it is a control batch.
   *
   * @throws IllegalStateException if a record is not understood
   */
  public void apply(long baseOffset, long lastOffset, List<byte[]> values) {
    for (int i = 0; i < values.size(); i++) {
      try {
        apply(decode(values.get(i)));
      } catch (DecodeException | IllegalArgumentException e) {
        throw unknown("at offset " + (baseOffset + i), e);
      }
      offset = baseOffset + i;
    }
    offset = lastOffset;
  }

  private void apply(MetadataRecord record) {
    switch (record) {
      case BeginTransactionRecord _ -> {
        // Building the image now leaves only the transaction's records in the editor, so an abort
        // can simply drop the editor.
        image = image();
        inTransaction = true;
      }
      case EndTransactionRecord _ -> inTransaction = false;
      case AbortTransactionRecord _ -> {
        inTransaction = false;
        editor = null;
      }
      default -> {
        editor().replay(record);
        // Data is deleted on this evidence, so a removal that may yet be aborted does not count.
        if (record instanceof RemoveTopicRecord removal && !inTransaction) {
          deletedTopics.add(removal.topicId());
          if (deletedTopics.size() > MAX_DELETED_TOPICS) {
            deletedTopics.remove(deletedTopics.iterator().next());
          }
        }
      }
    }
  }

  /**
   * Returns whether one of the latest records removed a topic. A snapshot has none. Thread-safe.
   */
  public boolean wasDeleted(Uuid topicId) {
    return deletedTopics.contains(topicId);
  }

  /**
   * Returns whether a record holds nothing of a user's, but only what running nodes work out again.
   *
   * @param hasLaggingPeer tests a topic id for a replica that an earlier ISR would wrongly let lead
   */
  public static boolean isRoutine(byte[] value, Predicate<Uuid> hasLaggingPeer) {
    MetadataRecord record = decode(value);
    return switch (MetadataRecordType.of(record)) {
      case NO_OP,
          REGISTER_BROKER,
          REGISTER_CONTROLLER,
          FENCE_BROKER,
          UNFENCE_BROKER,
          BROKER_REGISTRATION_CHANGE,
          PRODUCER_IDS ->
          true;
      case CONFIG -> ((ConfigRecord) record).name().equals(IDLE_RUN);
      default ->
          record instanceof PartitionChangeRecord change
              && change.replicas() == null
              && (change.isr() == null || !hasLaggingPeer.test(change.topicId()));
    };
  }

  private MetadataEditor editor() {
    if (editor == null) {
      editor = new MetadataEditor(image);
    }
    return editor;
  }

  private static MetadataRecord decode(byte[] value) {
    return VersionedRecord.decode(Unpooled.wrappedBuffer(value)).record();
  }

  private static IllegalStateException unknown(String place, RuntimeException cause) {
    return new IllegalStateException(
        "Cannot replay the metadata record "
            + place
            + ": "
            + cause.getMessage()
            + ". If a newer Apache Kafka wrote it, run that on this node or upgrade Castellan",
        cause);
  }

  /** Returns whether the last record is inside a metadata transaction. */
  public boolean isInTransaction() {
    return inTransaction;
  }

  /** Returns the state after the records so far, without those of an open transaction. */
  public MetadataImage image() {
    if (!inTransaction && offset != image.offset()) {
      image = editor().build(offset);
      editor = null;
    }
    return image;
  }
}
