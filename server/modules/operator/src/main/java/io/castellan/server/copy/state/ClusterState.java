package io.castellan.server.copy.state;

import io.castellan.kafka.protocol.message.CreateAcls.Request.AclCreation;
import io.castellan.server.copy.GroupOffsetCopier.Commit;
import java.util.List;
import java.util.Map;

/** What a cluster has besides its topics. */
public record ClusterState(Map<String, List<Commit>> groups, List<AclCreation> acls) {
  public static final ClusterState NONE = new ClusterState(Map.of(), List.of());
}
