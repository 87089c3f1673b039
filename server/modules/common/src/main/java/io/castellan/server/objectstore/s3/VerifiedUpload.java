package io.castellan.server.objectstore.s3;

import static java.util.Objects.requireNonNull;

import io.castellan.server.objectstore.UploadThrottle;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.model.ChecksumAlgorithm;
import software.amazon.awssdk.services.s3.model.CompletedPart;
import software.amazon.awssdk.services.s3.model.PutObjectRequest;
import software.amazon.awssdk.services.s3.model.PutObjectResponse;
import software.amazon.awssdk.services.s3.model.S3Exception;
import software.amazon.awssdk.services.s3.model.UploadPartRequest;
import software.amazon.awssdk.services.s3.model.UploadPartResponse;
import software.amazon.awssdk.utils.Md5Utils;

/**
 * Uploads one object, and proves that the store has it, because the local copy is deleted on that
 * word. The ETags or the store's own {@linkplain PartChecksum check} vouch for the content, and a
 * read of the object's end for its existence and size. Where they do not, the whole object is read
 * back.
 */
final class VerifiedUpload {
  private static final Logger log = LoggerFactory.getLogger(S3Store.LOGGERS + "VerifiedUpload");
  private static final int MAX_PARTS = 10_000;
  private static final int TAIL_BYTES = 4096;
  private static final String TYPE = "application/octet-stream";

  /** The store may be down, and the clean-up of the segment aborts the upload in any case. */
  private static final long ABORT_TIMEOUT_MS = 10_000;

  private final S3Caller caller;
  private final S3Config config;
  private final String key;
  private final UploadBody content;
  private final UploadThrottle throttle;
  private final @Nullable String storageClass;
  private boolean vouched = true;

  /** Counts across the fallback to MD5, because every earlier attempt may have left an upload. */
  private int creations;

  private int completions;
  private long acquiredBytes;

  /** What the throttle threw, which the SDK would wrap. */
  @Nullable IOException cancellation;

  /** The store's refusal to list or abort what earlier attempts have left. */
  @Nullable S3Failure refusedCleanUp;

  VerifiedUpload(
      S3Caller caller, S3Config config, String key, UploadBody content, UploadThrottle throttle) {
    this.caller = caller;
    this.config = config;
    this.key = key;
    this.content = content;
    this.throttle = throttle;
    storageClass = config.storageClass.equals("STANDARD") ? null : config.storageClass;
  }

  /**
   * Uploads the object.
   *
   * @param partChecksum what the store's uploads have found out, which this one updates
   */
  void run(AtomicReference<PartChecksum> partChecksum) throws IOException {
    acquire(0);
    if (content.length() <= config.partBytes) {
      sendWhole();
      return;
    }
    PartChecksum checksum = requireNonNull(partChecksum.get());
    try {
      sendMultipart(checksum);
      partChecksum.compareAndSet(
          checksum, checksum == PartChecksum.MD5 ? checksum : PartChecksum.CRC32);
    } catch (IOException e) {
      if (checksum == PartChecksum.MD5
          || cancellation != null
          || S3Failure.hasCode(e, "NoSuchUpload")) {
        throw e;
      }
      if (checksum == PartChecksum.CRC32) {
        // Another server may have taken the store's place.
        partChecksum.compareAndSet(checksum, PartChecksum.UNDECIDED);
        throw e;
      }
      // Stores refuse a trailer in many ways, some with the status 500 of an outage.
      sendMultipart(PartChecksum.MD5);
      if (checksum == PartChecksum.UNDECIDED) {
        partChecksum.compareAndSet(checksum, PartChecksum.DOUBTFUL);
      } else if (partChecksum.compareAndSet(checksum, PartChecksum.MD5)) {
        log.info(
            "Uploads to {} use MD5, which costs more CPU time than CRC32 reason={}",
            config,
            e.getMessage());
      }
    }
  }

  private void sendWhole() throws IOException {
    acquireUpTo(content.length());
    byte[] md5 = md5(0, content.length());
    PutObjectRequest request =
        PutObjectRequest.builder()
            .bucket(config.bucket)
            .key(key)
            .storageClass(storageClass)
            .contentMD5(Base64.getEncoder().encodeToString(md5))
            .build();
    PutObjectResponse response =
        caller.call(S3Reply.STORED, s3 -> s3.putObject(request, body(0, content.length())));
    checkEtag(response.eTag(), response.serverSideEncryptionAsString(), md5);
    verify();
  }

  private void sendMultipart(PartChecksum checksum) throws IOException {
    boolean usesCrc = checksum != PartChecksum.MD5;
    completions = 0;
    String id =
        caller
            .call(
                S3Reply.UPLOAD_CREATED,
                s3 -> {
                  acquire(0);
                  creations++;
                  return s3.createMultipartUpload(request ->
                      request
                          .bucket(config.bucket)
                          .key(key)
                          .contentType(TYPE)
                          .checksumAlgorithm(usesCrc ? ChecksumAlgorithm.CRC32 : null)
                          .storageClass(storageClass));
                })
            .uploadId();
    if (id == null || id.isEmpty()) {
      throw S3Failure.permanent("the response has no UploadId");
    }
    UnfinishedUpload upload = new UnfinishedUpload(config.bucket, key, id);
    try {
      if (creations > 1) {
        abortDuplicates(upload);
      }
      if (usesCrc && checksum != PartChecksum.CRC32) {
        checkThatCrcIsVerified(id);
      }
      complete(id, sendParts(id, usesCrc));
    } catch (IOException | RuntimeException e) {
      try {
        upload.abort(caller, ABORT_TIMEOUT_MS);
      } catch (IOException left) {
        e.addSuppressed(left);
      }
      throw e;
    }
    verify();
  }

