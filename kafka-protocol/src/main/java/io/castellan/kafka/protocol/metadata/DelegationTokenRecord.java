package io.castellan.kafka.protocol.metadata;

import io.castellan.kafka.protocol.schema.Versions;
import java.util.List;

/** Creates or renews a delegation token. Its HMAC is not stored. */
@Versions(last = 0, flexibleSince = 0)
public record DelegationTokenRecord(
    String owner,
    String requester,
    List<String> renewers,
    long issueTimestamp,
    long maxTimestamp,
    long expirationTimestamp,
    String tokenId)
    implements MetadataRecord {}
