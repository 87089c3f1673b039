package io.castellan.server.objectstore.s3;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.StringReader;
import java.util.Locale;
import javax.xml.stream.XMLInputFactory;
import javax.xml.stream.XMLStreamException;
import javax.xml.stream.XMLStreamReader;
import software.amazon.awssdk.http.SdkHttpResponse;

/**
 * What a successful response holds. The SDK takes any 2xx status for a success, and would read a
 * load balancer's maintenance page as an empty listing or a finished deletion.
 */
enum S3Reply {
  OBJECT(""),
  STORED(""),
  NO_CONTENT(""),
  UPLOAD_CREATED("InitiateMultipartUploadResult"),
  UPLOAD_COMPLETED("CompleteMultipartUploadResult"),
  DELETIONS("DeleteResult"),
  OBJECTS("ListBucketResult"),
  VERSIONING("VersioningConfiguration"),
  UPLOADS("ListMultipartUploadsResult");

  /**
   * The SDK builds a document's tree in memory, by recursion. A page has 1,000 keys of up to 1 KiB.
   */
  private static final int MAX_BYTES = 4 << 20;

  private static final int MAX_DEPTH = 16;

  private final String root;

  S3Reply(String root) {
    this.root = root;
  }

  /** Returns the body for the SDK to read, or fails if the response is not from an S3 server. */
  InputStream check(SdkHttpResponse head, InputStream body) throws IOException {
    String type = head.firstMatchingHeader("Content-Type").orElse("").toLowerCase(Locale.ROOT);
    boolean hasEtag = head.firstMatchingHeader("ETag").isPresent();
    if (this == OBJECT && head.isSuccessful()) {
      // A tool that copies a bucket may give the objects other types.
      if (type.contains("html") || !(hasEtag || type.isEmpty() || type.contains("octet-stream"))) {
        throw foreign(head);
      }
      return body;
    }
    byte[] bytes = body.readNBytes(MAX_BYTES + 1);
    if (bytes.length > MAX_BYTES) {
      throw S3Failure.permanent("the response is larger than " + MAX_BYTES + " bytes");
    }
    // During a slow operation S3 sends its status, then spaces, and then the result or an error.
    String text = new String(bytes, UTF_8).strip();
    String found = text.isEmpty() ? "" : rootOf(text);
    boolean expected =
        switch (this) {
          case STORED -> text.isEmpty() || (hasEtag && !type.contains("html"));
          case NO_CONTENT ->
              head.statusCode() == 204
                  || (text.isEmpty() && head.firstMatchingHeader("x-amz-request-id").isPresent());
          default -> found.equals(root) || found.equals("Error");
        };
    if (head.isSuccessful() && !expected) {
      throw foreign(head);
    }
    return new ByteArrayInputStream(found.isEmpty() ? new byte[0] : text.getBytes(UTF_8));
  }

  private static IOException foreign(SdkHttpResponse head) {
    return new IOException(
        "the response (HTTP "
            + head.statusCode()
            + ") is not that of an S3 server. "
            + S3Failure.CHECK_ENDPOINT);
  }

  /** Returns the name of a document's root, or "" if it is malformed or too deep. */
  private static String rootOf(String text) {
    XMLInputFactory factory = XMLInputFactory.newDefaultFactory();
    factory.setProperty(XMLInputFactory.SUPPORT_DTD, false);
    factory.setProperty("http://www.oracle.com/xml/jaxp/properties/maxElementDepth", MAX_DEPTH);
    try {
      XMLStreamReader reader = factory.createXMLStreamReader(new StringReader(text));
      reader.nextTag();
      String name = reader.getLocalName();
      while (reader.hasNext()) {
        reader.next();
      }
      return name;
    } catch (XMLStreamException e) {
      return "";
    }
  }
}