  /** An outage fails this upload, because nobody cleans up after one that succeeds. */
  private void abortDuplicates(UnfinishedUpload upload) throws IOException {
    try {
      upload.abortDuplicates(caller);
    } catch (S3Failure e) {
      refusedCleanUp = e;
    }
  }

  /** Sends a part of one byte with the CRC32 of none. The real first part takes its number. */
  private void checkThatCrcIsVerified(String id) throws IOException {
    UploadPartRequest request =
        part(id, 1)
            .checksumCRC32("AAAAAA==")
            .overrideConfiguration(
                options -> options.putHeader(UnsignedUploads.TRAILER, "x-amz-checksum-crc32"))
            .build();
    caller.call(
        S3Reply.STORED,
        s3 -> {
          try {
            s3.uploadPart(request, RequestBody.fromBytes(new byte[1]));
          } catch (S3Exception e) {
            if (S3Failure.hasCode(
                S3Failure.of(e, List.of()),
                "BadDigest",
                "InvalidDigest",
                "XAmzContentChecksumMismatch")) {
              return e;
            }
            throw e;
          }
          throw S3Failure.permanent("the store accepts a wrong CRC32");
        });
  }

  private UploadPartRequest.Builder part(String id, int number) {
    return UploadPartRequest.builder()
        .bucket(config.bucket)
        .key(key)
        .uploadId(id)
        .partNumber(number);
  }

  private List<CompletedPart> sendParts(String id, boolean usesCrc) throws IOException {
    long partBytes = Math.max(config.partBytes, (content.length() - 1) / MAX_PARTS + 1);
    List<CompletedPart> parts = new ArrayList<>();
    while (parts.size() * partBytes < content.length()) {
      long from = parts.size() * partBytes;
      long to = Math.min(content.length(), from + partBytes);
      acquireUpTo(to);
      byte[] md5 = usesCrc ? null : md5(from, to);
      UploadPartRequest.Builder part = part(id, parts.size() + 1);
      UploadPartRequest request =
          md5 == null
              ? part.checksumAlgorithm(ChecksumAlgorithm.CRC32).build()
              : part.contentMD5(Base64.getEncoder().encodeToString(md5)).build();
      UploadPartResponse response =
          caller.call(S3Reply.STORED, s3 -> s3.uploadPart(request, body(from, to)));
      if (response.eTag() == null) {
        throw S3Failure.permanent("the response for a part has no ETag");
      }
      if (md5 != null) {
        checkEtag(response.eTag(), response.serverSideEncryptionAsString(), md5);
      }
      parts.add(
          CompletedPart.builder()
              .partNumber(request.partNumber())
              .eTag(response.eTag())
              .checksumCRC32(usesCrc ? response.checksumCRC32() : null)
              .build());
    }
    return parts;
  }

  private void complete(String id, List<CompletedPart> parts) throws IOException {
    try {
      caller.call(
          S3Reply.UPLOAD_COMPLETED,
          s3 -> {
            acquire(0);
            completions++;
            return s3.completeMultipartUpload(request ->
                request
                    .bucket(config.bucket)
                    .key(key)
                    .uploadId(id)
                    .multipartUpload(upload -> upload.parts(parts)));
          });
    } catch (S3Failure e) {
      if (completions == 1 || !S3Failure.hasCode(e, "NoSuchUpload")) {
        throw e;
      }
      // The upload is gone if an earlier attempt completed it, but also if someone aborted it.
      vouched = false;
    }
  }

  /** Under SSE-KMS an ETag is no MD5, but a server that has it also checks Content-MD5. */
  private void checkEtag(@Nullable String etag, @Nullable String encryption, byte[] md5) {
    vouched &=
        etag != null
            && (etag.replace("\"", "").equalsIgnoreCase(HexFormat.of().formatHex(md5))
                || (encryption != null && encryption.startsWith("aws:kms")));
  }

  private void verify() throws IOException {
    try {
      readBack();
    } catch (IOException e) {
      throw new IOException("the upload cannot be read back: " + e.getMessage(), e);
    }
  }

  private void readBack() throws IOException {
    long length = content.length();
    if (length == 0) {
      RangeDownload.whole(caller, config.bucket, key, 0);
      return;
    }
    long from = vouched ? Math.max(0, length - TAIL_BYTES) : 0;
    InputStream expected = content.open(from, length, bytes -> acquire(0));
    RangeDownload.Sink compare =
        stored -> {
          if (!stored.equals(ByteBuffer.wrap(expected.readNBytes(stored.remaining())))) {
            throw S3Failure.permanent("the object has other bytes than were sent");
          }
          stored.position(stored.limit());
        };
    long size = new RangeDownload(from, length - from, compare).run(caller, config.bucket, key);
    if (size > length) {
      throw S3Failure.permanent("the object has " + size + " bytes instead of " + length);
    }
  }

  /** The quota is acquired before a request, because S3 would time out one that waited for it. */
  private void acquireUpTo(long position) throws IOException {
    while (acquiredBytes < position) {
      int bytes = (int) Math.min(UploadThrottle.BLOCK_BYTES, position - acquiredBytes);
      acquire(bytes);
      acquiredBytes += bytes;
    }
  }

  private byte[] md5(long from, long to) throws IOException {
    return Md5Utils.computeMD5Hash(content.open(from, to, bytes -> acquire(0)));
  }

  private RequestBody body(long from, long to) throws IOException {
    acquire(0);
    return RequestBody.fromContentProvider(
        () -> content.open(from, to, bytes -> acquire(0)), to - from, TYPE);
  }

  private void acquire(int bytes) throws IOException {
    try {
      throttle.acquire(bytes);
    } catch (IOException e) {
      cancellation = e;
      throw S3Failure.permanent("cancelled");
    }
  }
}
