package io.castellan.server.kafka.tier.s3;

import io.castellan.server.objectstore.UploadThrottle;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.model.CompletedPart;
import software.amazon.awssdk.services.s3.model.PutObjectRequest;
import software.amazon.awssdk.services.s3.model.PutObjectResponse;
import software.amazon.awssdk.services.s3.model.UploadPartRequest;
import software.amazon.awssdk.services.s3.model.UploadPartResponse;
import software.amazon.awssdk.utils.Md5Utils;

/**
 * Uploads one object, and proves that the store has it, because the local copy is deleted on that
 * word. The ETags vouch for the content, and a read of the object's end for its existence and size.
 * Where they do not, the whole object is read back.
 */
final class VerifiedUpload {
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
  private int creations;
  private int completions;

  /** What the throttle threw, which the SDK would wrap. */
  @Nullable IOException cancellation;

  VerifiedUpload(
      S3Caller caller, S3Config config, String key, UploadBody content, UploadThrottle throttle) {
    this.caller = caller;
    this.config = config;
    this.key = key;
    this.content = content;
    this.throttle = throttle;
    storageClass = config.storageClass.equals("STANDARD") ? null : config.storageClass;
  }

  void run() throws IOException {
    acquire(0);
    if (content.length() > config.partBytes) {
      sendMultipart();
    } else {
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
    }
    try {
      readBack();
    } catch (IOException e) {
      throw new IOException("the upload cannot be read back: " + e.getMessage(), e);
    }
  }

  private void sendMultipart() throws IOException {
    String id =
        caller
            .call(
                S3Reply.UPLOAD_CREATED,
                s3 -> {
                  acquire(0);
                  creations++;
                  return s3.createMultipartUpload(
                      request ->
                          request
                              .bucket(config.bucket)
                              .key(key)
                              .contentType(TYPE)
                              .storageClass(storageClass));
                })
            .uploadId();
    if (id == null || id.isEmpty()) {
      throw S3Failure.permanent("the response has no UploadId");
    }
    UnfinishedUpload upload = new UnfinishedUpload(config.bucket, key, id);
    try {
      if (creations > 1) {
        upload.abortDuplicates(caller);
      }
      complete(id, sendParts(id));
    } catch (IOException | RuntimeException e) {
      try {
        upload.abort(caller, ABORT_TIMEOUT_MS);
      } catch (IOException left) {
        e.addSuppressed(left);
      }
      throw e;
    }
  }

  private List<CompletedPart> sendParts(String id) throws IOException {
    long partBytes = Math.max(config.partBytes, (content.length() - 1) / MAX_PARTS + 1);
    List<CompletedPart> parts = new ArrayList<>();
    while (parts.size() * partBytes < content.length()) {
      long from = parts.size() * partBytes;
      long to = Math.min(content.length(), from + partBytes);
      byte[] md5 = md5(from, to);
      UploadPartRequest request =
          UploadPartRequest.builder()
              .bucket(config.bucket)
              .key(key)
              .uploadId(id)
              .partNumber(parts.size() + 1)
              .contentMD5(Base64.getEncoder().encodeToString(md5))
              .build();
      UploadPartResponse response =
          caller.call(S3Reply.STORED, s3 -> s3.uploadPart(request, body(from, to)));
      if (response.eTag() == null) {
        throw S3Failure.permanent("the response for a part has no ETag");
      }
      checkEtag(response.eTag(), response.serverSideEncryptionAsString(), md5);
      parts.add(
          CompletedPart.builder().partNumber(request.partNumber()).eTag(response.eTag()).build());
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
            return s3.completeMultipartUpload(
                request ->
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

  /** The quota is acquired with the checksum. S3 would time out a request that waited for it. */
  private byte[] md5(long from, long to) throws IOException {
    return Md5Utils.computeMD5Hash(content.open(from, to, this::acquire));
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
