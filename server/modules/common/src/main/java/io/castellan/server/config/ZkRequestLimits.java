package io.castellan.server.config;

import io.castellan.zk.protocol.jute.JuteLimits;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Limits on the work and memory that one ZooKeeper request can cause. {@code jute.maxbuffer} limits
 * only the size of the request itself, but a small request can produce much more data.
 *
 * @param maxMultiOps the maximum number of operations in one multi or multiRead
 * @param maxMultiReadBytes the maximum size of a multiRead response
 * @param maxAclExpansionBytes the maximum size of the ACL entries that the {@code auth} scheme
 *     expands to in one request
 * @param maxIdentities the maximum number of authenticated identities of one connection
 * @param maxIdentityBytes the maximum total size of these identities, which are sent with every
 *     write that is forwarded to the leader
 */
public record ZkRequestLimits(
    int maxMultiOps,
    int maxMultiReadBytes,
    int maxAclExpansionBytes,
    int maxIdentities,
    int maxIdentityBytes) {
  /**
   * The name of the system property that limits the number of operations in one multi or multiRead.
   */
  public static final String MULTI_OPS = "castellan.zk.max.multi.ops";

  /** The name of the system property that limits the size of a multiRead response. */
  public static final String MULTI_READ_BYTES = "castellan.zk.max.multiread.response.bytes";

  /**
   * The name of the system property that limits the size of the ACL entries that the {@code auth}
   * scheme expands to in one request.
   */
  public static final String ACL_EXPANSION_BYTES = "castellan.zk.max.acl.expansion.bytes";

  /**
   * The name of the system property that limits the number of authenticated identities of a
   * ZooKeeper connection.
   */
  public static final String IDENTITIES = "castellan.zk.max.identities";

  /**
   * The name of the system property that limits the total size of a ZooKeeper connection's
   * authenticated identities.
   */
  public static final String IDENTITY_BYTES = "castellan.zk.max.identity.bytes";

  /**
   * The default request limits, which apply if neither their system properties nor {@code
   * jute.maxbuffer} are set.
   */
  public static final ZkRequestLimits DEFAULT =
      of(JuteLimits.DEFAULT_MAX_BUFFER_BYTES, name -> null);

  /**
   * Reads the ZooKeeper request limits from system properties. Some defaults grow with {@code
   * jute.maxbuffer}, the maximum znode size.
   *
   * @param properties returns a system property, or null if it is not set
   * @throws ConfigException if a value is not a positive integer
   */
  public static ZkRequestLimits of(
      int maxBufferBytes, Function<String, @Nullable String> properties) {
    int multiReadBytes =
        (int) Math.min(Integer.MAX_VALUE, Math.max(64L << 20, 4L * maxBufferBytes));
    return new ZkRequestLimits(
        positive(properties, MULTI_OPS, 1_000_000),
        positive(properties, MULTI_READ_BYTES, multiReadBytes),
        positive(
            properties,
            ACL_EXPANSION_BYTES,
            Math.max(maxBufferBytes, JuteLimits.DEFAULT_MAX_BUFFER_BYTES)),
        positive(properties, IDENTITIES, 1_000),
        positive(properties, IDENTITY_BYTES, 256 << 10));
  }

  private static int positive(
      Function<String, @Nullable String> properties, String name, int defaultValue) {
    String text = properties.apply(name);
    if (text == null) {
      return defaultValue;
    }
    String digits = text.strip();
    long value = digits.matches("[0-9]{1,10}") ? Long.parseLong(digits) : 0;
    if (value < 1 || value > Integer.MAX_VALUE) {
      throw new ConfigException(
          "-D"
              + name
              + " is "
              + text
              + ", but it must be an integer from 1 to "
              + Integer.MAX_VALUE);
    }
    return (int) value;
  }
}
