package io.castellan.server.ops.client;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.server.config.Membership;
import io.castellan.server.config.WebConsoleZkConnectionConfig;
import org.junit.jupiter.api.Test;

class EnsembleAddressesTest {
  @Test
  void wildcardClientAddressIsReplacedByServerHostName() {
    assertEquals(
        "{a:2181=1, c:2182=2}",
        addresses("server.1=a:1:2;2181\nserver.2=b:1:2;c:2182", "balancer:2181"));
  }

  @Test
  void memberWithoutClientAddressUsesPortOfConnectString() {
    assertEquals(
        "{a:2281=1, b:2282=2, c:2281=3}",
        addresses("server.1=a:1:2\nserver.2=b:1:2\nserver.3=c:1:2", "a:2281,b:2282"));
  }

  @Test
  void fallsBackToConnectStringIfServerConfigLacksClientAddress() {
    assertEquals(
        "{a:2181=null, a:2182=null}", addresses("server.1=a:1:2\nserver.2=a:3:4", "a:2181,a:2182"));
    assertEquals(
        "{b:2181=2, a:2181=null}",
        addresses("server.1=0.0.0.0:1:2;2181\nserver.2=b:1:2;2181", "a:2181,b:2181"));
  }

  private static String addresses(String config, String connectString) {
    return EnsembleAddresses.of(
            Membership.parse(config).servers(),
            WebConsoleZkConnectionConfig.parse(connectString).servers())
        .toString();
  }
}
