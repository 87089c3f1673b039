/**
 * Kafka's framing for Netty channels: each frame is a four-byte length followed by that many bytes.
 *
 * <p>When a frame spans several reads, the decoder copies it into one buffer instead of building a
 * composite buffer. Record validation reads every byte and is much faster on contiguous memory.
 * Most frames arrive in a single read and are passed on as slices, without a copy.
 */
@NullMarked
package io.castellan.kafka.protocol.net;

import org.jspecify.annotations.NullMarked;
