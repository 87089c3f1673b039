package io.castellan.server.config;

/**
 * The effect of an Apache config key in Castellan: either it is supported, or this gives the reason
 * why it has no effect.
 */
public enum KeyEffect {
  /** The key works as it does in Apache's server. */
  OBEYED("obeyed"),
  /** Thread pool and queue sizes, which Castellan derives from the machine. */
  SELF_SIZED("Castellan sizes its threads and queues from the machine"),
  /** Tuning of inter-broker connections and threads. */
  CLUSTER("Castellan manages its inter-broker connections itself"),
  /** Unsupported ZooKeeper ensemble features. */
  ENSEMBLE("this ensemble feature is not supported"),
  /** The oracle, which lets one of two servers form a quorum and so risks a split brain. */
  UNSAFE("the oracle is not supported, because both servers could continue alone and lose writes"),
  /** Behavior that is optional in Apache's server and always enabled in Castellan. */
  ALWAYS("this behavior is always enabled"),
  /** Keys that the {@code server.N} lines override. */
  SAID_ELSEWHERE("the server's own server.N line decides, as in Apache ZooKeeper"),
  /** Signed OAUTHBEARER tokens, and tuning of Apache's own TLS and SASL code. */
  SECURITY("this security feature is not supported"),
  /** Two-phase commit with an external coordinator (KIP-939). */
  TRANSACTIONS("two-phase commit is not supported"),
  /** Unsupported share group features. */
  GROUP_PROTOCOLS("this share group feature is not supported"),
  /** Sample windows for throttling moves between log directories. */
  QUOTAS("moves between log directories are throttled without sample windows"),
  /** The message format version of log segments. */
  FORMAT("records are stored in the newest format and down-converted for older consumers"),
  /** Tiered storage (KIP-405). */
  TIERED_STORAGE("tiered storage is not supported"),
  /** KRaft keys. */
  KRAFT("the key belongs to KRaft, and this broker keeps its metadata in ZooKeeper"),
  /** Metrics reporters and sample windows. */
  METRICS("metrics reporters and sample windows are not supported"),
  /** Plugin classes that implement Apache's interfaces. */
  PLUGINS("Apache plugin classes cannot be loaded"),
  /** Keys for APIs that Castellan does not advertise. */
  NOT_OFFERED("the feature that it configures is not supported"),
  /** HTTP/2 in the AdminServer. */
  ADMIN_SERVER("the HTTP admin server speaks HTTP/1.1"),
  /** Apache's log4j and logback configuration. */
  LOGGING(
      "logging is set up by Castellan: see LOG_DIR, ZOO_LOG_DIR and -Dlogback.configurationFile"),
  /** A key with a listener prefix that only works broker-wide. */
  NOT_BY_LISTENER("it applies to the whole broker and cannot be set per listener"),
  /** A {@code sasl.jaas.config} without the required mechanism prefix. */
  OF_NO_MECHANISM(
      "it must be set per mechanism, as listener.name.<listener>.<mechanism>.sasl.jaas.config"),
  /** The broker-wide {@code ssl.client.auth} on a SASL_SSL listener (KIP-684). */
  NOT_WITH_SASL(
      "SASL_SSL listeners request client certificates only with"
          + " listener.name.<listener>.ssl.client.auth"),
  /** Keys of the ZooKeeper client library. */
  CLIENT("it is a client setting"),
  /** Keys that tune internals of Apache's server. */
  STOCK_INTERNALS("it tunes internals that only Apache's server has"),
  /** Keys that Apache's server no longer reads. */
  IGNORED_BY_STOCK("Apache's server no longer reads it either");

  private final String reason;

  KeyEffect(String reason) {
    this.reason = reason;
  }

  /** Returns why the key has no effect, phrased as the end of a sentence. */
  public String reason() {
    return reason;
  }
}
