package io.castellan.server.kafka.kraft.image;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.metadata.RegisterBrokerRecord;
import io.castellan.server.kafka.metadata.PartitionImage;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The IDs of log directories (KIP-858). */
public final class DirectoryIds {
  /** Stands for the directory of a replica that is older than directory IDs. */
  public static final Uuid MIGRATING = new Uuid(0, 0);

  /** Stands for a directory that the replica's broker has not chosen yet. */
  public static final Uuid UNASSIGNED = new Uuid(0, 1);

  /** Stands for an unknown directory that has failed. */
  public static final Uuid LOST = new Uuid(0, 2);

  private static final int RESERVED_IDS = 100;

  private DirectoryIds() {}

  public static boolean isReserved(Uuid id) {
    return id.mostSignificantBits() == 0 && id.leastSignificantBits() < RESERVED_IDS;
  }

  /** Returns whether a replica in this directory of the broker can be served. */
  public static boolean isOnline(RegisterBrokerRecord broker, Uuid directory) {
    return directory.equals(MIGRATING)
        || directory.equals(UNASSIGNED)
        || (!directory.equals(LOST)
            && (broker.logDirs().isEmpty() || broker.logDirs().contains(directory)));
  }

  /** Returns the directory of a broker's replica, which is unassigned if it has none. */
  public static Uuid of(PartitionImage partition, int broker) {
    int index = partition.replicas().indexOf(broker);
    List<Uuid> directories = partition.details().directories();
    return index < 0 ? UNASSIGNED : directories.isEmpty() ? MIGRATING : directories.get(index);
  }

  /** Returns the directory of every replica, in their order. */
  public static List<Uuid> of(PartitionImage partition) {
    List<Uuid> directories = partition.details().directories();
    return directories.isEmpty()
        ? Collections.nCopies(partition.replicas().size(), MIGRATING)
        : directories;
  }

  /** Returns the directory of a new replica. Only a broker with several has a choice to make. */
  public static Uuid forNewReplica(@Nullable RegisterBrokerRecord broker) {
    if (broker == null || broker.logDirs().size() > 1) {
      return UNASSIGNED;
    }
    return broker.logDirs().isEmpty() ? MIGRATING : broker.logDirs().get(0);
  }
}
