package io.castellan.server.kafka.tier.s3;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.castellan.server.config.HttpUrl;
import java.net.URLEncoder;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.HexFormat;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

/** AWS's Signature Version 4, and the encoding of URLs that it relies on. */
record Signer(String region, String service) {
  static final String UNSIGNED_PAYLOAD = "UNSIGNED-PAYLOAD";

  private static final String ALGORITHM = "AWS4-HMAC-SHA256";
  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("yyyyMMdd'T'HHmmss'Z'", Locale.ROOT).withZone(ZoneOffset.UTC);

  /**
   * Returns the headers with those that authenticate the request.
   *
   * @param url with a path from {@link #encodePath} and a query from {@link #encodeQuery}
   * @param headers with names in lower case
   */
  Map<String, String> sign(
      String method,
      HttpUrl url,
      Map<String, String> headers,
      String payloadHash,
      Credentials credentials,
      long nowMs) {
    if (credentials.equals(Credentials.ANONYMOUS)) {
      return headers;
    }
    String time = TIME.format(Instant.ofEpochMilli(nowMs));
    Map<String, String> signed = new TreeMap<>(headers);
    signed.put("host", url.authority());
    signed.put("x-amz-date", time);
    signed.put("x-amz-content-sha256", payloadHash);
    if (!credentials.sessionToken().isEmpty()) {
      signed.put("x-amz-security-token", credentials.sessionToken());
    }
    String names = String.join(";", signed.keySet());
    String[] target = url.target().split("\\?", 2);
    StringBuilder request = new StringBuilder(method + "\n" + target[0] + "\n");
    request.append(target.length > 1 ? target[1] : "").append('\n');
    signed.forEach((name, value) -> request.append(name).append(':').append(value).append('\n'));
    request.append('\n').append(names).append('\n').append(payloadHash);

    String scope = time.substring(0, 8) + "/" + region + "/" + service + "/aws4_request";
    byte[] key = ("AWS4" + credentials.secretKey()).getBytes(UTF_8);
    for (String part : scope.split("/", -1)) {
      key = hmac(key, part);
    }
    byte[] signature =
        hmac(key, String.join("\n", ALGORITHM, time, scope, sha256(request.toString())));
    signed.put(
        "authorization",
        (ALGORITHM + " Credential=" + credentials.accessKey() + "/" + scope)
            + (", SignedHeaders=" + names + ", Signature=" + HexFormat.of().formatHex(signature)));
    return signed;
  }

  static String encodePath(String path) {
    return encode(path).replace("%2F", "/");
  }

  static String encodeQuery(Map<String, String> parameters) {
    return new TreeMap<>(parameters)
        .entrySet().stream()
            .map(entry -> encode(entry.getKey()) + "=" + encode(entry.getValue()))
            .collect(Collectors.joining("&"));
  }

  private static String encode(String text) {
    return URLEncoder.encode(text, UTF_8)
        .replace("+", "%20")
        .replace("*", "%2A")
        .replace("%7E", "~");
  }

  static String sha256(String text) {
    return HexFormat.of().formatHex(digest("SHA-256").digest(text.getBytes(UTF_8)));
  }

  static MessageDigest digest(String algorithm) {
    try {
      return MessageDigest.getInstance(algorithm);
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException(e);
    }
  }

  private static byte[] hmac(byte[] key, String text) {
    try {
      Mac mac = Mac.getInstance("HmacSHA256");
      mac.init(new SecretKeySpec(key, "HmacSHA256"));
      return mac.doFinal(text.getBytes(UTF_8));
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException(e);
    }
  }
}
