package io.castellan.server.kafka.tier.s3;

import java.io.IOException;
import java.util.HashMap;
import java.util.Map;

/** A request to S3 before it is signed. Its key is empty if it is for the bucket. */
final class S3Request {
  final String method;
  final String key;
  final Map<String, String> query = new HashMap<>();
  final Map<String, String> headers = new HashMap<>();
  Payload body = Payload.EMPTY;
  String bodyHash = Signer.sha256("");

  /** Shortens the configured limit for the call and its retries. */
  long timeoutMs = Long.MAX_VALUE;

  /** How often it has been tried. */
  int attempts;

  S3Request(String method, String key) {
    this.method = method;
    this.key = key;
  }

  S3Request query(String name, String value) {
    query.put(name, value);
    return this;
  }

  /** Sets a header, whose name is in lower case. */
  S3Request header(String name, String value) {
    headers.put(name, value);
    return this;
  }

  S3Request xml(String root, CharSequence content) throws IOException {
    String document =
        "<"
            + root
            + " xmlns=\"http://s3.amazonaws.com/doc/2006-03-01/\">"
            + content
            + "</"
            + root
            + ">";
    body = Payload.of(document);
    bodyHash = Signer.sha256(document);
    // DeleteObjects needs a checksum, and older servers know only this one.
    return header("content-type", "application/xml").header("content-md5", body.md5());
  }

  /** Sets an object's bytes as the body, which acquires them from their throttle. */
  S3Request content(Payload payload, boolean md5) throws IOException {
    body = payload;
    bodyHash = Signer.UNSIGNED_PAYLOAD;
    return md5
        ? header("content-md5", payload.md5())
        : header("x-amz-checksum-crc32", payload.crc32());
  }
}
