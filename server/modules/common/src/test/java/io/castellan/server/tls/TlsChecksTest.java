package io.castellan.server.tls;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.config.ConfigException;
import io.castellan.server.config.TlsSettings;
import io.castellan.server.config.TlsStore;
import io.castellan.testing.Await;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

/** Checks that stores which would fail every handshake are refused, at the start and later. */
@Timeout(300)
@Tag("slow")
class TlsChecksTest {
  private static final TlsStore NONE = new TlsStore("ssl.truststore", "", "", "", "", "", "");
  private static final List<TestIdentity> IDENTITIES = new ArrayList<>();

  @TempDir private static Path dir;

  /** Two identities for each algorithm, the EC ones first. */
  @BeforeAll
  static void createIdentities() throws Exception {
    String rsa = "RSA -keysize 2048";
    for (String algorithm : List.of("EC", "EC", rsa, rsa, "Ed25519", "Ed25519")) {
      IDENTITIES.add(TestIdentity.create(dir, "-keyalg " + algorithm));
    }
  }

  private static TlsStore file(Path file, String type, String password) {
    return new TlsStore("ssl.keystore", file.toString(), type, password, "", "", "");
  }

  private static TlsStore inline(String pem) {
    return new TlsStore("ssl.keystore", "", "PEM", "", "", "", pem);
  }

  private static TlsSettings settings(TlsStore keys, TlsStore trust, String... suites) {
    return new TlsSettings(
        keys,
        trust,
        List.of(),
        List.of(suites),
        TlsSettings.ClientCertificates.NONE,
        new TlsSettings.Names(true, false, false),
        new TlsSettings.Revocation(false, false),
        true);
  }

  private static void assertRefused(String reason, Executable action) {
    String message = String.valueOf(assertThrows(ConfigException.class, action).getMessage());
    assertTrue(message.contains(reason), message);
  }

  @Test
  void keyOfAnotherCertificateIsRefusedInEveryKindOfStore() throws Exception {
    for (int i = 0; i < IDENTITIES.size(); i++) {
      // The next identity has the same algorithm and another one in turn.
      TestIdentity good = IDENTITIES.get(i);
      TestIdentity mixed = good.withKeyOf(IDENTITIES.get((i + 1) % IDENTITIES.size()));
      TlsContext.openServer(settings(inline(good.pem()), NONE));
      List<TlsStore> stores = new ArrayList<>(List.of(inline(mixed.pem())));
      for (String type : List.of("PEM", "JKS", "PKCS12")) {
        stores.add(file(mixed.write(dir.resolve(type), type, "secret"), type, "secret"));
      }
      for (TlsStore store : stores) {
        assertRefused("does not match", () -> TlsContext.openServer(settings(store, NONE)));
        assertRefused(
            "does not match",
            () -> TlsContext.openPreferringBoringSsl(settings(store, NONE), "test"));
      }
    }
  }

  @Test
  void storesWithAnEmptyPasswordWork() throws Exception {
    for (String type : List.of("PKCS12", "JKS")) {
      TlsStore store = file(IDENTITIES.get(0).write(dir.resolve("empty"), type, ""), type, "");
      assertTrue(
          InMemoryTlsHandshake.succeeds(settings(store, NONE), settings(NONE, store), "my_host"));
    }
  }

  @Test
  void hostWithAnUnderscoreIsVerified() {
    TlsSettings server = settings(inline(IDENTITIES.get(0).pem()), NONE);
    TlsSettings client = settings(NONE, inline(IDENTITIES.get(0).certificatePem()));
    assertTrue(InMemoryTlsHandshake.succeeds(server, client, "my_host"));
    assertFalse(InMemoryTlsHandshake.succeeds(server, client, "other_host"));
    TlsSettings distrusting = settings(NONE, inline(IDENTITIES.get(1).certificatePem()));
    assertFalse(InMemoryTlsHandshake.succeeds(server, distrusting, "my_host"));
  }

  @Test
  void cipherSuitesThatExcludeTheKeyAreRefusedForServersOnly() {
    TlsSettings settings =
        settings(inline(IDENTITIES.get(0).pem()), NONE, "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256");
    assertRefused("no handshake is possible", () -> TlsContext.openServer(settings));
    TlsContext.open(settings);
  }

  @Test
  void incompletePemIsRefused() {
    String pem = IDENTITIES.get(0).pem();
    String other = IDENTITIES.get(1).certificatePem();
    assertRefused(
        "incomplete", () -> TlsContext.open(settings(inline(pem + other.substring(0, 99)), NONE)));
  }

  @Test
  void changeThatWouldSplitTheClusterOrHasExpiredIsRefused() throws Exception {
    TestIdentity old = IDENTITIES.get(0);
    TestIdentity renewed = IDENTITIES.get(2);
    TlsStore both = inline(old.certificatePem() + renewed.certificatePem());
    TlsContext peers =
        TlsContext.openForPeers(settings(inline(old.pem()), inline(old.certificatePem())), "test");
    assertRefused(
        "could not connect", () -> peers.checkChange(settings(inline(renewed.pem()), both)));
    assertRefused(
        "could not connect",
        () -> peers.checkChange(settings(inline(old.pem()), inline(renewed.certificatePem()))));
    peers.checkChange(settings(inline(old.pem()), both));

    TestIdentity expired = TestIdentity.create(dir, "-keyalg EC -startdate -9d -validity 1");
    assertRefused("expired", () -> peers.checkChange(settings(inline(expired.pem()), both)));
    assertEquals(
        old.certificatePem(), TlsContext.open(settings(inline(old.pem()), both)).ownIssuers());
  }

  @Test
  void badFilesKeepTheOldContextUntilAGoodOneArrives() throws Exception {
    TestIdentity old = IDENTITIES.get(0);
    TestIdentity renewed = IDENTITIES.get(1);
    List<String> bad = List.of("", renewed.pem().substring(0, 300), renewed.withKeyOf(old).pem());
    List<TlsContext> contexts = new ArrayList<>();
    List<SSLContext> before = new ArrayList<>();
    for (int i = 0; i <= bad.size(); i++) {
      Path file = old.write(dir.resolve("reloaded" + i), "PEM", "");
      contexts.add(
          TlsContext.openPreferringBoringSsl(settings(file(file, "PEM", ""), NONE), "test"));
      before.add(contexts.get(i).sslContext());
      Files.writeString(file, i < bad.size() ? bad.get(i) : renewed.pem() + "\n\n\n\n\n\n");
    }
    // Once the youngest context has checked its good file, the others are due as well.
    Await.strictly(
        "the reload", () -> !contexts.get(bad.size()).sslContext().equals(before.get(bad.size())));
    for (int i = 0; i < bad.size(); i++) {
      assertSame(before.get(i), contexts.get(i).sslContext());
    }
  }
}
