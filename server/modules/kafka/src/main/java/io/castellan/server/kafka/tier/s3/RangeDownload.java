package io.castellan.server.kafka.tier.s3;

import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpUtil;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Reads a range that is not empty. A retry asks only for the bytes that have not arrived. */
final class RangeDownload implements HttpTransport.Receiver {
  private static final Pattern CONTENT_RANGE =
      Pattern.compile("bytes (\\d{1,18})-(\\d{1,18})/(\\d{1,18}|\\*)");

  interface Sink {
    /** Consumes some or all of the bytes. */
    void write(ByteBuffer bytes) throws IOException;
  }

  private final S3Request request;
  private final long end;
  private final Sink sink;
  private long position;

  /** The version of the object that the bytes so far came from. */
  private @Nullable String etag;

  RangeDownload(String key, long position, long length, Sink sink) {
    this.request = new S3Request("GET", key);
    this.position = position;
    this.end = position + length;
    this.sink = sink;
  }

  void run(S3Client client) throws IOException {
    updateRange();
    client.call(
        request,
        this,
        response -> {
          if (position < end) {
            throw new IOException("the response ended " + (end - position) + " bytes early");
          }
          return response;
        });
  }

  private void updateRange() {
    request.header("range", "bytes=" + position + "-" + (end - 1));
  }

  @Override
  public void start(HttpResponse head) throws IOException {
    if (position == end) {
      throw S3Exception.permanent("the response did not end after its last byte");
    }
    String version = head.headers().get("etag");
    if (etag != null && !etag.equals(version)) {
      throw S3Exception.permanent("the object was replaced during the read");
    }
    if (head.status().code() != 206) {
      // HTTP lets a server send the whole object instead.
      long size = HttpUtil.getContentLength(head, -1L);
      if (size >= 0 && size < end) {
        throw S3Exception.invalidRange();
      }
      if (position > 0 || size != end) {
        throw S3Exception.permanent("the server ignored the Range header");
      }
    } else {
      Matcher range = CONTENT_RANGE.matcher(head.headers().get("content-range", ""));
      boolean starts = range.matches() && Long.parseLong(range.group(1)) == position;
      if (starts && !range.group(3).equals("*") && Long.parseLong(range.group(3)) < end) {
        throw S3Exception.invalidRange();
      }
      if (!starts || Long.parseLong(range.group(2)) != end - 1) {
        throw new IOException("the response's Content-Range is not the range that was requested");
      }
      if (HttpUtil.getContentLength(head, end - position) != end - position) {
        throw new IOException("the response's length contradicts its Content-Range");
      }
    }
    etag = version;
  }

  @Override
  public void accept(ByteBuffer bytes) throws IOException {
    int count = bytes.remaining();
    if (count > end - position) {
      throw S3Exception.permanent("the response is longer than its Content-Range");
    }
    try {
      while (bytes.hasRemaining()) {
        sink.write(bytes);
      }
    } catch (IOException e) {
      throw S3Exception.permanent("cannot write the local copy (" + e + ")");
    }
    position += count;
    if (position < end) {
      updateRange();
    }
  }
}
