package io.castellan.server.objectstore.s3;

import static java.util.Objects.requireNonNullElse;

import io.castellan.server.objectstore.ArchivedObjectException;
import io.castellan.server.objectstore.MissingObjectException;
import io.castellan.server.objectstore.ObjectStore;
import io.castellan.server.objectstore.UploadThrottle;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.WritableByteChannel;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import software.amazon.awssdk.services.s3.model.DeleteObjectsRequest;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Request;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Response;
import software.amazon.awssdk.services.s3.model.ObjectIdentifier;

/** The objects of a bucket. The deadline applies to each request with its retries. */
public final class S3Store implements ObjectStore {
  /** Logging files name these loggers under tiered storage, and so do Apache Kafka's aliases. */
  static final String LOGGERS = "io.castellan.server.kafka.tier.s3.";

  private static final Logger log = LoggerFactory.getLogger(LOGGERS + "S3Store");
  private static final int MAX_DELETE_KEYS = 1_000;

  /** AWS's, and Alibaba's cold ones. Google's ARCHIVE and AWS's GLACIER_IR can be read at once. */
  private static final Set<String> ARCHIVE_CLASSES =
      Set.of("GLACIER", "DEEP_ARCHIVE", "COLDARCHIVE", "DEEPCOLDARCHIVE");

  private final S3Config config;
  private final S3Caller caller;
  private final AtomicBoolean warned = new AtomicBoolean();
  private final AtomicReference<PartChecksum> partChecksum;

  /**
   * Whether the server refuses DeleteObjects but takes DeleteObject, as Google Cloud Storage does.
   */
  private volatile boolean deletesSingly;

  public S3Store(S3Config config) {
    this(config, S3Caller.Timing.DEFAULT);
  }

  S3Store(S3Config config, S3Caller.Timing timing) {
    this.config = config;
    this.caller = new S3Caller(config, timing);
    this.partChecksum =
        new AtomicReference<>(config.alwaysMd5 ? PartChecksum.MD5 : PartChecksum.UNDECIDED);
  }

  @Override
  public void put(
      String key, FileChannel source, long position, long length, UploadThrottle throttle)
      throws IOException {
    put(key, UploadBody.of(source, position, length), throttle);
  }

  @Override
  public void put(String key, byte[] content, UploadThrottle throttle) throws IOException {
    put(key, UploadBody.of(content), throttle);
  }

  private void put(String key, UploadBody content, UploadThrottle throttle) throws IOException {
    VerifiedUpload upload = new VerifiedUpload(caller, config, key, content, throttle);
    try {
      upload.run(partChecksum);
    } catch (IOException e) {
      throw upload.cancellation != null ? upload.cancellation : failure("write", key, e);
    }
    if (upload.refusedCleanUp != null) {
      warnOfUnfinishedUploads(upload.refusedCleanUp);
    }
  }

  @Override
  public byte[] get(String key, int maxBytes) throws IOException {
    try {
      return RangeDownload.whole(caller, config.bucket, key, maxBytes);
    } catch (IOException e) {
      throw readFailure(key, e);
    }
  }

  @Override
  public void read(String key, long position, ByteBuffer into) throws IOException {
    download(key, position, into.remaining(), into::put);
  }

  @Override
  public void read(String key, long position, long length, WritableByteChannel into)
      throws IOException {
    download(key, position, length, into::write);
  }

  private void download(String key, long position, long length, RangeDownload.Sink sink)
      throws IOException {
    try {
      if (length > 0) {
        new RangeDownload(position, length, sink).run(caller, config.bucket, key);
      }
    } catch (IOException e) {
      if (S3Failure.hasCode(e, "InvalidRange")) {
        throw new EOFException(
            message("read", key, "the object ends before position " + (position + length)));
      }
      throw readFailure(key, e);
    }
  }

  @Override
  public void delete(Collection<String> keys) throws IOException {
    List<String> all = List.copyOf(keys);
    for (int from = 0; from < all.size(); from += MAX_DELETE_KEYS) {
      deleteBatch(all.subList(from, Math.min(all.size(), from + MAX_DELETE_KEYS)));
    }
  }

  private void deleteBatch(List<String> keys) throws IOException {
    boolean refused = false;
    if (!deletesSingly) {
      List<ObjectIdentifier> objects =
          keys.stream().map(key -> ObjectIdentifier.builder().key(key).build()).toList();
      DeleteObjectsRequest request =
          DeleteObjectsRequest.builder()
              .bucket(config.bucket)
              .delete(delete -> delete.quiet(true).objects(objects))
              .build();
      try {
        if (caller.call(S3Reply.DELETIONS, s3 -> s3.deleteObjects(request)).errors().stream()
            .allMatch(error -> "NoSuchKey".equals(error.code()))) {
          return;
        }
      } catch (IOException e) {
        // Servers refuse it in many ways. If the store is at fault, the first key will say so.
        refused = e instanceof S3Failure;
      }
    }
    for (String key : keys) {
      try {
        caller.call(
            S3Reply.NO_CONTENT,
            s3 -> s3.deleteObject(request -> request.bucket(config.bucket).key(key)));
      } catch (IOException e) {
        if (!S3Failure.hasCode(e, "NoSuchKey")) {
          throw failure("delete", key, e);
        }
      }
    }
    if (refused) {
      deletesSingly = true;
    }
  }

