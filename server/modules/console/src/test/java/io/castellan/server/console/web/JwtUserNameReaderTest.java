package io.castellan.server.console.web;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.Set;
import org.junit.jupiter.api.Test;

class JwtUserNameReaderTest {
  @Test
  void everyClaimValueIsReturnedAsPossiblePrincipalName() {
    byte[] claims =
        "{\"sub\":\"17\",\"user\":{\"name\":\"alice\"}}".getBytes(StandardCharsets.UTF_8);
    String token = "e30." + Base64.getUrlEncoder().encodeToString(claims) + ".";

    assertEquals("17", JwtUserNameReader.of(token));
    assertEquals(Set.of("17", "alice"), JwtUserNameReader.possibleNames(token));
  }

  @Test
  void nonJwtTokenYieldsNoUserName() {
    assertEquals("(token)", JwtUserNameReader.of("opaque"));
    assertEquals(Set.of(), JwtUserNameReader.possibleNames("opaque"));
  }
}
