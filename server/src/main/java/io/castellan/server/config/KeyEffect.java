package io.castellan.server.config;

/**
 * What Castellan does with a key of stock: obeys it, or the reason why setting it changes nothing.
 */
public enum KeyEffect {
  /** The key does what it does in stock. */
  OBEYED("obeyed"),
  /** Threads and queues are sized from the machine. */
  SELF_SIZED("Castellan sizes its threads and queues from the machine"),
  /** Connections and threads between brokers. */
  CLUSTER("Castellan manages its inter-broker connections itself"),
  /** What members of a ZooKeeper ensemble do besides electing, leading and following. */
  ENSEMBLE("this ensemble feature is not supported"),
  /** A file that makes one server of two a quorum: while both live, each might go on alone. */
  UNSAFE("the oracle is not supported, because both servers could continue alone and lose writes"),
  /** What stock leaves to the operator. */
  ALWAYS("this behavior is always enabled"),
  /** What the lines of servers say too. */
  SAID_ELSEWHERE("the server's own server.N line decides, as in Apache ZooKeeper"),
  /** OAUTHBEARER, and what only tunes stock's own TLS and SASL. */
  SECURITY("this security feature is not supported"),
  /** Transactions that another system decides on (KIP-939). */
  TRANSACTIONS("two-phase commit is not supported"),
  /** What is left of share groups. */
  GROUP_PROTOCOLS("this share group feature is not supported"),
  /** Sampling windows of the pace at which logs move between directories. */
  QUOTAS("moves between log directories are throttled without sample windows"),
  /** What segments hold. */
  FORMAT("records are stored in the newest format and down-converted for older consumers"),
  /** KIP-405. */
  TIERED_STORAGE("tiered storage is not supported"),
  /** Keys of KRaft. */
  KRAFT("the key belongs to KRaft, and this broker keeps its metadata in ZooKeeper"),
  /** Reporters and sampling windows. */
  METRICS("metrics reporters and sample windows are not supported"),
  /** Classes written against stock's interfaces. */
  PLUGINS("Apache plug-in classes cannot be loaded"),
  /** Keys of APIs that are not advertised. */
  NOT_OFFERED("the feature that it configures is not supported"),
  /** HTTP/2. */
  ADMIN_SERVER("the HTTP admin server speaks HTTP/1.1"),
  /** Stock's log4j and logback set-up. */
  LOGGING(
      "logging is set up by Castellan: see LOG_DIR, ZOO_LOG_DIR and -Dlogback.configurationFile"),
  /** A key in a listener's form that only has an effect on the whole broker. */
  NOT_BY_LISTENER("it applies to the whole broker and cannot be set per listener"),
  /** What one mechanism of one listener has. */
  OF_NO_MECHANISM(
      "it must be set per mechanism, as listener.name.<listener>.<mechanism>.sasl.jaas.config"),
  /** KIP-684. */
  NOT_WITH_SASL(
      "SASL_SSL listeners request client certificates only with listener.name.<listener>.ssl.client.auth"),
  /** Settings of ZooKeeper's client library. */
  CLIENT("it is a client setting"),
  /** Keys that only change how stock is built inside. */
  STOCK_INTERNALS("it tunes internals that only Apache's server has"),
  /** Stock reads it no more. */
  IGNORED_BY_STOCK("Apache's server no longer reads it either");

  private final String reason;

  KeyEffect(String reason) {
    this.reason = reason;
  }

  /** Why the key has no effect, as the end of a sentence. */
  public String reason() {
    return reason;
  }
}
