package io.castellan.server.kafka.zk.data;

import io.castellan.server.auth.Principal;
import io.castellan.server.json.JsonFactories;
import io.castellan.server.kafka.security.DelegationToken;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The znodes {@code /delegation_token/tokens/<id>}, which store delegation tokens without their
 * HMAC (KIP-48).
 */
public final class DelegationTokenZnode {
  public static final String PARENT = "/delegation_token/tokens";

  /** The parent znode of the delegation token change notifications. */
  public static final String CHANGES = "/delegation_token/token_changes";

  /**
   * The path prefix of the sequential znodes that announce a delegation token change. Their data is
   * the token ID.
   */
  public static final String CHANGE_PREFIX = CHANGES + "/token_change_";

  private static final int VERSION = 3;

  private DelegationTokenZnode() {}

  /**
   * Returns the paths of the znodes under which delegation tokens and their change notifications
   * are stored, parents before children.
   */
  public static List<String> parents() {
    return List.of("/delegation_token", PARENT, CHANGES);
  }

  public static String path(String tokenId) {
    return PARENT + "/" + tokenId;
  }

  /** Encodes a delegation token as znode data in format version 3. */
  public static byte[] encode(DelegationToken token) {
    return JsonFactories.writeObject(json -> {
      json.writeNumberField("version", VERSION);
      json.writeStringField("owner", ConfigPaths.sanitize(token.owner().toString()));
      json.writeStringField("tokenRequester", ConfigPaths.sanitize(token.requester().toString()));
      json.writeArrayFieldStart("renewers");
      for (Principal renewer : token.renewers()) {
        json.writeString(ConfigPaths.sanitize(renewer.toString()));
      }
      json.writeEndArray();
      json.writeNumberField("issueTimestamp", token.issuedMs());
      json.writeNumberField("maxTimestamp", token.maxMs());
      json.writeNumberField("expiryTimestamp", token.expiryMs());
      json.writeStringField("tokenId", token.id());
    });
  }

  /**
   * Parses a delegation token znode of format version 1, 2 or 3.
   *
   * @throws MalformedKafkaZnodeException if the data is invalid
   */
  public static DelegationToken decode(String path, byte @Nullable [] data) {
    ZnodeJsonObject json = ZnodeJsonObject.parse(path, data);
    Principal owner = principal(path, json.text("owner"));
    String requester = json.textOrNull("tokenRequester");
    return new DelegationToken(
        json.text("tokenId"),
        owner,
        requester == null ? owner : principal(path, requester),
        json.texts("renewers").stream().map(renewer -> principal(path, renewer)).toList(),
        json.longValue("issueTimestamp"),
        json.longValue("maxTimestamp"),
        json.longValue("expiryTimestamp"));
  }

  private static Principal principal(String path, String sanitized) {
    String text = ConfigPaths.desanitize(sanitized);
    int colon = text.indexOf(':');
    if (colon <= 0) {
      throw new MalformedKafkaZnodeException(path, "principal: " + text + "; expected: User:name");
    }
    return new Principal(text.substring(0, colon), text.substring(colon + 1));
  }
}
