package io.castellan.server.auth.oauth;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import io.castellan.server.json.JsonFactories;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The header and claims of a JSON Web Token whose signature has not been checked. Each maps a name
 * to its values; a scalar becomes a list of one string.
 */
record UnverifiedJwt(
    Map<String, List<String>> header, Map<String, List<String>> claims, boolean signed) {

  /** Parses the compact serialization, {@code header.payload.signature}. */
  static UnverifiedJwt parse(String token) throws InvalidTokenException {
    String[] parts = token.split("\\.", 4);
    if (parts.length != 3) {
      throw new InvalidTokenException("The token is not a JWT with three parts");
    }
    return new UnverifiedJwt(parsePart(parts[0]), parsePart(parts[1]), !parts[2].isEmpty());
  }

  private static Map<String, List<String>> parsePart(String part) throws InvalidTokenException {
    Map<String, List<String>> fields = new HashMap<>();
    // Accept both Base64 alphabets, as jose4j does.
    String urlSafe = part.replace('+', '-').replace('/', '_');
    try (JsonParser parser =
        JsonFactories.DEFAULT.createParser(Base64.getUrlDecoder().decode(urlSafe))) {
      if (parser.nextToken() != JsonToken.START_OBJECT) {
        throw new InvalidTokenException("The token's header and payload must be JSON objects");
      }
      while (parser.nextToken() == JsonToken.FIELD_NAME) {
        String name = parser.currentName();
        JsonToken kind = parser.nextToken();
        if (kind == JsonToken.START_ARRAY) {
          fields.put(name, parseStrings(parser));
        } else if (kind.isScalarValue() && kind != JsonToken.VALUE_NULL) {
          fields.put(name, List.of(parser.getText()));
        } else {
          parser.skipChildren();
        }
      }
      return fields;
    } catch (IOException | IllegalArgumentException e) {
      throw new InvalidTokenException("The token's header and payload must be Base64-encoded JSON");
    }
  }

  /** Reads the rest of a JSON array and returns its string elements. */
  private static List<String> parseStrings(JsonParser parser) throws IOException {
    List<String> strings = new ArrayList<>();
    while (parser.nextToken() != JsonToken.END_ARRAY) {
      if (parser.currentToken() == JsonToken.VALUE_STRING) {
        strings.add(parser.getText());
      }
      parser.skipChildren();
    }
    return strings;
  }

  /** Returns a header parameter, or an empty string if it is absent. */
  String headerText(String name) {
    return String.join(" ", header.getOrDefault(name, List.of()));
  }

  /** Returns the value of a JWT claim, or an empty string if the claim is absent. */
  String claimText(String name) {
    return String.join(" ", claims.getOrDefault(name, List.of()));
  }

  /** Returns a claim that counts seconds since the epoch, or null if it is absent. */
  @Nullable Instant time(String name) throws InvalidTokenException {
    if (!claims.containsKey(name)) {
      return null;
    }
    try {
      return Instant.ofEpochMilli((long) (Double.parseDouble(claimText(name)) * 1000));
    } catch (NumberFormatException e) {
      throw new InvalidTokenException("The token's claim " + name + " is not a number");
    }
  }
}
