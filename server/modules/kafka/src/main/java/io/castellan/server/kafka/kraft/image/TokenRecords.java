package io.castellan.server.kafka.kraft.image;

import io.castellan.kafka.protocol.metadata.DelegationTokenRecord;
import io.castellan.server.auth.Principal;
import io.castellan.server.heap.HeapSize;
import io.castellan.server.kafka.security.DelegationToken;
import java.util.stream.Stream;

/** Converts between delegation tokens and their records. */
public final class TokenRecords {
  /** A token's objects and its cached credentials. */
  private static final int TOKEN_BYTES = 1000;

  private TokenRecords() {}

  /** Estimates the heap that a token takes. */
  public static long sizeOf(DelegationToken token) {
    return TOKEN_BYTES
        + Stream.concat(Stream.of(token.owner(), token.requester()), token.renewers().stream())
            .mapToLong(principal -> 2 * HeapSize.ofString(principal.toString()))
            .sum();
  }

  public static DelegationTokenRecord record(DelegationToken token) {
    return new DelegationTokenRecord(
        token.owner().toString(),
        token.requester().toString(),
        token.renewers().stream().map(Principal::toString).toList(),
        token.issuedMs(),
        token.maxMs(),
        token.expiryMs(),
        token.id());
  }

  static DelegationToken token(DelegationTokenRecord record) {
    return new DelegationToken(
        record.tokenId(),
        principal(record.owner()),
        principal(record.requester()),
        record.renewers().stream().map(TokenRecords::principal).toList(),
        record.issueTimestamp(),
        record.maxTimestamp(),
        record.expirationTimestamp());
  }

  private static Principal principal(String text) {
    int colon = text.indexOf(':');
    if (colon < 0) {
      throw new IllegalArgumentException("a delegation token's principal has no type: " + text);
    }
    return new Principal(text.substring(0, colon), text.substring(colon + 1));
  }
}
