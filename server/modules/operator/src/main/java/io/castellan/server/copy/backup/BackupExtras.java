package io.castellan.server.copy.backup;

import io.castellan.kafka.protocol.message.CreateAcls.Request.AclCreation;
import io.castellan.server.copy.GroupOffsetCopier.Commit;
import io.castellan.server.copy.backup.BackupManifest.Blob;
import io.castellan.server.copy.state.ClusterState;
import io.netty.buffer.ByteBuf;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Everything in a backup but its topics. Each backup has all of it. It is stored as JSON, so the
 * components' names must not change.
 */
record BackupExtras(
    Map<String, List<Commit>> groups,
    List<AclCreation> acls,
    @Nullable AmqpPart amqp,
    List<Blob> znodes) {
  static final BackupExtras NONE = new BackupExtras(Map.of(), List.of(), null, List.of());

  /** AMQP's definitions, and the topics that their streams have created. */
  record AmqpPart(Blob definitions, List<String> streamTopics) {}

  /** Stores content in the backup that is being taken. */
  interface BlobSink {
    Blob add(ByteBuf content) throws IOException;
  }

  ClusterState state() {
    return new ClusterState(groups, acls);
  }

  /** Returns the blobs that it refers to, all of which its own backup has written. */
  Stream<Blob> blobs() {
    return Stream.concat(Stream.ofNullable(amqp).map(AmqpPart::definitions), znodes.stream());
  }
}
