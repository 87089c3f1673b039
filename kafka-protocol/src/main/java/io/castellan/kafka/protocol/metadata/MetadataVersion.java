package io.castellan.kafka.protocol.metadata;

import java.util.Arrays;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The levels of the {@code metadata.version} feature (KIP-778). The finalized level decides which
 * records a controller may write, and which request versions brokers send to each other.
 */
public enum MetadataVersion {
  V3_3_IV3(7, true),
  V3_4_IV0(8, true),
  V3_5_IV0(9, false),
  V3_5_IV1(10, false),
  V3_5_IV2(11, true),
  V3_6_IV0(12, false),
  V3_6_IV1(13, true),
  V3_6_IV2(14, true),
  V3_7_IV0(15, true),
  V3_7_IV1(16, false),
  V3_7_IV2(17, true),
  V3_7_IV3(18, false),
  V3_7_IV4(19, false),
  V3_8_IV0(20, false),
  V3_9_IV0(21, false),
  V4_0_IV0(22, false),
  V4_0_IV1(23, true),
  V4_0_IV2(24, false),
  V4_0_IV3(25, false),
  V4_1_IV0(26, false),
  V4_1_IV1(27, false),
  V4_2_IV0(28, false),
  V4_2_IV1(29, false),
  V4_3_IV0(30, true),
  V4_4_IV0(31, false),
  V4_4_IV1(32, true),
  V4_4_IV2(33, true);

  /** The name of the feature. */
  public static final String FEATURE_NAME = "metadata.version";

  /** The lowest supported level. */
  public static final MetadataVersion MINIMUM = V3_3_IV3;

  /** The highest supported level, with which a new cluster is formatted. */
  public static final MetadataVersion LATEST = V4_4_IV2;

  private final short level;
  private final boolean changedRecords;

  MetadataVersion(int level, boolean changedRecords) {
    this.level = (short) level;
    this.changedRecords = changedRecords;
  }

  /** Returns the version with the given feature level, or null if it is not supported. */
  public static @Nullable MetadataVersion forLevel(int level) {
    return level < MINIMUM.level || level > LATEST.level ? null : values()[level - MINIMUM.level];
  }

  /**
   * Returns the version with a name such as {@code 3.7-IV2}, or the last version of a release such
   * as {@code 3.7} or {@code 3.7.1}.
   *
   * @throws IllegalArgumentException if there is none; the message lists the supported names
   */
  public static MetadataVersion parse(String text) {
    String[] parts = text.split("\\.", -1);
    String wanted = parts.length > 2 ? parts[0] + "." + parts[1] : text;
    return Arrays.stream(values())
        .filter(version -> version.releaseName().equals(wanted) || version.release().equals(wanted))
        .reduce((earlier, later) -> later)
        .orElseThrow(() ->
            new IllegalArgumentException(
                "Unknown metadata.version '"
                    + text
                    + "'. Supported metadata.version are: "
                    + Arrays.stream(values())
                        .map(MetadataVersion::releaseName)
                        .collect(Collectors.joining(", "))));
  }

  /** Returns the feature level. */
  public short level() {
    return level;
  }

  /** Returns the name that Apache Kafka's tools use, such as {@code 3.7-IV2}. */
  public String releaseName() {
    return release() + "-" + name().substring(name().lastIndexOf('_') + 1);
  }

  /** Returns the Apache Kafka release that introduced the level, such as {@code 3.7}. */
  public String release() {
    return name().substring(1, name().lastIndexOf('_')).replace('_', '.');
  }

  /** Returns whether this level changed the records, so that a downgrade from it may lose data. */
  public boolean changedRecords() {
    return changedRecords;
  }

  /** Returns whether this level is the given one or a later one. */
  public boolean isAtLeast(MetadataVersion other) {
    return level >= other.level;
  }

  /** Returns whether records of the given type may be written at this level. */
  public boolean allows(MetadataRecordType type) {
    return isAtLeast(type.since());
  }

  /** Returns whether replicas are assigned to log directories (KIP-858). */
  public boolean hasDirectories() {
    return isAtLeast(V3_7_IV2);
  }

  /** Returns whether partitions can have eligible leader replicas (KIP-966). */
  public boolean hasElr() {
    return isAtLeast(V4_0_IV1);
  }

  /** Returns whether log directories can be cordoned (KIP-1066). */
  public boolean hasCordonedDirs() {
    return isAtLeast(V4_3_IV0);
  }

  /** Returns whether the host of an ACL can be a CIDR range. */
  public boolean hasCidrAcls() {
    return isAtLeast(V4_4_IV1);
  }

  /** Returns whether a shrinking ISR must come with a new leader epoch. */
  public boolean bumpsEpochOnIsrShrink() {
    return !isAtLeast(V3_6_IV0);
  }

  /**
   * Returns the version in which a controller writes a record at this level.
   *
   * @throws IllegalArgumentException if this level does not allow the record
   */
  public int versionOf(MetadataRecord record) {
    MetadataRecordType type = MetadataRecordType.of(record);
    require(type.since(), record);
    return switch (type) {
      case REGISTER_BROKER -> 1 + reached(V3_4_IV0, V3_7_IV2, V4_3_IV0);
      case PARTITION, PARTITION_CHANGE -> reached(V3_7_IV2, V4_0_IV1);
      case BROKER_REGISTRATION_CHANGE -> lowestVersionOf((BrokerRegistrationChangeRecord) record);
      default -> 0;
    };
  }

  /** Returns the record with the version that {@link #versionOf} gives it. */
  public VersionedRecord versioned(MetadataRecord record) {
    return new VersionedRecord(record, versionOf(record));
  }

  /** Returns the version of the Fetch requests that a follower sends. */
  public short fetchVersion() {
    return (short) (13 + reached(V3_5_IV0, V3_5_IV1, V3_7_IV4, V3_9_IV0, V4_1_IV1));
  }

  /** Returns the version of the ListOffsets requests that a follower sends. */
  public short listOffsetsVersion() {
    return (short) (7 + reached(V3_5_IV0, V3_9_IV0, V4_0_IV3, V4_2_IV1));
  }

  @Override
  public String toString() {
    return releaseName();
  }

  private int lowestVersionOf(BrokerRegistrationChangeRecord change) {
    if (change.cordonedLogDirs() != null) {
      require(V4_3_IV0, change);
      return 3;
    }
    if (!change.logDirs().isEmpty()) {
      require(V3_7_IV2, change);
      return 2;
    }
    return change.inControlledShutdown() == 0 ? 0 : 1;
  }

  private void require(MetadataVersion needed, MetadataRecord record) {
    if (!isAtLeast(needed)) {
      throw new IllegalArgumentException(
          record.getClass().getSimpleName()
              + " needs metadata.version "
              + needed
              + ", but it is "
              + this);
    }
  }

  /** Counts the given levels that this one has reached. */
  private int reached(MetadataVersion... steps) {
    int count = 0;
    for (MetadataVersion step : steps) {
      count += isAtLeast(step) ? 1 : 0;
    }
    return count;
  }
}
