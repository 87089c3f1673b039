package io.castellan.server.kafka.admin;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.metadata.ClusterImage;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Validates topic names and defines the names of the internal topics. */
public final class TopicNames {
  /** The internal topic that stores committed offsets and group metadata. */
  public static final String CONSUMER_OFFSETS = "__consumer_offsets";

  /** The internal topic that stores transaction state. */
  public static final String TRANSACTION_STATE = "__transaction_state";

  /** The internal topic that stores share group state. */
  public static final String SHARE_GROUP_STATE = "__share_group_state";

  /** The KRaft metadata topic, which clients may not create. */
  public static final String CLUSTER_METADATA = "__cluster_metadata";

  private static final Set<String> INTERNAL =
      Set.of(CONSUMER_OFFSETS, TRANSACTION_STATE, SHARE_GROUP_STATE);
  private static final int MAX_LENGTH = 249;

  private TopicNames() {}

  /** Returns whether the topic is one of the brokers' internal topics. */
  public static boolean isInternal(String name) {
    return INTERNAL.contains(name);
  }

  /** Returns why the name is invalid, or null if it is valid. */
  public static @Nullable String validationError(String name) {
    if (name.isEmpty()) {
      return "Topic name is invalid: the empty string is not allowed";
    }
    if (name.equals(".") || name.equals("..")) {
      return "Topic name is invalid: '" + name + "' is not allowed";
    }
    if (name.length() > MAX_LENGTH) {
      return "Topic name is invalid: the length of '"
          + name
          + "' is longer than the max allowed length "
          + MAX_LENGTH;
    }
    for (int i = 0; i < name.length(); i++) {
      if (!isLegalChar(name.charAt(i))) {
        return "Topic name is invalid: '"
            + name
            + "' contains one or more characters other than ASCII alphanumerics, '.', '_' and '-'";
      }
    }
    return null;
  }

  /**
   * Checks that the name is valid and does not collide with an existing topic. Dots become
   * underscores in metric names, so names that differ only in those collide.
   */
  static void validate(String name, ClusterImage image) throws InvalidAdminRequestException {
    validateName(name);
    List<String> colliding = image.collidingTopicNames(name);
    if (!colliding.isEmpty()) {
      throw new InvalidAdminRequestException(
          ErrorCode.INVALID_TOPIC_EXCEPTION,
          "Topic '"
              + name
              + "' collides with existing topic"
              + (image.isKraft() ? ": " + colliding.get(0) : "s: " + String.join(", ", colliding)));
    }
  }

  /** Checks that the name is valid, without checking for collisions. */
  public static void validateName(String name) throws InvalidAdminRequestException {
    String error = validationError(name);
    if (error != null) {
      throw new InvalidAdminRequestException(ErrorCode.INVALID_TOPIC_EXCEPTION, error);
    }
  }

  private static boolean isLegalChar(char c) {
    return (c >= 'a' && c <= 'z')
        || (c >= 'A' && c <= 'Z')
        || (c >= '0' && c <= '9')
        || c == '.'
        || c == '_'
        || c == '-';
  }
}
