package io.castellan.server.ops.health;

/**
 * Something that a problem concerns.
 *
 * @param name empty if a cluster has only one of its kind
 * @param parent a partition's topic or a queue's vhost, and otherwise empty
 */
public record AffectedResource(ResourceKind kind, String name, String parent) {
  /** The kinds of resources. */
  public enum ResourceKind {
    ENSEMBLE,
    QUORUM,
    BROKER,
    TOPIC,
    PARTITION,
    GROUP,
    QUEUE,
    SHOVEL
  }

  AffectedResource(ResourceKind kind, String name) {
    this(kind, name, "");
  }

  /** Returns the name for people. */
  public String label() {
    return switch (kind) {
      case ENSEMBLE -> "Ensemble";
      case QUORUM -> "Metadata quorum";
      case BROKER -> "Broker " + name;
      case GROUP -> name.isBlank() ? '"' + name + '"' : name;
      case TOPIC, PARTITION, QUEUE, SHOVEL -> name;
    };
  }
}
