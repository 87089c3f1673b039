package io.castellan.server.http;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class AuthorizationHeaderTest {
  @Test
  void passwordMayContainColons() {
    assertEquals(
        new AuthorizationHeader.Basic("é", "a:b"),
        AuthorizationHeader.parseBasic(AuthorizationHeader.basic("é:a:b")));
  }

  @Test
  void schemeIgnoresCaseAndSpaces() {
    assertEquals(
        new AuthorizationHeader.Basic("u", "p"), AuthorizationHeader.parseBasic(" bASIC  dTpw "));
    assertEquals("t", AuthorizationHeader.parseBearer("bearer  t"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "Basic", "Bearer ", "Basic !", "Basic dQ==", "Digest dTpw"})
  void malformedHeaderHasNoCredentials(String header) {
    assertNull(AuthorizationHeader.parseBasic(header));
    assertEquals("", AuthorizationHeader.parseBearer(header));
  }

  @Test
  void skipsTabsAfterTheScheme() {
    assertEquals(
        new AuthorizationHeader.Basic("u", "p"), AuthorizationHeader.parseBasic("Basic \tdTpw"));
  }
}
