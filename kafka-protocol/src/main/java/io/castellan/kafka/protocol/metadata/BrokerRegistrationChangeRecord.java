package io.castellan.kafka.protocol.metadata;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.schema.Default;
import io.castellan.kafka.protocol.schema.Since;
import io.castellan.kafka.protocol.schema.Tag;
import io.castellan.kafka.protocol.schema.Versions;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Changes a broker's registration.
 *
 * @param fenced 1 to fence the broker, -1 to unfence it, or 0 for no change
 * @param inControlledShutdown 1 if controlled shutdown has begun, or 0 for no change
 * @param logDirs the online directories, or empty for no change
 * @param cordonedLogDirs the directories that take no new replicas, or null for no change
 */
@Versions(last = 3, flexibleSince = 0)
public record BrokerRegistrationChangeRecord(
    int brokerId,
    long brokerEpoch,
    @Tag(0) byte fenced,
    @Since(1) @Tag(1) byte inControlledShutdown,
    @Since(2) @Tag(2) List<Uuid> logDirs,
    @Since(3) @Tag(3) @Default("null") @Nullable List<Uuid> cordonedLogDirs)
    implements MetadataRecord {}
