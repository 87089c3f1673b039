package io.castellan.server;

import io.castellan.kafka.protocol.message.ApiVersions;
import io.castellan.kafka.protocol.message.Metadata;
import io.castellan.kafka.protocol.schema.MessageSchema;
import io.castellan.server.kafka.zk.data.ClusterIdZnode;
import io.castellan.server.net.FileDescriptorBudget;
import io.castellan.zk.protocol.data.Acl;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.math.BigDecimal;
import java.security.SecureRandom;
import java.time.ZoneId;
import java.util.Collections;

/**
 * Triggers slow one-time initialization ahead of the main thread, so that a second core does this
 * work. Each method runs on its own thread, with its steps in the order in which startup needs
 * them. The results are discarded.
 *
 * <p>A step must not use Netty, whose class initializers depend on each other in cycles and can
 * deadlock if two threads run them. It must not create a logger either: that would open the log
 * file before the config has been validated.
 */
final class StartupPreloader {
  private StartupPreloader() {}

  /** Opens every jar. Netty searches all of them for its native library. */
  static void openClassPathJars() {
    try {
      var unused = Collections.list(ClassLoader.getSystemResources("META-INF/services/none"));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Initializes the parts of the JDK that every server needs. */
  static void initializeJdk() {
    var unusedDecimal = BigDecimal.ZERO;
    new SecureRandom().nextBytes(new byte[1]);
    var unusedTimeZone = ZoneId.systemDefault();
    // The first generated equals() and hashCode() of any record link many method handles.
    var unusedEquals = Acl.OPEN.equals(Acl.READ_ONLY);
    var unusedHashCode = Acl.OPEN.hashCode();
    var unusedBudget = FileDescriptorBudget.ofProcess();
  }

  /** Initializes a broker's JSON codec, and the schemas that a client's first requests need. */
  static void initializeCodecs() {
    var unusedJson = ClusterIdZnode.decode(ClusterIdZnode.encode("preload"));
    // Most of a schema's cost is for parsing annotations, which the JDK caches.
    var unusedApiVersions = MessageSchema.of(ApiVersions.Response.class, 0);
    var unusedMetadata = MessageSchema.of(Metadata.Response.class, 0);
  }
}
