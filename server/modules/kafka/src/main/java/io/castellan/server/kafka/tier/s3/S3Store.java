package io.castellan.server.kafka.tier.s3;

import io.castellan.server.kafka.tier.store.MissingObjectException;
import io.castellan.server.kafka.tier.store.ObjectStore;
import io.castellan.server.kafka.tier.store.UploadThrottle;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpUtil;
import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.channels.WritableByteChannel;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The objects of a bucket. The deadline applies to each request with its retries. */
public final class S3Store implements ObjectStore {
  private static final Logger log = LoggerFactory.getLogger(S3Store.class);
  private static final int MAX_DELETE_KEYS = 1_000;

  private final S3Config config;
  private final S3Client client;
  private final AtomicBoolean warned = new AtomicBoolean();

  public S3Store(S3Config config) {
    this(config, S3Client.Timing.DEFAULT);
  }

  S3Store(S3Config config, S3Client.Timing timing) {
    this.config = config;
    this.client = new S3Client(config, timing);
  }

  @Override
  public void put(
      String key, FileChannel source, long position, long length, UploadThrottle throttle)
      throws IOException {
    put(key, Payload.of(source, position, length, throttle));
  }

  @Override
  public void put(String key, byte[] content, UploadThrottle throttle) throws IOException {
    put(key, Payload.of(content, throttle));
  }

  private void put(String key, Payload content) throws IOException {
    boolean multipart = content.length() > config.partBytes;
    S3Request request = new S3Request(multipart ? "POST" : "PUT", key);
    request.header("content-type", "application/octet-stream");
    if (!config.storageClass.equals("STANDARD")) {
      request.header("x-amz-storage-class", config.storageClass);
    }
    try {
      if (multipart) {
        MultipartUpload.run(client, config, request, content);
      } else {
        client.call(request.content(content, config.md5));
      }
    } catch (UncheckedIOException cancelled) {
      throw Objects.requireNonNull(cancelled.getCause());
    } catch (IOException e) {
      throw failure("write", key, e);
    }
  }

  @Override
  public byte[] get(String key, int maxBytes) throws IOException {
    ByteArrayOutputStream content = new ByteArrayOutputStream();
    WritableByteChannel channel = Channels.newChannel(content);
    HttpTransport.Receiver receiver =
        new HttpTransport.Receiver() {
          @Override
          public void start(HttpResponse head) throws IOException {
            if (!HttpUtil.isContentLengthSet(head) && !HttpUtil.isTransferEncodingChunked(head)) {
              throw new IOException("the response has no length, so it may be incomplete");
            }
            content.reset();
          }

          @Override
          public void accept(ByteBuffer bytes) throws IOException {
            if (bytes.remaining() > maxBytes - content.size()) {
              throw S3Exception.permanent("the object is larger than " + maxBytes + " bytes");
            }
            channel.write(bytes);
          }
        };
    try {
      return client.call(new S3Request("GET", key), receiver, response -> content.toByteArray());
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
        new RangeDownload(key, position, length, sink).run(client);
      }
    } catch (IOException e) {
      if (S3Exception.hasCode(e, "InvalidRange")) {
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
    StringBuilder objects = new StringBuilder("<Quiet>true</Quiet>");
    keys.forEach(key -> objects.append("<Object>" + Xml.element("Key", key) + "</Object>"));
    try {
      client.call(
          new S3Request("POST", "").query("delete", "").xml("Delete", objects),
          null,
          response -> {
            for (Xml error : S3Client.document(response, "DeleteResult").children("Error")) {
              if (!error.text("Code").equals("NoSuchKey")) {
                throw S3Exception.of(response.status(), error, null);
              }
            }
            return response;
          });
    } catch (IOException e) {
      String others = keys.size() == 1 ? "" : " and " + (keys.size() - 1) + " more";
      throw failure("delete", keys.get(0) + others, e);
    }
  }

  @Override
  public List<String> list(String prefix) throws IOException {
    List<String> keys = new ArrayList<>();
    try {
      client.list(
          Map.of("list-type", "2", "prefix", prefix),
          "ListBucketResult",
          Map.of("NextContinuationToken", "continuation-token"),
          page -> page.children("Contents").forEach(object -> keys.add(object.text("Key"))));
    } catch (IOException e) {
      throw failure("list", prefix + "*", e);
    }
    return keys.stream().filter(key -> key.startsWith(prefix)).sorted().toList();
  }

  @Override
  public List<String> listUploads(String prefix) throws IOException {
    try {
      return MultipartUpload.list(client, prefix).stream()
          .map(MultipartUpload::key)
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
      List<MultipartUpload> uploads = MultipartUpload.list(client, prefix);
      for (MultipartUpload upload : uploads) {
        upload.abort(client, Long.MAX_VALUE);
      }
      return uploads.size();
    } catch (IOException e) {
      ignoreIfDenied("abort the uploads of", prefix, e);
      return 0;
    }
  }

  /** Aiven's plug-in never lists uploads, and a policy written for it must not stop retention. */
  private void ignoreIfDenied(String verb, String prefix, IOException cause) throws IOException {
    if (!S3Exception.hasCode(cause, "AccessDenied")) {
      throw failure(verb, prefix + "*", cause);
    }
    if (warned.compareAndSet(false, true)) {
      log.warn(
          "Cannot clean up unfinished uploads in {}: {}. Allow s3:ListBucketMultipartUploads and"
              + " s3:AbortMultipartUpload, or give the bucket a lifecycle rule that aborts them",
          this,
          cause.getMessage());
    }
  }

  private IOException readFailure(String key, IOException cause) {
    return S3Exception.hasCode(cause, "NoSuchKey")
        ? new MissingObjectException(this, key)
        : failure("read", key, cause);
  }

  private IOException failure(String verb, String key, IOException cause) {
    return new IOException(message(verb, key, S3Client.describe(cause)), cause);
  }

  private String message(String verb, String key, String cause) {
    return "Cannot " + verb + " " + key + " in " + this + ": " + cause;
  }

  @Override
  public void close() {
    client.close();
  }

  @Override
  public String toString() {
    return config.toString();
  }
}
