package io.castellan.server.objectstore.s3;

import static java.util.Objects.requireNonNullElse;

import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import software.amazon.awssdk.services.s3.model.ListMultipartUploadsRequest;
import software.amazon.awssdk.services.s3.model.ListMultipartUploadsResponse;
import software.amazon.awssdk.services.s3.model.MultipartUpload;
import software.amazon.awssdk.utils.StringUtils;

/** A multipart upload that has been created, and is neither complete nor aborted. */
record UnfinishedUpload(String bucket, String key, String id) {
  static List<UnfinishedUpload> list(S3Caller caller, String bucket, String prefix)
      throws IOException {
    List<UnfinishedUpload> uploads = new ArrayList<>();
    ListMultipartUploadsRequest.Builder next =
        ListMultipartUploadsRequest.builder().bucket(bucket).prefix(prefix);
    Set<ListMultipartUploadsRequest> seen = new HashSet<>();
    while (seen.add(next.build())) {
      ListMultipartUploadsResponse page =
          caller.call(S3Reply.UPLOADS, s3 -> s3.listMultipartUploads(next.build()));
      for (MultipartUpload upload : page.uploads()) {
        // The caller aborts these, so a server that ignores the prefix must do no harm. An abort
        // without an id would delete the object.
        if (upload.key() != null
            && upload.key().startsWith(prefix)
            && !StringUtils.isEmpty(upload.uploadId())) {
          uploads.add(new UnfinishedUpload(bucket, upload.key(), upload.uploadId()));
        }
      }
      if (!requireNonNullElse(page.isTruncated(), false)) {
        return uploads;
      }
      next.keyMarker(page.nextKeyMarker()).uploadIdMarker(page.nextUploadIdMarker());
    }
    throw S3Failure.permanent("the server repeats a page of the listing");
  }

  void abort(S3Caller caller, long timeoutMs) throws IOException {
    try {
      caller.call(
          S3Reply.NO_CONTENT,
          timeoutMs,
          s3 -> s3.abortMultipartUpload(request -> request.bucket(bucket).key(key).uploadId(id)));
    } catch (S3Failure e) {
      if (!S3Failure.hasCode(e, "NoSuchUpload")) {
        throw e;
      }
    }
  }

  /** Aborts the key's other uploads, which a lost response or a failed abort has left. */
  void abortDuplicates(S3Caller caller) throws IOException {
    for (UnfinishedUpload other : list(caller, bucket, key)) {
      if (other.key.equals(key) && !other.equals(this)) {
        other.abort(caller, Long.MAX_VALUE);
      }
    }
  }
}