  @Override
  public List<String> list(String prefix) throws IOException {
    return List.copyOf(listArchived(prefix).keySet());
  }

  @Override
  public SortedMap<String, Boolean> listArchived(String prefix) throws IOException {
    SortedMap<String, Boolean> keys = new TreeMap<>();
    ListObjectsV2Request.Builder next =
        ListObjectsV2Request.builder().bucket(config.bucket).prefix(prefix);
    Set<ListObjectsV2Request> seen = new HashSet<>();
    try {
      while (seen.add(next.build())) {
        ListObjectsV2Response page =
            caller.call(S3Reply.OBJECTS, s3 -> s3.listObjectsV2(next.build()));
        for (var object : page.contents()) {
          if (object.key() != null && object.key().startsWith(prefix)) {
            String storageClass = String.valueOf(object.storageClassAsString());
            keys.put(object.key(), ARCHIVE_CLASSES.contains(storageClass.toUpperCase(Locale.ROOT)));
          }
        }
        if (!requireNonNullElse(page.isTruncated(), false)) {
          return keys;
        }
        next.continuationToken(page.nextContinuationToken());
      }
    } catch (IOException e) {
      throw failure("list", prefix + "*", e);
    }
    throw new IOException(
        message("list", prefix + "*", "the server repeats a page of the listing"));
  }

  @Override
  public boolean keepsVersions(String key) {
    try {
      return caller
              .call(
                  S3Reply.VERSIONING,
                  s3 -> s3.getBucketVersioning(request -> request.bucket(config.bucket)))
              .statusAsString()
          != null; // A bucket whose versioning is suspended keeps the versions that it has.
    } catch (IOException deniedOrUnknown) {
      return hasVersion(key);
    }
  }

  private boolean hasVersion(String key) {
    try {
      String version =
          caller
              .call(
                  S3Reply.STORED,
                  s3 -> s3.headObject(request -> request.bucket(config.bucket).key(key)))
              .versionId();
      return version != null && !version.equals("null");
    } catch (IOException e) {
      return false;
    }
  }

  @Override
  public List<String> listUploads(String prefix) throws IOException {
    try {
      return UnfinishedUpload.list(caller, config.bucket, prefix).stream()
          .map(UnfinishedUpload::key)
          .distinct()
          .sorted()
          .toList();
    } catch (IOException e) {
      ignoreIfDenied("list the uploads of", prefix, e);
      return List.of();
    }
  }

  @Override
  public int abortUploads(String prefix) throws IOException {
    try {
      List<UnfinishedUpload> uploads = UnfinishedUpload.list(caller, config.bucket, prefix);
      for (UnfinishedUpload upload : uploads) {
        upload.abort(caller, Long.MAX_VALUE);
      }
      return uploads.size();
    } catch (IOException e) {
      ignoreIfDenied("abort the uploads of", prefix, e);
      return 0;
    }
  }

  /** Aiven's plug-in never lists uploads, and a policy written for it must not stop retention. */
  private void ignoreIfDenied(String verb, String prefix, IOException cause) throws IOException {
    if (!S3Failure.hasCode(cause, "AccessDenied", "MethodNotAllowed", "NotImplemented")) {
      throw failure(verb, prefix + "*", cause);
    }
    warnOfUnfinishedUploads(cause);
  }

  private void warnOfUnfinishedUploads(IOException cause) {
    if (warned.compareAndSet(false, true)) {
      log.warn(
          "Cannot clean up unfinished uploads in {}: {}. Allow s3:ListBucketMultipartUploads and"
              + " s3:AbortMultipartUpload, or give the bucket a lifecycle rule that aborts them",
          this,
          cause.getMessage());
    }
  }

  private IOException readFailure(String key, IOException cause) {
    if (S3Failure.hasCode(cause, "InvalidObjectState")) {
      return new ArchivedObjectException(message("read", key, String.valueOf(cause.getMessage())));
    }
    return S3Failure.hasCode(cause, "NoSuchKey")
        ? new MissingObjectException(this, key)
        : failure("read", key, cause);
  }

  private IOException failure(String verb, String key, IOException cause) {
    return new IOException(message(verb, key, String.valueOf(cause.getMessage())), cause);
  }

  private String message(String verb, String key, String cause) {
    return "Cannot " + verb + " " + key + " in " + this + ": " + cause;
  }

  @Override
  public void close() {
    caller.close();
  }

  @Override
  public String toString() {
    return config.toString();
  }
}
