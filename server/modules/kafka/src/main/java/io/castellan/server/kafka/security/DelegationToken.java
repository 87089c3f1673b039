package io.castellan.server.kafka.security;

import io.castellan.server.auth.Principal;
import java.util.List;

/**
 * A delegation token without its HMAC. All times are wall-clock timestamps.
 *
 * @param id the token ID, which is the holder's SCRAM user name
 * @param owner the principal that the holder authenticates as
 * @param requester the principal that requested the token
 * @param renewers the principals besides the owner that may renew or expire it
 * @param maxMs the latest time to which it can be renewed
 * @param expiryMs when it expires unless it is renewed
 */
public record DelegationToken(
    String id,
    Principal owner,
    Principal requester,
    List<Principal> renewers,
    long issuedMs,
    long maxMs,
    long expiryMs) {

  /** Returns whether the principal may renew or expire this token. */
  public boolean isOwnerOrRenewer(Principal principal) {
    return owner.equals(principal) || renewers.contains(principal);
  }

  public boolean isExpired(long nowMs) {
    return expiryMs < nowMs || maxMs < nowMs;
  }

  /**
   * Returns a copy of this delegation token with a new expiry time, capped at the token's maximum
   * lifetime.
   */
  public DelegationToken withExpiry(long requestedExpiryMs) {
    return new DelegationToken(
        id, owner, requester, renewers, issuedMs, maxMs, Math.min(maxMs, requestedExpiryMs));
  }
}
