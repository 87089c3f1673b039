package io.castellan.server.config;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ZooCfgTest {
  private static final List<String> ENSEMBLE_KEYS =
      List.of(
          "initLimit",
          "syncLimit",
          "electionAlg",
          "quorumListenOnAllIPs",
          "dynamicConfigFile",
          "standaloneEnabled",
          "zookeeper.commitLogCount",
          "zookeeper.forceSnapshotSync",
          "zookeeper.cnxTimeout",
          "multiAddress.enabled",
          "multiAddress.reachabilityCheckTimeoutMs",
          "zookeeper.multiAddress.enabled",
          "zookeeper.multiAddress.reachabilityCheckTimeoutMs",
          "zookeeper.electionPortBindRetry");

  /**
   * The zoo.cfg entries that enable optional features such as SASL and TLS. The test needs them,
   * because the properties of a disabled feature have no effect.
   */
  private static final Map<String, String> PREREQUISITES =
      Map.ofEntries(
          Map.entry(
              "authProvider.sasl", "org.apache.zookeeper.server.auth.SASLAuthenticationProvider"),
          Map.entry("enforce.auth.schemes", "sasl"),
          Map.entry("connection_throttle_weight_enabled", "true"),
          Map.entry("localSessionsEnabled", "true"),
          Map.entry("secureClientPort", "2281"),
          Map.entry("ssl.keyStore.location", "/keys"),
          Map.entry("ssl.quorum.keyStore.location", "/keys"),
          Map.entry("quorum.auth.enableSasl", "true"),
          Map.entry("quorum.auth.learnerRequireSasl", "true"));

  /**
   * The zoo.cfg keys that accept only their default value when added to this test's base config,
   * {@link #PREREQUISITES}.
   */
  private static final Set<String> SINGLE_VALUE_KEYS =
      Set.of(
          "quorum.auth.enableSasl",
          "zookeeper.ssl.authProvider",
          "zookeeper.ssl.context.supplier.class",
          "zookeeper.ssl.quorum.context.supplier.class");

  @Test
  void readsApacheSampleFile(@TempDir Path dir) throws Exception {
    Path file = dir.resolve("zoo.cfg");
    Files.writeString(
        file,
        """
        # The number of milliseconds of each tick
        tickTime=2000
        initLimit=10
        syncLimit=5
        dataDir=/tmp/zookeeper
        clientPort=2181
        """);

    ZooCfg cfg = ZooCfg.load(file, Map.of());

    assertEquals(new ZooListener("", 2181, -1, false), cfg.listener());
    assertEquals(new ZooSessions(2000, 4000, 40_000), cfg.sessions());
    assertEquals(Path.of("/tmp/zookeeper"), cfg.disk().dataLogDir());
    assertEquals(new ZooPurge(3, 0), cfg.purge());
    assertEquals(Map.of(), cfg.report().withoutEffect());
    assertEquals(List.of(), cfg.report().unknown());
    assertTrue(cfg.fourLetterWords().allows("srvr"));
    assertTrue(cfg.fourLetterWords().allows("link"));
    assertFalse(cfg.fourLetterWords().allows("stat"));
  }

  @Test
  void everySupportedZooCfgPropertyTakesEffectAndNoOtherDoes() {
    ZooCfg before = with(PREREQUISITES);
    List<String> mismatches = new ArrayList<>();
    for (ConfigKey key : ConfigTable.zoo().keys()) {
      if (ENSEMBLE_KEYS.contains(key.name())) {
        continue;
      }
      String value = nonDefaultValue(key);
      boolean property =
          key.name().startsWith("zookeeper.")
              || key.name().startsWith("znode.")
              || key.name().startsWith("java.")
              || key.name().startsWith("readonlymode.")
              || key.name().equals("jute.maxbuffer");
      Map<String, String> lines = new TreeMap<>(PREREQUISITES);
      lines.remove(key.name().replaceFirst("^zookeeper\\.", ""));
      if (!property) {
        lines.put(key.name(), value);
      }
      if (SINGLE_VALUE_KEYS.contains(key.name())) {
        assertThrows(ConfigException.class, () -> with(lines, key.name(), value), key.name());
        continue;
      }
      ZooCfg after = property ? with(lines, key.name(), value) : with(lines);
      if (!parsedRecords(before).equals(parsedRecords(after))
          != (key.effect() == KeyEffect.OBEYED)) {
        mismatches.add(key.name() + " is " + key.effect());
      }
    }

    assertEquals(List.of(), mismatches);
  }

  @Test
  void everyQuorumPropertyInZooCfgTakesEffectOrIsRejected(@TempDir Path dir) throws Exception {
    Files.writeString(dir.resolve("myid"), "2\n");
    Map<String, String> member =
        Map.of(
            "dataDir", dir.toString(),
            "clientPort", "2181",
            "initLimit", "10",
            "syncLimit", "5",
            "server.1", "a:2888:3888",
            "server.2", "b:2888:3888:observer");
    ZooEnsemble before = ZooCfg.of(member, Map.of()).ensemble();
    assertNotNull(before);
    assertEquals(2, before.own().id());
    for (String name : ENSEMBLE_KEYS) {
      if (name.equals("dynamicConfigFile") || name.equals("standaloneEnabled")) {
        continue; // Separate tests cover dynamicConfigFile and standaloneEnabled.
      }
      assertEquals(KeyEffect.OBEYED, ConfigTable.zoo().get(name).effect(), name);
      Map<String, String> lines = new TreeMap<>(member);
      // A commitLogCount below 500 is raised to 500.
      lines.put(
          name.replaceFirst("^zookeeper\\.", ""),
          name.endsWith("commitLogCount") ? "900" : nonDefaultValue(ConfigTable.zoo().get(name)));
      if (name.equals("electionAlg")) {
        assertTrue(ensembleError(lines).startsWith("electionAlg: "));
      } else {
        assertNotEquals(before, ZooCfg.of(lines, Map.of()).ensemble(), name);
      }
    }
  }

  @Test
  void singleServerFormsEnsembleWhenStandaloneIsDisabled(@TempDir Path dir) throws Exception {
    Files.writeString(dir.resolve("myid"), "1");
    Map<String, String> lines = new TreeMap<>();
    lines.putAll(Map.of("dataDir", dir.toString(), "clientPort", "2181", "initLimit", "10"));
    lines.putAll(Map.of("syncLimit", "5", "server.1", "a:2888:3888", "standaloneEnabled", "false"));
    assertEquals(
        "server.1=a:2888:3888:participant\nversion=0",
        Objects.requireNonNull(ZooCfg.of(lines, Map.of()).ensemble()).membership().text());
    lines.put("standaloneEnabled", "true");
    assertNull(ZooCfg.of(lines, Map.of()).ensemble());
  }

  @Test
  void reportsInvalidEnsembleConfigs(@TempDir Path dir) throws Exception {
    Map<String, String> lines = new TreeMap<>();
    lines.putAll(Map.of("dataDir", dir.toString(), "clientPort", "2181"));
    lines.putAll(Map.of("server.1", "a:1:2", "server.2", "b:1:2", "server.3", "c:1:2"));
    Path myid = dir.resolve("myid");
    assertEquals(
        myid + " is missing or unreadable. It must contain this server's id, one of [1, 2, 3]",
        ensembleError(lines));
    Files.writeString(myid, "4");
    assertEquals(
        myid + ": \"4\" is not the id of any server line. The file must contain one of [1, 2, 3]",
        ensembleError(lines));
    Files.writeString(myid, "3");
    assertTrue(
        ensembleError(lines).startsWith("initLimit is not set, but an ensemble requires it"),
        ensembleError(lines));
    lines.put("server.03", "d:1:2");
    assertEquals(
        "server.3 is defined more than once. Remove the duplicate line", ensembleError(lines));
    lines.remove("server.03");
    lines.putAll(Map.of("initLimit", "10", "syncLimit", "5", "group.1", "1:2"));
    assertEquals(
        "Servers [3] are not in any group. With group or weight lines, every voting server must be"
            + " listed in a group line",
        ensembleError(lines));
    lines.put("group.2", "3:7");
    assertTrue(ensembleError(lines).startsWith("group.2: server 7"), ensembleError(lines));
    lines.putAll(Map.of("group.2", "3", "weight.3", "-2"));
    assertEquals(
        "weight.3: -2 is out of range. A weight must be from 0 to 2147483647",
        ensembleError(lines));
    lines.putAll(Map.of("weight.1", "0", "weight.2", "0", "weight.3", "0"));
    assertTrue(
        ensembleError(lines).startsWith("All voting servers have weight 0"), ensembleError(lines));
    lines.keySet().removeAll(Set.of("weight.1", "weight.2"));
    lines.put("weight.3", "2");
    ZooEnsemble ensemble = Objects.requireNonNull(ZooCfg.of(lines, Map.of()).ensemble());
    assertEquals(Map.of(1L, 1L, 2L, 1L, 3L, 2L), ensemble.membership().groups());
    assertEquals(Map.of(1L, 1L, 2L, 1L, 3L, 2L), ensemble.membership().weights());
  }

  private static String ensembleError(Map<String, String> lines) {
    return String.valueOf(
        assertThrows(ConfigException.class, () -> ZooCfg.of(lines, Map.of())).getMessage());
  }

  @Test
  void zooCfgOverridesSystemProperties() {
    assertEquals(500, with(Map.of(), "zookeeper.snapCount", "500").disk().snapCount());
    assertEquals(
        900, with(Map.of("snapCount", "900"), "zookeeper.snapCount", "500").disk().snapCount());
    assertEquals(0x9fffff, with(Map.of(), "jute.maxbuffer", "0x9fffff").limits().maxRequestBytes());
    assertEquals(5, with(Map.of(), "fsync.warningthresholdms", "5").disk().fsyncWarningMs());
  }

  @Test
  void reportsThatJuteMaxbufferHasNoEffectInZooCfg() {
    ZooCfg cfg = with(Map.of("jute.maxbuffer", "99"));

    assertEquals(1_048_575, cfg.limits().maxRequestBytes());
    assertEquals(
        List.of(
            "jute.maxbuffer has no effect in zoo.cfg, as in Apache ZooKeeper. Set it as the system"
                + " property -Djute.maxbuffer"),
        cfg.report().unknown());
  }

  @Test
  void suggestsKeyForMisspelling() {
    assertEquals(
        List.of("unknown key clinetPort, did you mean clientPort?"),
        with(Map.of("clinetPort", "1")).report().unknown());
    assertEquals(
        List.of("unknown key globalOutstandingLimits, did you mean globalOutstandingLimit?"),
        with(Map.of("globalOutstandingLimits", "1")).report().unknown());
    assertEquals(
        List.of("unknown system property -Dzookeeper.snapCuont, did you mean zookeeper.snapCount?"),
        with(Map.of(), "zookeeper.snapCuont", "1").report().unknown());
  }

  @Test
  void rejectsInvalidConfigs() {
    assertEquals(
        "dataDir is not set. Set it to the directory for ZooKeeper's data",
        errorMessage(Map.of("clientPort", "1")));
    assertEquals(
        "clientPort is not set. Add a line such as clientPort=2181",
        errorMessage(Map.of("dataDir", "/a")));
    assertTrue(
        errorMessage(minimalWith("clientPort", "70000"))
            .contains("Value must be no more than 65535"));
    assertTrue(
        errorMessage(minimalWith("minSessionTimeout", "99999999"))
            .startsWith("minSessionTimeout: 99999999 is too large. It must be at most"));
    assertTrue(
        errorMessage(minimalWith("tickTime", "two"))
            .startsWith("Invalid value two for configuration tickTime"));
    assertTrue(
        errorMessage(minimalWith("server.1", "a"))
            .startsWith("server.1: a is not in the format host:port:port"));
  }

  @Test
  void singleServerLineRunsStandalone() {
    ZooCfg cfg = with(Map.of("server.5", "zk5:2888:3888:participant;2181"));

    ServerLine line = cfg.servers().get(0);
    assertEquals(5, line.id());
    assertEquals(List.of(new ServerLine.Address("zk5", 2888, 3888)), line.addresses());
    assertEquals(new ServerLine.Client("", 2181), line.client());
  }

  @Test
  void parsesIpv6AndMultiAddressServerLines() {
    assertEquals(
        new ServerLine(
            1,
            List.of(new ServerLine.Address("::1", 1, 2)),
            true,
            new ServerLine.Client("fe80::1", 3)),
        ServerLine.parse("server.1", "[::1]:1:2:observer;[fe80::1]:3"));
    assertEquals(
        List.of(new ServerLine.Address("a", 1, 2), new ServerLine.Address("b", 3, 4)),
        ServerLine.parse("server.1", "a:1:2|b:3:4").addresses());
  }

  @Test
  void readsClientPortFromServerLine() {
    ZooCfg cfg = ZooCfg.of(Map.of("dataDir", "/a", "server.1", "a:1:2;10.0.0.1:2190"), Map.of());

    assertEquals(new ZooListener("10.0.0.1", 2190, -1, false), cfg.listener());
  }

  @Test
  void readsDynamicConfigFile(@TempDir Path dir) throws Exception {
    Path dynamic = dir.resolve("zoo.cfg.dynamic");
    Files.writeString(dynamic, "server.1=a:1:2;2181\nserver.2=b:1:2;2181\n");
    Path file = dir.resolve("zoo.cfg");
    Files.writeString(file, "dataDir=/a\nclientPort=2181\ndynamicConfigFile=" + dynamic + "\n");

    String text =
        String.valueOf(
            assertThrows(ConfigException.class, () -> ZooCfg.load(file, Map.of())).getMessage());

    assertTrue(
        text.contains("/a/myid is missing or unreadable. It must contain this server's id"), text);
  }

  @Test
  void srvrIsAllowedEvenIfTheWhitelistOmitsIt() {
    FourLetterWhitelist words = with(Map.of("4lw.commands.whitelist", "ruok")).fourLetterWords();
    assertTrue(words.allows("srvr"));
    assertFalse(words.allows("stat"));
  }

  @Test
  void defaultFourLetterWordWhitelistDependsOnEmulatedZooKeeperVersion() {
    FourLetterWhitelist old = with(Map.of("castellan.4lw.texts", "3.4")).fourLetterWords();
    assertTrue(old.allows("stat"));
    assertFalse(old.allows("wchp"));
    assertTrue(
        with(Map.of("castellan.4lw.texts", "3.4", "4lw.commands.whitelist", "wchp"))
            .fourLetterWords()
            .allows("wchp"));
    assertFalse(with(Map.of("castellan.4lw.texts", "3.5")).fourLetterWords().allows("stat"));
    assertTrue(with(Map.of(), "readonlymode.enabled", "true").fourLetterWords().allows("isro"));
    assertEquals(
        "zookeeper.castellan.4lw.texts: 3.7 is not a supported release. Use one of 3.4, 3.5, 3.9",
        errorMessage(minimalWith("castellan.4lw.texts", "3.7")));
  }

  @Test
  void rejectsCustomAuditLogger() {
    assertTrue(
        errorMessage(minimalWith("audit.enable", "true", "audit.impl.class", "org.example.Audit"))
            .startsWith("zookeeper.audit.impl.class: org.example.Audit is not supported"));
    assertTrue(with(Map.of("audit.enable", "true")).audit().enabled());
  }

  @Test
  void toStringOmitsSuperDigest() {
    ZooCfg cfg =
        with(Map.of(), "zookeeper.DigestAuthenticationProvider.superDigest", "super:hunter2");

    assertEquals("super:hunter2", cfg.auth().digest().superDigest());
    assertFalse(cfg.toString().contains("hunter2"));
  }

  @Test
  void toStringOmitsSuperPassword() {
    ZooCfg cfg = with(Map.of("SASLAuthenticationProvider.superPassword", "hunter2"));

    assertEquals("hunter2", cfg.auth().sasl().superPassword());
    assertFalse(cfg.toString().contains("hunter2"));
  }

  @Test
  void acceptsBuiltInAuthProvidersAndRejectsCustomOnes() {
    ZooCfg cfg = with(PREREQUISITES, "zookeeper.superUser", "a", "zookeeper.superUser.2", "b");
    assertTrue(cfg.auth().sasl().schemeServed());
    assertEquals(Set.of("a", "b"), cfg.auth().superUsers());

    ZooCfg tls =
        with(
            Map.of(
                "authProvider.x509",
                "org.apache.zookeeper.server.auth.X509AuthenticationProvider"));
    assertTrue(tls.auth().certificates().enabled());
    assertFalse(with(Map.of()).auth().certificates().enabled());

    assertTrue(
        errorMessage(minimalWith("authProvider.1", "org.example.Own"))
            .startsWith("zookeeper.authProvider.1: org.example.Own is not supported"));
  }

  @Test
  void rejectsRequiredAuthSchemeThatIsNotEnabled() {
    assertEquals(
        "zookeeper.enforce.auth.enabled is true, but no scheme is listed. Set"
            + " zookeeper.enforce.auth.schemes",
        errorMessage(minimalWith("enforce.auth.enabled", "true")));
    assertTrue(
        errorMessage(minimalWith("sessionRequireClientSASLAuth", "true"))
            .startsWith("zookeeper.sessionRequireClientSASLAuth: scheme sasl is not available"));
    assertTrue(
        errorMessage(minimalWith("enforce.auth.enabled", "true", "enforce.auth.schemes", "ip,x509"))
            .startsWith("zookeeper.enforce.auth.schemes: scheme x509 is not available"));
    assertTrue(
        with(Map.of("enforce.auth.enabled", "true", "enforce.auth.schemes", "digest"))
            .auth()
            .required()
            .enabled());
  }

  @Test
  void rejectsUnknownDigestAlgorithm() {
    assertTrue(
        errorMessage(minimalWith("DigestAuthenticationProvider.digestAlg", "SHA0"))
            .startsWith(
                "zookeeper.DigestAuthenticationProvider.digestAlg: SHA0 is not a digest"
                    + " algorithm"));
  }

  private static String nonDefaultValue(ConfigKey key) {
    return switch (key.name()) {
      case "zookeeper.castellan.network.threads" -> "999";
      case "zookeeper.forceSync", "zookeeper.leaderServes" -> "no";
      case "zookeeper.connection_throttle_weight_enabled",
          "localSessionsEnabled",
          "quorum.auth.enableSasl",
          "quorum.auth.learnerRequireSasl" ->
          "false";
      case "zookeeper.skipACL" -> "yes";
      case "peerType" -> "observer";
      case "zookeeper.castellan.4lw.texts" -> "3.4";
      case "zookeeper.DigestAuthenticationProvider.digestAlg" -> "SHA-256";
      case "maxSessionTimeout" -> "70000";
      case "zookeeper.ssl.clientAuth", "zookeeper.ssl.quorum.clientAuth" -> "want";
      case "zookeeper.ssl.sslProvider" -> "JDK";
      case "zookeeper.ssl.protocol", "zookeeper.ssl.quorum.protocol" -> "TLSv1.3";
      // The AdminServer is off unless an admin.* key is set explicitly. So admin.enableServer=true
      // changes the parsed config even though true is its default.
      case "zookeeper.admin.enableServer" -> "true";
      case "metricsProvider.className" ->
          "org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider";
      default ->
          switch (key.type()) {
            case BOOLEAN -> "true".equals(key.defaultText()) ? "false" : "true";
            case INT, LONG -> "4097";
            case SHORT, DOUBLE -> "7";
            case STRING, CLASS, PASSWORD, LIST -> "other";
          };
    };
  }

  private static List<Object> parsedRecords(ZooCfg c) {
    return List.of(
        c.closesBesideSecuredBroker(),
        c.listener(),
        c.tls(),
        c.sessions(),
        c.limits(),
        c.disk(),
        c.flush(),
        c.purge(),
        c.admin(),
        c.monitoring(),
        c.audit(),
        c.auth(),
        c.nodeKinds(),
        c.writes(),
        c.roles(),
        c.admitsUnlistedObservers(),
        c.fourLetterWords(),
        ZkThreadCounts.eventLoops(c.settings()));
  }

  private static Map<String, String> minimalWith(String... pairs) {
    Map<String, String> entries = new TreeMap<>(Map.of("dataDir", "/data", "clientPort", "2181"));
    for (int i = 0; i < pairs.length; i += 2) {
      entries.put(pairs[i], pairs[i + 1]);
    }
    return entries;
  }

  private static ZooCfg with(Map<String, String> lines, String... properties) {
    Map<String, String> entries = minimalWith();
    entries.putAll(lines);
    Map<String, String> system = new TreeMap<>();
    for (int i = 0; i < properties.length; i += 2) {
      system.put(properties[i], properties[i + 1]);
    }
    return ZooCfg.of(entries, system);
  }

  private static String errorMessage(Map<String, String> entries) {
    return String.valueOf(
        assertThrows(ConfigException.class, () -> ZooCfg.of(entries, Map.of())).getMessage());
  }
}
