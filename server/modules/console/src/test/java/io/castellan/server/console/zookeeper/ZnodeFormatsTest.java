package io.castellan.server.console.zookeeper;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.castellan.server.console.zookeeper.ZnodeDataView.Format;
import io.castellan.server.failure.OperationException;
import io.castellan.zk.protocol.data.Acl;
import io.castellan.zk.protocol.data.Id;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Tests how znode data and ACLs are masked, shown and parsed. */
class ZnodeFormatsTest {
  @Test
  void masksPasswordsAndUnknownKeysInBrokerConfigZnode() {
    String config =
        "{'version':1,'config':{'log.cleaner.threads':'2','listener.name.a.ssl.keystore.type':'JKS',"
            + "'listener.name.a.ssl.key.password':'%1$s','listener.name.a.plain.sasl.jaas.config':'%1$s','custom':'%1$s'}}";
    assertEquals(
        config.formatted("[hidden]"), mask("/other/config/brokers/1", config.formatted("secret")));
  }

  @Test
  void quotaConfigsAndNonKafkaZnodesAreNotMasked() {
    assertNull(mask("/config/users/ann", "{'version':1,'config':{'producer_byte_rate':'1.0E7'}}"));
    assertNull(mask("/app/users/ann", "salt=secret"));
  }

  @Test
  void delegationTokensAndMalformedUserConfigsAreMaskedCompletely() {
    assertEquals("[hidden]", mask("/delegation_token/tokens/abc", "{'version':3,'owner':'ann'}"));
    for (String data :
        List.of(
            "salt=secret",
            "{'version':1,'config':{}} secret",
            "{'version':1,'config':{'k':'secret','k':'1'}}",
            "{'version':1,'config':{},'other':'secret'}")) {
      assertEquals("[hidden]", mask("/config/users/ann", data), data);
    }
  }

  @Test
  void dataIsEditedAsHexIfHtmlTextAreaWouldAlterIt() {
    assertEquals(ZnodeDataEncoding.TEXT_LF, ZnodeDataEncoding.forEditing("\nä\n".getBytes(UTF_8)));
    assertEquals(
        ZnodeDataEncoding.TEXT_CRLF, ZnodeDataEncoding.forEditing("a\r\nb".getBytes(UTF_8)));
    for (String text : List.of("a\r\nb\n", "a\rb", "a\0")) {
      assertEquals(ZnodeDataEncoding.HEX, ZnodeDataEncoding.forEditing(text.getBytes(UTF_8)), text);
    }
    assertEquals(ZnodeDataEncoding.HEX, ZnodeDataEncoding.forEditing(new byte[] {(byte) 0xe4}));
  }

  @Test
  void indentingJsonDoesNotReformatNumbers() {
    assertEquals("{\n  \"a\": 1.10,\n  \"b\": {}\n}", view("{\"a\":1.10,\"b\":{}}").content());
    for (String text : List.of("12", "{\"a\":", "{} {}", "[".repeat(40) + "]".repeat(40))) {
      assertEquals(Format.TEXT, view(text).format(), text);
    }
  }

  @Test
  void aclEntriesMayHaveColonsAndCommasInTheirIds() {
    assertEquals(
        List.of(
            new Acl(1, new Id("ip", "::1")),
            new Acl(3, new Id("x509", "CN=a,O=b")),
            new Acl(31, Id.AUTH)),
        AclEntry.parse(List.of("ip:::1:r,x509:CN=a,O=b:rw\r\nauth::cdrwa"), List.of()));
  }

  @Test
  void errorForPlaintextDigestAclDoesNotRevealPassword() {
    OperationException failure =
        assertThrows(
            OperationException.class,
            () -> AclEntry.parse(List.of("digest:ann:hunter2:r"), List.of()));
    assertFalse(failure.getMessage().contains("hunter2"));
  }

  private static ZnodeDataView view(String text) {
    return ZnodeDataView.of(
        new ZnodeData(text, ZnodeDataEncoding.BASE64.encode(text.getBytes(UTF_8)), false), null);
  }

  /**
   * Masks the secrets in a znode's JSON. The argument and the result use single quotes in place of
   * double quotes.
   */
  private static @Nullable String mask(String path, String json) {
    byte[] masked = KafkaSecretMasker.mask(path, json.replace('\'', '"').getBytes(UTF_8));
    return masked == null ? null : new String(masked, UTF_8).replace('"', '\'');
  }
}
