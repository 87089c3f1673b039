package io.castellan.server.kafka.zk.data;

/**
 * The znodes {@code /admin/delete_topics/<topic>}, which request the deletion of a topic. They have
 * no data.
 */
public final class TopicDeletionMarkerZnode {
  public static final String PARENT = "/admin/delete_topics";

  private TopicDeletionMarkerZnode() {}

  public static String path(String topic) {
    return PARENT + "/" + topic;
  }
}
