package io.castellan.server.config;

/**
 * Whether Castellan supports an Apache Kafka or Apache ZooKeeper config key, and if not, why the
 * key has no effect.
 */
public enum KeyEffect {
  /** The key has the same effect as in Apache Kafka or Apache ZooKeeper. */
  OBEYED("obeyed"),
  /**
   * The key sets a thread pool or queue size. It has no effect, because Castellan derives these
   * sizes from the machine.
   */
  SELF_SIZED("Castellan sizes its threads and queues from the machine"),
  /**
   * The key tunes inter-broker connections or threads. It has no effect, because Castellan manages
   * them itself.
   */
  CLUSTER("Castellan manages its inter-broker connections itself"),
  /** The key configures a ZooKeeper ensemble feature that Castellan does not support. */
  ENSEMBLE("this ensemble feature is not supported"),
  /**
   * The key configures ZooKeeper's quorum oracle, which lets one of two servers form a quorum
   * alone. Castellan does not support it, because it risks a split brain.
   */
  UNSAFE("the oracle is not supported, because both servers could continue alone and lose writes"),
  /**
   * The key has no effect: it toggles a feature that is optional in Apache Kafka or Apache
   * ZooKeeper but always enabled in Castellan.
   */
  ALWAYS("this behavior is always enabled"),
  /**
   * The key has no effect, because the server's own {@code server.N} line in zoo.cfg overrides it.
   */
  SAID_ELSEWHERE("the server's own server.N line decides, as in Apache ZooKeeper"),
  /**
   * The key configures an unsupported security feature: OAuth client assertions, or tuning of
   * Apache's own TLS and SASL code.
   */
  SECURITY("this security feature is not supported"),
  /**
   * The key configures two-phase commit with an external coordinator (KIP-939), which Castellan
   * does not support.
   */
  TRANSACTIONS("two-phase commit is not supported"),
  /** The key configures a share group feature that Castellan does not support. */
  GROUP_PROTOCOLS("this share group feature is not supported"),
  /**
   * The key sets the number or length of rate measurement windows for throttling replica moves
   * between log directories. It has no effect, because Castellan's throttle does not use such
   * windows.
   */
  QUOTAS("moves between log directories are throttled without sample windows"),
  /**
   * The key sets the message format version of log segments. It has no effect, because Castellan
   * stores records in the newest format.
   */
  FORMAT("records are stored in the newest format and down-converted for older consumers"),
  /** The key has an effect only if the broker has tiered storage (KIP-405). */
  TIERED_STORAGE("tiered storage is off"),
  /** The key has an effect only if the metadata is in a KRaft log. */
  KRAFT("the key belongs to KRaft, and this broker keeps its metadata in ZooKeeper"),
  /**
   * The key configures metrics reporters or their sample windows, which Castellan does not support.
   */
  METRICS("these metrics reporters and sample windows are not supported"),
  /** The key has an effect only if Cruise Control's metrics reporter is on. */
  CRUISE_CONTROL("metric.reporters does not name Cruise Control's reporter"),
  /** The key has an effect only if Strimzi's metrics reporter is on. */
  STRIMZI_REPORTER("metric.reporters does not name Strimzi's reporter"),
  /**
   * The key names a plugin class that implements one of Apache's interfaces. Castellan cannot load
   * such classes.
   */
  PLUGINS("Apache plugin classes cannot be loaded"),
  /** The key configures an API that Castellan does not offer to clients. */
  NOT_OFFERED("the feature that it configures is not supported"),
  /**
   * The key configures HTTP/2 in ZooKeeper's AdminServer. Castellan's AdminServer supports only
   * HTTP/1.1.
   */
  ADMIN_SERVER("the HTTP admin server speaks HTTP/1.1"),
  /** The key is a variable of ZooKeeper's log4j.properties or logback.xml. */
  LOGGING("only a logging file reads it, and only as a system property"),
  /**
   * The key has a listener prefix but can only be set for the whole broker, so it has no effect.
   */
  NOT_BY_LISTENER("it applies to the whole broker and cannot be set per listener"),
  /**
   * The key is a {@code sasl.jaas.config} without the required mechanism prefix, so it has no
   * effect.
   */
  OF_NO_MECHANISM(
      "it must be set per mechanism, as listener.name.<listener>.<mechanism>.sasl.jaas.config"),
  /**
   * The key is the broker-wide {@code ssl.client.auth}, which has no effect on a SASL_SSL listener
   * (KIP-684).
   */
  NOT_WITH_SASL(
      "SASL_SSL listeners request client certificates only with"
          + " listener.name.<listener>.ssl.client.auth"),
  /** The key configures the ZooKeeper client library and has no effect on a server. */
  CLIENT("it is a client setting"),
  /** The key tunes internals of Apache Kafka or Apache ZooKeeper that Castellan does not have. */
  STOCK_INTERNALS("it tunes internals that only Apache's server has"),
  /** The key is obsolete: Apache Kafka or Apache ZooKeeper no longer reads it either. */
  IGNORED_BY_STOCK("Apache's server no longer reads it either"),
  /** The key has an effect in a KRaft-style config, and none in ZooKeeper mode. */
  KRAFT_STYLE_ONLY("it applies only in a KRaft-style config, which process.roles selects"),
  /** The key configures the connection to ZooKeeper, which a KRaft-style config does not have. */
  ZOOKEEPER_MODE("process.roles is set, so the metadata is in the controllers");

  private final String reason;

  KeyEffect(String reason) {
    this.reason = reason;
  }

  /**
   * Returns the reason that the config key has no effect in Castellan, for use in a log message.
   */
  public String reason() {
    return reason;
  }
}
