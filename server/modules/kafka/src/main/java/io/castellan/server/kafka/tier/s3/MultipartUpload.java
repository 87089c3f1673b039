package io.castellan.server.kafka.tier.s3;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;

/** An upload that has been created, and is neither complete nor aborted. */
record MultipartUpload(String key, String id) {
  private static final int MAX_PARTS = 10_000;

  /** The store may be down, and the clean-up of the segment aborts the upload in any case. */
  private static final long ABORT_TIMEOUT_MS = 10_000;

  /** Tells the object of this upload from another one with the same key. */
  private static final String MARK = "x-amz-meta-upload";

  /** Uploads an object a part at a time, and tries to leave no unfinished upload. */
  static void run(S3Client client, S3Config config, S3Request create, Payload content)
      throws IOException {
    String mark = UUID.randomUUID().toString();
    create.query("uploads", "").header(MARK, mark);
    if (!config.md5) {
      create.header("x-amz-checksum-algorithm", "CRC32");
    }
    content.checkCancelled();
    String id = client.call(create, "InitiateMultipartUploadResult").text("UploadId");
    if (id.isEmpty()) {
      throw S3Exception.permanent("the response has no UploadId");
    }
    MultipartUpload upload = new MultipartUpload(create.key, id);
    try {
      if (create.attempts > 1) {
        upload.abortDuplicates(client);
      }
      upload.complete(client, upload.sendParts(client, config, content), mark);
    } catch (IOException | RuntimeException e) {
      try {
        upload.abort(client, ABORT_TIMEOUT_MS);
      } catch (IOException left) {
        e.addSuppressed(left);
      }
      throw e;
    }
  }

  /** An attempt whose response was lost has created an upload too. */
  private void abortDuplicates(S3Client client) throws IOException {
    try {
      for (MultipartUpload other : list(client, key)) {
        if (other.key.equals(key) && !other.equals(this)) {
          other.abort(client, Long.MAX_VALUE);
        }
      }
    } catch (S3Exception e) {
      // Failing this upload would not remove the other, which has no parts to pay for.
      if (!S3Exception.hasCode(e, "AccessDenied")) {
        throw e;
      }
    }
  }

  /** Returns the elements that describe the parts. */
  private String sendParts(S3Client client, S3Config config, Payload content) throws IOException {
    long partBytes = Math.max(config.partBytes, (content.length() - 1) / MAX_PARTS + 1);
    StringBuilder parts = new StringBuilder();
    for (long offset = 0; offset < content.length(); offset += partBytes) {
      String number = Long.toString(offset / partBytes + 1);
      S3Request part =
          request("PUT")
              .query("partNumber", number)
              .content(content.slice(offset, partBytes), config.md5);
      String etag = client.call(part).headers().get("etag");
      if (etag == null) {
        throw S3Exception.permanent("the response for a part has no ETag");
      }
      String crc = part.headers.get("x-amz-checksum-crc32");
      parts.append("<Part>").append(crc == null ? "" : Xml.element("ChecksumCRC32", crc));
      parts
          .append(Xml.element("ETag", etag))
          .append(Xml.element("PartNumber", number))
          .append("</Part>");
    }
    content.checkCancelled();
    return parts.toString();
  }

  private void complete(S3Client client, String parts, String mark) throws IOException {
    S3Request complete = request("POST").xml("CompleteMultipartUpload", parts);
    try {
      client.call(complete, "CompleteMultipartUploadResult");
    } catch (S3Exception e) {
      // The upload is gone if an earlier attempt completed it, but also if someone aborted it.
      if (complete.attempts == 1
          || !S3Exception.hasCode(e, "NoSuchUpload")
          || !isStored(client, mark)) {
        throw e;
      }
    }
  }

  private boolean isStored(S3Client client, String mark) throws IOException {
    try {
      S3Request firstByte = new S3Request("GET", key).header("range", "bytes=0-0");
      return mark.equals(client.call(firstByte).headers().get(MARK));
    } catch (S3Exception e) {
      if (S3Exception.hasCode(e, "NoSuchKey")) {
        return false;
      }
      throw e;
    }
  }

  void abort(S3Client client, long timeoutMs) throws IOException {
    S3Request abort = request("DELETE");
    abort.timeoutMs = timeoutMs;
    try {
      client.call(abort);
    } catch (S3Exception e) {
      if (!S3Exception.hasCode(e, "NoSuchUpload")) {
        throw e;
      }
    }
  }

  private S3Request request(String method) {
    return new S3Request(method, key).query("uploadId", id);
  }

  static List<MultipartUpload> list(S3Client client, String prefix) throws IOException {
    List<MultipartUpload> uploads = new ArrayList<>();
    client.list(
        Map.of("uploads", "", "prefix", prefix),
        "ListMultipartUploadsResult",
        Map.of("NextKeyMarker", "key-marker", "NextUploadIdMarker", "upload-id-marker"),
        page -> {
          for (Xml upload : page.children("Upload")) {
            // The caller aborts these, so a server that ignores the prefix must do no harm.
            if (upload.text("Key").startsWith(prefix)) {
              uploads.add(new MultipartUpload(upload.text("Key"), upload.text("UploadId")));
            }
          }
        });
    return uploads;
  }
}
