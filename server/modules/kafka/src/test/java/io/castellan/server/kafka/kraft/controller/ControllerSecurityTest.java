package io.castellan.server.kafka.kraft.controller;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.metadata.MetadataVersion;
import io.castellan.server.auth.Principal;
import io.castellan.server.kafka.security.DelegationToken;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class ControllerSecurityTest {
  @Test
  void aLateRenewalDoesNotRestoreARemovedToken() {
    Principal owner = new Principal(Principal.USER, "alice");
    DelegationToken token = new DelegationToken("id", owner, owner, List.of(), 1, 9, 9);
    ControllerFixture controller = new ControllerFixture(MetadataVersion.V4_4_IV1);
    ControllerSecurity store = controller.security;
    assertEquals(ErrorCode.NONE, controller.<ErrorCode>call(done -> store.put(token, true, done)));
    assertEquals(ErrorCode.NONE, controller.<ErrorCode>call(done -> store.put(token, false, done)));
    controller.<ErrorCode>call(done -> store.remove("id", done));

    assertEquals(
        ErrorCode.DELEGATION_TOKEN_NOT_FOUND,
        controller.<ErrorCode>call(done -> store.put(token, false, done)));
    assertEquals(Map.of(), store.tokens());
  }
}
