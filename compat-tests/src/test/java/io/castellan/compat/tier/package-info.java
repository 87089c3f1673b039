/**
 * Tests of tiered storage (KIP-405): scenarios that pass on both Apache Kafka and Castellan, a swap
 * of one for the other, and faults of the store and the brokers.
 */
@NullMarked
package io.castellan.compat.tier;

import org.jspecify.annotations.NullMarked;
