/**
 * The object store on Amazon S3 and compatible servers. {@code S3Store} has the operations, and
 * {@code S3Caller} runs them through AWS's SDK, which finds credentials and endpoints, signs and
 * sends.
 *
 * <p>The SDK's timeouts are not used: they interrupt the caller, which closes the segment that it
 * is reading. Nor are its retries, which cannot resume a download, and whose backoff only an
 * interrupt ends.
 *
 * <p>Some servers reject the SDK's cheap checksums and others ignore them. Uploads therefore carry
 * {@code Content-MD5}, except the parts for a store that has proved to verify a CRC32.
 */
@NullMarked
package io.castellan.server.objectstore.s3;

import org.jspecify.annotations.NullMarked;
