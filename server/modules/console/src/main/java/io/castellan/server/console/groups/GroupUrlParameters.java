package io.castellan.server.console.groups;

import io.castellan.server.ops.OpenApiDescription;
import io.castellan.server.ops.UrlBuilder;
import io.castellan.server.ops.groups.GroupType;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The part of a URL that names a group.
 *
 * <p>A group id may be empty, {@code .} or {@code ..}. These ids cannot be path segments, because
 * browsers remove dot segments even if they are percent-encoded. They are therefore escaped with a
 * leading tilde. An id that already looks escaped, such as {@code ~.}, gets another tilde, which
 * keeps the mapping unambiguous.
 *
 * @param group the path segment: the group id, escaped if necessary
 * @param storage null for {@link OffsetStorage#KAFKA}
 */
public record GroupUrlParameters(
    @OpenApiDescription(GroupUrlParameters.GROUP_DESCRIPTION) String group,
    @OpenApiDescription(GroupUrlParameters.STORAGE_DESCRIPTION) @Nullable OffsetStorage storage) {
  static final String GROUP_DESCRIPTION =
      "The group id. Prefix ~ if, apart from leading tildes, it is empty or one or two dots";
  static final String STORAGE_DESCRIPTION = "ZOOKEEPER for a group under /consumers";

  private static final Pattern NEEDS_ESCAPE = Pattern.compile("~*\\.{0,2}");

  /**
   * Where a group keeps its offsets. A group in Kafka and a group in ZooKeeper may have the same
   * id.
   */
  public enum OffsetStorage {
    KAFKA,
    ZOOKEEPER
  }

  /** Returns the URL parameters that identify a group in the console. */
  public static GroupUrlParameters of(String id, GroupType type) {
    return new GroupUrlParameters(
        NEEDS_ESCAPE.matcher(id).matches() ? "~" + id : id,
        type == GroupType.ZOOKEEPER ? OffsetStorage.ZOOKEEPER : null);
  }

  /** Returns the group id. */
  public String id() {
    return group.startsWith("~") && NEEDS_ESCAPE.matcher(group).matches()
        ? group.substring(1)
        : group;
  }

  /** Returns the group id for display. A blank id is put in quotes to make it visible. */
  public String displayName() {
    return id().isBlank() ? '"' + id() + '"' : id();
  }

  /** Returns the URL of the group's page. */
  public String url() {
    return withStorage(UrlBuilder.path("groups", group));
  }

  /** Returns the URL of a subpage or action of this group's console page. */
  public String url(String child) {
    return withStorage(UrlBuilder.path("groups", group, child));
  }

  boolean isInZooKeeper() {
    return storage == OffsetStorage.ZOOKEEPER;
  }

  private String withStorage(String path) {
    return UrlBuilder.withParameter(path, "storage", isInZooKeeper() ? "zookeeper" : null);
  }
}
