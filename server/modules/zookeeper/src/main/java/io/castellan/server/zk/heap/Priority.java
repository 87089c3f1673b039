package io.castellan.server.zk.heap;

import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Who asks for room. As the heap fills, requests are refused in this order. */
public enum Priority {
  NEW,
  /** An existing client goes on as before: it changes a small znode, or has few watches. */
  EXISTING,
  /** A Kafka cluster keeps itself running. Brokers are known only by their paths. */
  KAFKA;

  private static final int SMALL_DATA_BYTES = 4 << 10;
  private static final int MAX_KAFKA_DATA_BYTES = 64 << 10;
  private static final int MAX_KAFKA_PATH_LENGTH = 1024;

  /** The znodes, below any chroot, that brokers create to start, elect, notify and delete. */
  private static final Pattern COORDINATION =
      Pattern.compile(
          "/(controller|controller_epoch|latest_producer_id_block|feature|consumers|cluster(/id)?"
              + "|brokers(/seqid|/topics|/ids(/\\d+)?)?"
              + "|admin(/reassign_partitions|/preferred_replica_election|/delete_topics(/[^/]+)?)?"
              + "|config(/topics|/clients|/users|/brokers|/ips)?|delegation_token(/tokens)?"
              + "|kafka-acl(-extended)?(/prefixed)?(/[A-Z][A-Za-z]+)?"
              + "|(isr_change_notification|log_dir_event_notification|config/changes"
              + "|kafka-acl(-extended)?-changes|delegation_token/token_changes)(/[a-z_]+\\d*)?)$");

  /** The znodes that brokers change and watch, but create only on a client's request. */
  private static final Pattern METADATA =
      Pattern.compile("/(brokers/topics|config/(topics|brokers))/");

  /** The znodes that the controller adds to a topic that has been admitted. */
  private static final Pattern PARTITION = Pattern.compile("/brokers/topics/[^/]+/partitions");

  public static Priority ofCreate(String path, byte @Nullable [] data) {
    if (length(data) <= MAX_KAFKA_DATA_BYTES && matches(COORDINATION, path)) {
      return KAFKA;
    }
    return length(data) <= SMALL_DATA_BYTES && matches(PARTITION, path) ? EXISTING : NEW;
  }

  public static Priority ofSetData(String path, byte @Nullable [] data, int oldLength) {
    if (length(data) <= MAX_KAFKA_DATA_BYTES && isKafkaPath(path)) {
      return KAFKA;
    }
    return length(data) <= Math.max(SMALL_DATA_BYTES, oldLength) ? EXISTING : NEW;
  }

  static boolean isKafkaPath(String path) {
    return matches(COORDINATION, path) || matches(METADATA, path);
  }

  private static boolean matches(Pattern pattern, String path) {
    return path.length() <= MAX_KAFKA_PATH_LENGTH && pattern.matcher(path).find();
  }

  private static int length(byte @Nullable [] data) {
    return data == null ? 0 : data.length;
  }
}
