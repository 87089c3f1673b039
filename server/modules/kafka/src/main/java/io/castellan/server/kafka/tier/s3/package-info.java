/**
 * The object store on Amazon S3 and compatible servers. {@code S3Store} has the operations, {@code
 * S3Client} signs and retries their requests, and {@code HttpTransport} sends them.
 *
 * <p>AWS's SDK was rejected for its size and start-up time, and the JDK's HTTP clients because they
 * cannot limit the time of a stalled body.
 *
 * <p>An object's bytes are not signed, because SHA-256 or MD5 costs about as much CPU as producing
 * them did. The server checks them against a CRC-32, which is signed.
 */
@NullMarked
package io.castellan.server.kafka.tier.s3;

import org.jspecify.annotations.NullMarked;
