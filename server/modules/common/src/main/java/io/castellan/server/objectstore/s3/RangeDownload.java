package io.castellan.server.objectstore.s3;

import static java.util.Objects.requireNonNullElse;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.core.ResponseInputStream;
import software.amazon.awssdk.services.s3.model.GetObjectResponse;

/**
 * Reads a range that is not empty. A retry asks only for the bytes that have not arrived.
 *
 * <p>A response is not closed, which would read the rest of it. Its end frees the connection, and a
 * failed attempt closes that.
 */
final class RangeDownload {
  private static final int BUFFER_BYTES = 128 * 1024;
  private static final Pattern CONTENT_RANGE =
      Pattern.compile("bytes (\\d{1,18})-(\\d{1,18})/(\\d{1,18}|\\*)");

  interface Sink {
    /** Consumes some or all of the bytes. */
    void write(ByteBuffer bytes) throws IOException;
  }

  private final long end;
  private final Sink sink;
  private long position;

  /** The version of the object that the bytes so far came from. */
  private @Nullable String etag;

  RangeDownload(long position, long length, Sink sink) {
    this.position = position;
    this.end = position + length;
    this.sink = sink;
  }

  /** Reads a small object. A retry starts again. */
  static byte[] whole(S3Caller caller, String bucket, String key, int maxBytes) throws IOException {
    return caller.call(
        S3Reply.OBJECT,
        s3 -> {
          ResponseInputStream<GetObjectResponse> body =
              s3.getObject(request -> request.bucket(bucket).key(key));
          GetObjectResponse head = body.response();
          if (head.contentLength() == null
              && head.sdkHttpResponse().firstMatchingHeader("Transfer-Encoding").isEmpty()) {
            throw new IOException("the response has no length, so it may be incomplete");
          }
          byte[] content = body.readNBytes(maxBytes);
          if (body.read() >= 0) {
            throw S3Failure.permanent("the object is larger than " + maxBytes + " bytes");
          }
          return content;
        });
  }

  /** Returns the object's size, or -1 if the server does not give it. */
  long run(S3Caller caller, String bucket, String key) throws IOException {
    return caller.call(
        S3Reply.OBJECT,
        s3 -> {
          if (position == end) {
            throw S3Failure.permanent("the response did not end after its last byte");
          }
          ResponseInputStream<GetObjectResponse> body =
              s3.getObject(request ->
                  request.bucket(bucket).key(key).range("bytes=" + position + "-" + (end - 1)));
          long size = check(body.response());
          etag = body.response().eTag();
          copy(body);
          return size;
        });
  }

  private long check(GetObjectResponse head) throws IOException {
    if (etag != null && !etag.equals(head.eTag())) {
      throw S3Failure.permanent("the object was replaced during the read");
    }
    long length = requireNonNullElse(head.contentLength(), -1L);
    if (head.sdkHttpResponse().statusCode() != 206) {
      // HTTP lets a server send the whole object instead.
      if (length >= 0 && length < end && head.eTag() != null) {
        throw S3Failure.invalidRange();
      }
      if (position > 0 || length != end) {
        throw S3Failure.permanent("the server ignored the Range header");
      }
      return length;
    }
    Matcher range = CONTENT_RANGE.matcher(requireNonNullElse(head.contentRange(), ""));
    boolean starts = range.matches() && Long.parseLong(range.group(1)) == position;
    long size = starts && !range.group(3).equals("*") ? Long.parseLong(range.group(3)) : -1;
    if (size >= 0 && size < end) {
      throw S3Failure.invalidRange();
    }
    if (!starts || Long.parseLong(range.group(2)) != end - 1) {
      throw new IOException("the response's Content-Range is not the range that was requested");
    }
    if (length >= 0 && length != end - position) {
      throw new IOException("the response's length contradicts its Content-Range");
    }
    return size;
  }

  private void copy(InputStream body) throws IOException {
    byte[] buffer = new byte[(int) Math.min(BUFFER_BYTES, end - position)];
    for (int count = body.read(buffer); count >= 0; count = body.read(buffer)) {
      if (count > end - position) {
        throw S3Failure.permanent("the response is longer than its Content-Range");
      }
      try {
        for (ByteBuffer bytes = ByteBuffer.wrap(buffer, 0, count); bytes.hasRemaining(); ) {
          sink.write(bytes);
        }
      } catch (IOException e) {
        throw e instanceof S3Failure
            ? e
            : S3Failure.permanent("cannot write the local copy (" + e + ")");
      }
      position += count;
    }
    if (position < end) {
      throw new IOException("the response ended " + (end - position) + " bytes early");
    }
  }
}
