/**
 * Client quotas (KIP-13, KIP-124, KIP-599, KIP-612): which quota applies to a client, how much it
 * has used, and how long it is throttled.
 *
 * <p>Nothing is measured unless a quota is set. Quotas apply per broker, so a client may use the
 * full quota on each.
 *
 * <p>A request that exceeds the quota is still served, and the client is throttled afterwards. A
 * single request, which cannot be split, may therefore be larger than the quota.
 */
@NullMarked
package io.castellan.server.kafka.quota;

import org.jspecify.annotations.NullMarked;
