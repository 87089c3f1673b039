package io.castellan.server.zkclient;

import io.castellan.server.auth.SaslClientLogin;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The config of a {@link ZkClient}.
 *
 * @param chroot the prefix of every path; empty for none
 * @param sessionTimeoutMs the requested session timeout, which the server may adjust
 * @param identities the auth info to send on every connection
 * @param maxInFlight the maximum number of operations in flight; further ones wait
 * @param maxOutstanding the maximum number of operations in flight or waiting; further ones are
 *     rejected
 * @param maxSentBytes the maximum request size. A server closes the connection on a larger request,
 *     which the caller would then retry forever
 * @param maxReceivedBytes the maximum response size
 * @param abandoned a previous process's session, to be closed before a new one is opened; null for
 *     none
 * @param login the SASL login to perform on every connection before any request; null for none
 */
public record ZkClientSettings(
    String chroot,
    int sessionTimeoutMs,
    List<Identity> identities,
    int maxInFlight,
    int maxOutstanding,
    int maxSentBytes,
    int maxReceivedBytes,
    @Nullable ZkSessionCredentials abandoned,
    @Nullable SaslClientLogin login) {

  /** The default {@code jute.maxbuffer} of Apache's server. */
  public static final int DEFAULT_MAX_SENT_BYTES = 0xfffff;

  /**
   * Far above Apache's 4 MiB. Requests can grow a list of children, such as the names of topics or
   * users, beyond that, and a broker that cannot read the list cannot start.
   */
  private static final int DEFAULT_MAX_RECEIVED_BYTES =
      (int) Math.min(1 << 30, Runtime.getRuntime().maxMemory() / 4);

  /** Apache Kafka's default for {@code zookeeper.max.in.flight.requests}. */
  public static final int DEFAULT_MAX_IN_FLIGHT = 10;

  private static final int DEFAULT_MAX_OUTSTANDING = 1 << 16;

  /** Makes a defensive copy of the list of auth credentials. */
  public ZkClientSettings {
    identities = List.copyOf(identities);
  }

  /**
   * Creates a client config with the given chroot and session timeout, and defaults for all other
   * fields.
   */
  public ZkClientSettings(String chroot, int sessionTimeoutMs) {
    this(
        chroot,
        sessionTimeoutMs,
        List.of(),
        DEFAULT_MAX_IN_FLIGHT,
        DEFAULT_MAX_OUTSTANDING,
        Integer.getInteger("jute.maxbuffer", DEFAULT_MAX_SENT_BYTES),
        Math.max(Integer.getInteger("jute.maxbuffer", 0), DEFAULT_MAX_RECEIVED_BYTES),
        null,
        null);
  }

  /** Returns a copy of this config with a different limit on in-flight requests. */
  public ZkClientSettings withMaxInFlight(int operations) {
    return new ZkClientSettings(
        chroot,
        sessionTimeoutMs,
        identities,
        operations,
        maxOutstanding,
        maxSentBytes,
        maxReceivedBytes,
        abandoned,
        login);
  }

  /**
   * Returns a copy of this config with the given credentials, which the client sends in auth
   * packets.
   */
  public ZkClientSettings withIdentities(List<Identity> newIdentities) {
    return new ZkClientSettings(
        chroot,
        sessionTimeoutMs,
        newIdentities,
        maxInFlight,
        maxOutstanding,
        maxSentBytes,
        maxReceivedBytes,
        abandoned,
        login);
  }

  /**
   * Returns a copy of this config that makes the client close a previous process's session before
   * it opens its own.
   */
  public ZkClientSettings withAbandoned(@Nullable ZkSessionCredentials session) {
    return new ZkClientSettings(
        chroot,
        sessionTimeoutMs,
        identities,
        maxInFlight,
        maxOutstanding,
        maxSentBytes,
        maxReceivedBytes,
        session,
        login);
  }

  /** Returns a copy of this config with a different limit on the size of a response. */
  public ZkClientSettings withMaxReceivedBytes(int bytes) {
    return new ZkClientSettings(
        chroot,
        sessionTimeoutMs,
        identities,
        maxInFlight,
        maxOutstanding,
        maxSentBytes,
        bytes,
        abandoned,
        login);
  }

  /** Returns a copy of this client config with the given SASL login. */
  public ZkClientSettings withLogin(@Nullable SaslClientLogin newLogin) {
    return new ZkClientSettings(
        chroot,
        sessionTimeoutMs,
        identities,
        maxInFlight,
        maxOutstanding,
        maxSentBytes,
        maxReceivedBytes,
        abandoned,
        newLogin);
  }

  /**
   * The contents of an auth packet.
   *
   * @param scheme the scheme, such as {@code digest}
   * @param credentials the credentials in the scheme's format, such as {@code user:password}
   */
  public record Identity(String scheme, byte[] credentials) {}
}
