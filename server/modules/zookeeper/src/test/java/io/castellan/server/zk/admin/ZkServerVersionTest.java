package io.castellan.server.zk.admin;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.security.CodeSigner;
import java.security.CodeSource;
import java.time.Instant;
import org.junit.jupiter.api.Test;

class ZkServerVersionTest {
  @Test
  void aClassWithoutALocationStillHasABuildDate() {
    assertEquals(Instant.EPOCH, ZkServerVersion.builtAt(new CodeSource(null, new CodeSigner[0])));
  }
}
