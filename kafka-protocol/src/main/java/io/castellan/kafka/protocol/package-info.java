/**
 * Kafka's wire protocol: API keys, request and response headers, and error codes.
 *
 * <p>This package holds the basic types: {@link io.castellan.kafka.protocol.ApiKey}, {@link
 * io.castellan.kafka.protocol.ErrorCode}, the two headers, {@link io.castellan.kafka.protocol.Uuid}
 * and {@link io.castellan.kafka.protocol.Bytes}. Message serialization is in {@code .schema}, the
 * messages are in {@code .message}, and Netty framing is in {@code .net}.
 *
 * <p>Unlike the messages, the headers have hand-written codecs. Their layout depends on the API key
 * and version that they contain, and the client id keeps its int16 length even in flexible headers.
 */
@NullMarked
package io.castellan.kafka.protocol;

import org.jspecify.annotations.NullMarked;
