package io.castellan.server.amqp.config;

import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.amqp.protocol.FieldTable;
import io.castellan.amqp.protocol.FieldValue;
import io.castellan.amqp.protocol.QueueMethod;
import io.castellan.server.amqp.config.AmqpConfig.Listener;
import io.castellan.server.config.ConfigException;
import io.castellan.server.config.TlsSettings;
import io.castellan.server.config.TlsSettings.ClientCertificates;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class AmqpConfigTest {
  private final Path root;
  private final Map<String, String> variables = new HashMap<>();

  AmqpConfigTest(@TempDir Path root) {
    this.root = root;
    variables.putAll(
        Map.of("SYS_PREFIX", root.toString(), "HOSTNAME", "box.example.org", "HOME", "/home/r"));
  }

  @Test
  void withoutFilesTheDefaultsAreRabbitMqs() {
    AmqpConfig config = AmqpConfig.load(variables);

    assertEquals("rabbit@box", config.nodeName());
    assertEquals(List.of("*:5672"), addresses(config.listeners()));
    assertEquals(List.of("*:15672"), addresses(config.managementListeners()));
    assertEquals(25672, config.clusterPort());
    assertEquals(root.resolve("var/lib/rabbitmq/mnesia/rabbit@box"), config.dataDir());
    assertEquals(Path.of("/home/r/.erlang.cookie"), config.cookieFile());
    assertEquals(Set.of("guest"), config.loopbackUsers());
    assertEquals(List.of("administrator"), config.defaultUserTags());
    assertEquals(Set.of(), config.plugins());
    assertEquals(List.of(), config.warnings());
  }

  @Test
  void kubernetesPeersFollowFromThePodsName() throws IOException {
    String backend = "cluster_formation.peer_discovery_backend = rabbit_peer_discovery_k8s\n";
    write("enabled_plugins", "[rabbitmq_peer_discovery_k8s].");
    write("rabbitmq.conf", backend + "cluster_formation.target_cluster_size_hint = 3");
    variables.put("RABBITMQ_NODENAME", "r@mq-2-1.nodes-7.ns");
    AmqpConfig config = AmqpConfig.load(variables);
    List<String> pods =
        List.of("r@mq-2-0.nodes-7.ns", "r@mq-2-1.nodes-7.ns", "r@mq-2-2.nodes-7.ns");
    assertEquals(new ClusterFormation(pods, pods.get(0), 3, null), config.formation());
    assertEquals(List.of(), config.warnings());

    write(
        "rabbitmq.conf",
        backend + "cluster_formation.k8s.ordinal_start = 9\ncluster_formation.k8s.host = api");
    variables.put("RABBITMQ_NODENAME", "r@mq-10");
    config = AmqpConfig.load(variables);
    assertEquals(
        new ClusterFormation(List.of("r@mq-9", "r@mq-10"), "r@mq-9", 1, null), config.formation());
    assertTrue(config.warnings().get(0).contains("does not use the Kubernetes API"));

    variables.put("RABBITMQ_NODENAME", "r@10.0.0.7");
    assertTrue(String.valueOf(AmqpConfig.load(variables).formation().problem()).contains("line 1"));
    write(
        "advanced.config",
        "[{rabbit, [{cluster_formation, [{peer_discovery_backend, k8s}, {peer_discovery_k8s, [{seed_node, \"r@first\"}]}]}]}].");
    assertEquals("r@first", AmqpConfig.load(variables).formation().seed());
  }

  @Test
  void readsTheErlangNamesOfInterceptorsAndRelaxedChecks() throws IOException {
    write(
        "advanced.config",
        """
        [{rabbit, [{quorum_relaxed_checks_on_redeclaration, true},
                   {message_interceptors, [{rabbit_msg_interceptor_timestamp, #{incoming => true, overwrite => true}}]}]}].
        """);
    AmqpConfig config = AmqpConfig.load(variables);
    assertTrue(config.relaxedRedeclaration());
    assertEquals(true, config.overwritesTimestamp());
    assertEquals(null, config.overwritesRoutingNode());
    assertEquals(List.of(), config.warnings());
  }

  @Test
  void laterFilesWinAndVariablesWinOverAll() throws IOException {
    write(
        "rabbitmq.conf",
        "heartbeat = 1\nchannel_max = 1\ndefault_user = file\ninclude more/*.conf");
    write("more/a.conf", "frame_max = 9000");
    write("conf.d/20-b.conf", "heartbeat = 3");
    write("conf.d/10-a.conf", "heartbeat = 2\nchannel_max = 2");
    write("conf.d/30-c.conf.bak", "heartbeat = 4");
    variables.put("RABBITMQ_DEFAULT_USER", "variable");

    AmqpConfig config = AmqpConfig.load(variables);

    assertEquals(
        List.of(3, 2, 9000),
        List.of(config.heartbeatSeconds(), config.channelMax(), config.frameMax()));
    assertEquals("variable", config.defaultUser());
    assertEquals(4, config.configFiles().size());
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          secret # a comment        | secret
          'a#b c' # it's quoted     | a#b c
          it's                      | it's
          a=b                       | a=b
          "kept"                    | "kept"
          $(PASSWORD)-$(heartbeat)  | $x#-7
          $(<ROOT/etc/rabbitmq/pw)  | from a file
          """)
  void valuesAreReadAsRabbitMqReadsThem(String written, String expected) throws IOException {
    variables.put("PASSWORD", "$x#");
    write("pw", "from a file\n");

    assertEquals(
        expected,
        load("heartbeat=7\ndefault_pass = " + written.replace("ROOT", root.toString()))
            .defaultPassword());
  }

  @Test
  void filesFromWindowsAndWebPagesAreRead() throws IOException {
    String text = "# é\r\n\u00a0\u00a0default_pass\u00a0=\tpä \r\n";
    for (byte[] bytes : List.of(("\ufeff" + text).getBytes(UTF_8), text.getBytes(UTF_16))) {
      Files.write(write("rabbitmq.conf", ""), bytes);
      assertEquals("pä", AmqpConfig.load(variables).defaultPassword());
    }
  }

  @ParameterizedTest
  @CsvSource({
    "5000, 5000",
    "50MB, 50000000",
    "2GiB, 2147483648",
    "1Gi, 1073741824",
    "4k, 4096",
    "1.5gb, 1500000000"
  })
  void sizesHaveRabbitMqsUnits(String size, long bytes) throws IOException {
    assertEquals(bytes, load("disk_free_limit.absolute = " + size).diskFreeLimit());
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          hearbeat = 5                                   | line 2: hearbeat is an unknown key. Did you mean heartbeat?
          management.tcp.prot = 1                        | Did you mean management.tcp.port?
          heartbeat = 5s                                 | line 2: heartbeat is 5s, but must be a whole number from 0 to 65535
          heartbeat =                                    | line 2: heartbeat has no value
          heartbeat 5                                    | line 2 is not a setting
          [{rabbit, [{a, b}]}].                          | line 2 looks like Erlang terms
          frame_max = 4096                               | at least 8192
          vm_memory_high_watermark.relative = 0,6        | from 0 to 1
          disk_free_limit.absolute = 99999999999PB       | such as 50MB
          listeners.tcp.1 = 65536                        | a port from 0 to 65535
          listeners.ssl.default = 5671                   | needs ssl_options.certfile
          default_user = $(UNSET)                        | refers to $(UNSET)
          default_user = $(default_user)                 | refers to itself
          default_pass = encrypted:abc                   | is encrypted
          default_permissions.read = (                   | a regular expression
          include rabbitmq.conf                          | includes itself
          load_definitions = /no/such.json               | /no/such.json
          auth_backends.1.authn = ldap                   | is ldap, which is not supported
          http_dispatch.auth_backends.1 = http           | is http, which is not supported
              ssl_options.psk_identity = a                   | other credentials
              credential_validator.min_length = 30           | weak passwords would be accepted
          management.disable_basic_auth = true           | more open than configured
          cluster_formation.peer_discovery_backend = aws | a cluster of its own
          """)
  void errorsNameTheFileAndTheCause(String line, String expected) throws IOException {
    Path file = write("rabbitmq.conf", "# first\n" + line);

    assertTrue(
        refusal().startsWith(file.toString()) && refusal().contains(expected), this::refusal);
  }

  @Test
  void harmlessKeysAndPluginsAreNamedInWarnings() throws IOException {
    write(
        "enabled_plugins", "%% comment\n[rabbitmq_stream_management,\n 'rabbitmq_prometheus'].\n");
    write("advanced.config", "% ssl_options\n[{rabbit, [{credit_flow_default_credit, {1, 2}}]}].");

    AmqpConfig config =
        load(
            "log.console = true\nlog.file.level = info\nraft.wal_max_entries = 5\nmanagement.disable_basic_auth = false");

    List<String> expected =
        List.of(
            "rabbitmq_stream_management is not supported",
            ": log.file.level",
            ": raft.wal_max_entries",
            ": credit_flow_default_credit");
    assertEquals(expected.size(), config.warnings().size(), config.warnings()::toString);
    for (int i = 0; i < expected.size(); i++) {
      assertTrue(config.warnings().get(i).contains(expected.get(i)), config.warnings().get(i));
    }
    assertTrue(config.plugins().containsAll(Plugins.OPTIONAL));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          advanced.config   | [{rabbit,[{auth_backends,[x]}]}]. | is x, which is not supported
          rabbitmq.config   | [{rabbit,[{ssl_listeners,[1]}]}]. | needs ssl_options.certfile
          enabled_plugins   | [rabbitmq_trust_store].           | which certificates are trusted
          enabled_plugins   | rabbitmq_management               | one list of names
          enabled_plugins/x | x                                 | is a directory
          rabbitmq-env.conf | NODENAME=$(cat name)              | line 1 needs a shell
          """)
  void otherFilesAreRefusedIfIgnoringThemIsUnsafe(String file, String text, String expected)
      throws IOException {
    write(file, text);

    assertTrue(refusal().contains(expected), this::refusal);
  }

  @Test
  void erlangTermsWinOverKeysAndArgumentsOverBoth() throws IOException {
    write("conf.d/10-defaults.conf", "loopback_users.guest = false\nheartbeat = 2");
    write(
        "advanced.config",
        """
        [{rabbit, [{frame_max, 9999}]},
         {rabbit, [{heartbeat, 0}, {heartbeat, 3}, {channel_max, 3}, {tcp_listeners, [3]},
                   {loopback_users, [<<"a.b">>]}, {disk_free_limit, {mem_relative, 0.0}}]}].
        """);
    variables.put(
        "RABBITMQ_SERVER_START_ARGS",
        "-rabbit default_pass <<\"a -b\">> channel_max 4 -config "
            + write("sys.config", "[{rabbit, [{handshake_timeout, 5}, {heartbeat, 5}]}]."));
    AmqpConfig config = load("frame_max = 9000\nlisteners.tcp.a = 1\ndisk_free_limit.absolute = 1");

    assertEquals(
        List.of(9000, 3, 4, 5),
        List.of(
            config.frameMax(),
            config.heartbeatSeconds(),
            config.channelMax(),
            config.handshakeTimeoutMs()));
    assertEquals(List.of("*:3"), addresses(config.listeners()));
    assertEquals(Set.of("a.b"), config.loopbackUsers());
    assertEquals(0, config.diskFreeLimit());
    assertEquals("a -b", config.defaultPassword());
    assertTrue(config.warnings().get(0).contains("line 1: this section is ignored"));
  }

  @Test
  void classicFileTakesThePlaceOfAdvancedConfig() throws IOException {
    write("rabbitmq.config", "[{rabbit, [{heartbeat, 1}]}].");
    write("advanced.config", "[{rabbit, [{heartbeat, 2}]}].");
    write("conf.d/a.conf", "heartbeat = 3\nframe_max = 9000");
    AmqpConfig config = load("channel_max = 4\nheartbeat = 4");

    assertEquals(
        List.of(1, 9000, 4),
        List.of(config.heartbeatSeconds(), config.frameMax(), config.channelMax()));
    assertEquals(2, config.warnings().size());
    assertTrue(config.warnings().get(0).contains("rabbitmq.conf is read"));
    assertTrue(config.warnings().get(1).contains("advanced.config is ignored"));

    Path classic = root.resolve("etc/rabbitmq/rabbitmq.config");
    assertEquals(2047, AmqpConfig.load(classic, variables).channelMax());
    variables.put("RABBITMQ_CONFIG_FILE", classic.toString());
    assertEquals(2047, AmqpConfig.load(variables).channelMax());
  }

  @Test
  void everySourceOfDefinitionsCounts() throws IOException {
    List<Path> files = List.of(write("a.json", ""), write("b.json", ""));
    write(
        "advanced.config",
        "[{rabbitmq_management, [{load_definitions, \"" + files.get(1) + "\"}]}].");
    assertEquals(files, load("load_definitions = " + files.get(0)).definitions());
  }

  @Test
  void keysAfterIncludedErlangTermsWin() throws IOException {
    write("other.config", "[{rabbit, [{heartbeat, 2}, {tcp_listeners, [2]}]}].");
    AmqpConfig config = load("heartbeat = 1\ninclude other.config\nlisteners.tcp.default = 3");

    assertEquals(2, config.heartbeatSeconds());
    assertEquals(List.of("*:3"), addresses(config.listeners()));
  }

  @Test
  void erlangParametersMeanWhatTheirKeysDo() throws IOException {
    Path file = write("any", "");
    write(
        "rabbitmq.config",
        """
        [{ssl, [{versions, ['tlsv1.3']}]},
         {kernel, [{inet_dist_use_interface, {127,0,0,1}}, {inet_dist_listen_min, 9}]},
         {rabbit, [
           {tcp_listeners, [{"127.0.0.1", 1}, {{0,0,0,0,0,0,0,1}, 2}]}, {ssl_listeners, [3]},
           {ssl_options, [{certfile, "FILE"}, {cacertfile, "FILE"}, {depth, 2},
                          {verify, verify_peer}, {verify, verify_none}]},
           {tcp_listen_options, [binary, {linger, {true, 0}}]},
           {auth_mechanisms, ['EXTERNAL', 'PLAIN']}, {auth_backends, [rabbit_auth_backend_internal]},
           {default_user_tags, []}, {default_permissions, [<<"c">>, <<"">>, <<"r">>]},
           {loopback_users, []}, {consumer_timeout, undefined},
           {vm_memory_high_watermark, {absolute, "1MiB"}},
           {cluster_nodes, {[a@b, 'c@d.e'], disc}}, {cluster_formation, [{node_type, disc}]},
           {definitions, [{import_backend, local_filesystem}, {local_path, "FILE"}]}]},
         {rabbitmq_management, [{listener, [{port, 4}, {ip, "127.0.0.1"}, {ssl, true},
                                            {ssl_opts, [{certfile, "FILE"}]}]}]},
         {rabbitmq_prometheus, [{tcp_config, [{port, 5}, {ip, {127,0,0,1}}]}]},
         {rabbitmq_mqtt, [{default_user, <<"mqtt">>}]}].
        """
            .replace("FILE", file.toString()));
    AmqpConfig config = AmqpConfig.load(variables);

    assertEquals(List.of("127.0.0.1:1", "0:0:0:0:0:0:0:1:2", "*:3"), addresses(config.listeners()));
    TlsSettings tls = requireNonNull(config.listeners().get(2).tls());
    assertEquals(ClientCertificates.NEEDED, tls.clientCertificates());
    assertEquals(List.of("TLSv1.3"), tls.protocols());
    assertEquals(List.of("127.0.0.1:4"), addresses(config.managementListeners()));
    assertNotNull(config.managementListeners().get(0).tls());
    assertEquals(List.of("127.0.0.1:5"), addresses(config.prometheusListeners()));
    assertEquals("/127.0.0.1:9", config.clusterAddress().toString());
    assertEquals(List.of("EXTERNAL", "PLAIN"), config.authMechanisms());
    assertEquals("guest", config.defaultUser());
    assertEquals(List.of(), config.defaultUserTags());
    assertEquals(List.of("c", "", "r"), config.defaultPermissions());
    assertEquals(Set.of(), config.loopbackUsers());
    assertEquals(Long.MAX_VALUE, config.consumerTimeoutMs());
    assertEquals(1 << 20, config.memoryLimitBytes());
    assertEquals(List.of("a@b", "c@d.e"), config.formation().peers());
    assertEquals(List.of(file), config.definitions());
    assertTrue(
        config.warnings().toString().contains("rabbitmq_mqtt is enabled: mqtt.default_user"));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          rabbit                | auth_backends, [{internal, ldap}]          | is ldap
          rabbit                | auth_mechanisms, []                        | is empty
          rabbit                | loopback_users, <<"app">>                  | must be a list
          rabbit                | default_pass, {encrypted, <<"x">>}         | is encrypted
          rabbit                | default_pass, [<<"x">>]                    | a part of default_pass
          rabbit                | ssl_options, [{verify_fun, {m, f}}]        | verify_fun
          rabbit                | tcp_listen_options, [{ip, {127,0,0,1}}]    | other interfaces
          rabbit                | credential_validator, [{min_length, 9}]    | weak passwords
          rabbit                | definitions, "a.json"                      | must be a list
          rabbit                | heartbeat, often                           | a whole number
          rabbitmq_management   | disable_basic_auth, true                   | more open
          rabbitmq_management   | ssl_config, [{sni_fun, fun m:f/1}]         | sni_fun
          rabbitmq_prometheus   | authentication, [{enabled, true}]          | more open
          rabbitmq_web_dispatch | auth_backends, [http]                      | is http
          """)
  void erlangParametersThatCannotBeObeyedAreRefused(
      String application, String parameter, String expected) throws IOException {
    Path file = write("advanced.config", "[{" + application + ",\n[{" + parameter + "}]}].");
    assertTrue(
        refusal().startsWith(file + ": line 2: ") && refusal().contains(expected), this::refusal);
  }

  @Test
  void quotesAroundAllTheFlagsDoNotTurnClusterTlsOff() throws IOException {
    variables.put(
        "RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS",
        "\"-proto_dist inet_tls -ssl_dist_opt server_certfile " + write("any", "") + "\"");

    assertTrue(AmqpConfig.load(variables).clusterTls().required());
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "\"ECDHE-RSA-AES256-GCM-SHA384:ECDHE-RSA-AES128-SHA\"",
        "[\"ECDHE-RSA-AES256-GCM-SHA384\", {ecdhe_rsa,aes_128_cbc,sha}]",
        "[{ecdhe_rsa,aes_256_gcm,aead,sha384}, {ecdhe_rsa,aes_128_cbc,sha,default_prf}]",
        "[{ecdhe_rsa,aes_256_gcm,null,sha384}, \"ECDHE-RSA-AES128-SHA\"]",
        "[#{cipher=>aes_256_gcm, key_exchange=>ecdhe_rsa, mac=>aead, prf=>sha384}, \"ECDHE-RSA-AES128-SHA\"]"
      })
  void cipherSuitesHaveAllOfErlangsForms(String ciphers) throws IOException {
    String options = "[{certfile, \"%s\"}, {ciphers, %s}]".formatted(write("any", ""), ciphers);
    write("advanced.config", "[{rabbit, [{ssl_options, " + options + "}]}].");
    variables.put(
        "RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS",
        "-proto_dist inet_tls -ssl_dist_optfile " + write("tls", "[{server, " + options + "}]."));
    AmqpConfig config = load("listeners.ssl.default = 1");

    List<String> expected =
        List.of("TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384", "TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA");
    assertEquals(expected, requireNonNull(config.listeners().get(1).tls()).cipherSuites());
    assertEquals(expected, requireNonNull(config.clusterTls().server()).cipherSuites());
  }

  @Test
  void theDefaultQueueTypeMayBeItsErlangModule() throws IOException {
    write("advanced.config", "[{rabbit, [{default_queue_type, rabbit_quorum_queue}]}].");

    assertEquals("quorum", AmqpConfig.load(variables).defaultQueueType());
  }

  @Test
  void cipherSuitesThatJavaLacksAreLeftOutUnlessNoneRemains() throws IOException {
    String keys =
        "listeners.ssl.1 = 1\nssl_options.ciphers.1 = TLS_AES_128_CCM_8_SHA256\nssl_options.certfile = "
            + write("any", "");
    AmqpConfig config = load(keys + "\nssl_options.ciphers.2 = TLS_AES_256_GCM_SHA384");

    assertEquals(
        List.of("TLS_AES_256_GCM_SHA384"),
        requireNonNull(config.listeners().get(1).tls()).cipherSuites());
    assertTrue(config.warnings().toString().contains("TLS_AES_128_CCM_8_SHA256"));
    assertEquals(
        List.of("TLS_AES_128_CCM_8_SHA256"),
        requireNonNull(load(keys).listeners().get(1).tls()).cipherSuites());
  }

  @Test
  void variablesOfOldImagesAreRefused() {
    variables.put("RABBITMQ_SSL_CERTFILE", "/cert.pem");

    assertTrue(refusal().contains("Set ssl_options.*"), this::refusal);
  }

  @Test
  void secondNodeOfTheClusteringTutorial() throws IOException {
    write(
        "rabbitmq-env.conf",
        "NODENAME=ignored\nexport MNESIA_BASE=\"$HOME/`hostname -s`\" # why\nNODE_PORT=5673");
    variables.put("RABBITMQ_NODENAME", "hare");
    variables.put(
        "RABBITMQ_SERVER_START_ARGS",
        "+S 2 -rabbitmq_management listener [{port,15673}] -rabbit consumer_timeout undefined -setcookie abc");

    AmqpConfig config = AmqpConfig.load(variables);

    assertEquals(Path.of("/home/r/box/hare@box"), config.dataDir());
    assertEquals(List.of("*:5673"), addresses(config.listeners()));
    assertEquals(List.of("*:15673"), addresses(config.managementListeners()));
    assertEquals(25673, config.clusterPort());
    assertEquals(Long.MAX_VALUE, config.consumerTimeoutMs());
    assertEquals("abc", config.cookie());
    assertEquals(List.of(), config.warnings());
  }

  @Test
  void listenersAndTls() throws IOException {
    Path pem = write("any.pem", "");
    AmqpConfig config =
        load(
            """
            listeners.tcp.a = 127.0.0.1:1
            listeners.tcp.b = ::1:2
            listeners.ssl.default = 3
            ssl_options.certfile = PEM
            ssl_options.cacertfile = PEM
            ssl_options.verify = verify_peer
            ssl_options.fail_if_no_peer_cert = false
            ssl_options.versions.1 = tlsv1.2
            ssl_options.ciphers.1 = ECDHE-RSA-AES256-GCM-SHA384
            management.ssl.port = 4
            management.ssl.certfile = PEM
            """
                .replace("PEM", pem.toString()));

    assertEquals(List.of("127.0.0.1:1", "0:0:0:0:0:0:0:1:2", "*:3"), addresses(config.listeners()));
    assertNull(config.listeners().get(0).tls());
    TlsSettings tls = requireNonNull(config.listeners().get(2).tls());
    assertEquals(ClientCertificates.WANTED, tls.clientCertificates());
    assertEquals(List.of("TLSv1.2"), tls.protocols());
    assertEquals(List.of("TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384"), tls.cipherSuites());
    assertEquals(
        List.of("*:4"), addresses(config.managementListeners()), "no plain listener beside TLS");
  }

  @Test
  void besideABrokerManagementIsOnUntilAFileSaysOtherwise() throws IOException {
    AmqpConfig config = AmqpConfig.besideBroker(null, root.resolve("data"), variables);
    assertTrue(config.plugins().contains(Plugins.MANAGEMENT));

    Plugins.write(config.enabledPluginsFile(), Set.of(Plugins.PROMETHEUS));

    assertEquals(
        "[rabbitmq_prometheus].\n", Files.readString(root.resolve("data/enabled_plugins")));
    assertFalse(config.reload().plugins().contains(Plugins.MANAGEMENT));
  }

  @Test
  void rabbitMqsDataDirectoryIsRefused() throws IOException {
    AmqpConfig config = AmqpConfig.load(variables);
    config.checkDataDir();
    Files.createDirectories(config.dataDir().resolve("msg_stores"));

    assertThrows(ConfigException.class, config::checkDataDir);
  }

  @Test
  void sampleFileIsValidWithEveryKeyUncommented() throws IOException {
    String sample = Files.readString(Path.of("../../../config/rabbitmq.conf"));
    String uncommented =
        sample.replaceAll("(?m)^#(?=\\w)", "").replaceAll("/etc/\\S+", write("any", "").toString());
    variables.put("ADMIN_PASSWORD", "p");

    assertEquals(List.of(), load(uncommented).warnings());
  }

  @Test
  void readsStaticShovels() throws IOException {
    write("enabled_plugins", "[rabbitmq_shovel_management].");
    write(
        "advanced.config",
        """
        [{amqp_client, [{ssl_options, [{verify, verify_none}]}]},
         {rabbitmq_shovel, [{topology, [{predeclared, true}]}, {shovels, [
          {one, [{source, [{uris, ["amqps://u%40x:p+@ss@old_host/a%2Fb?heartbeat=5"]}, {queue, <<"q">>},
                           {declarations, [{'queue.declare', [{queue, <<"q">>}, durable,
                                            {arguments, [{<<"x-message-ttl">>, long, 60000}]}]}]}]},
                 {destination, [{uris, ["amqp://"]}, {publish_fields, [{routing_key, <<"k">>}]}]},
                 {reconnect_delay, 2.5}, {prefetch_count, 1}]},
          {two, [{source, [{protocol, amqp10}]}, {destination, []}]}]}]}].
        """);

    AmqpConfig config = load("");

    assertTrue(config.plugins().containsAll(List.of(Plugins.SHOVEL, Plugins.MANAGEMENT)));
    assertTrue(config.shovelsPredeclared());
    List<String> later = new ArrayList<>();
    ShovelSettings shovels = config.shovels(later::add);
    assertEquals(Map.of("verify", "verify_none"), shovels.tlsOptions());
    assertEquals(2, config.warnings().size(), config.warnings()::toString);
    assertTrue(
        config.warnings().get(0).contains("line 3: the shovel one ignores [prefetch_count]"));
    assertTrue(config.warnings().get(1).contains("AMQP 1.0 is not supported"));
    assertEquals(List.of(), later);
    write("enabled_plugins", "[].");
    load("").shovels(later::add);
    assertEquals(config.warnings(), later, "When the plug-in is enabled after the start");
    assertEquals(1, shovels.shovels().size());
    ShovelConfig one = shovels.shovels().get(0);
    AmqpUri uri = one.source().side().uris().get(0);
    assertEquals(
        "u@x p+@ss old_host:5671 a/b amqps://old_host/a%2Fb",
        String.join(" ", uri.user(), uri.password(), "" + uri.address(), uri.vhost(), "" + uri));
    assertEquals(
        List.of(
            new QueueMethod.Declare(
                "q",
                false,
                true,
                false,
                false,
                false,
                FieldTable.EMPTY.with("x-message-ttl", FieldValue.of(60_000)))),
        one.source().side().declarations());
    assertEquals(
        "ON_CONFIRM 2500 null k",
        "%s %d %s %s"
            .formatted(
                one.ackMode(),
                one.reconnectDelayMs(),
                one.destination().exchange(),
                one.destination().routingKey()));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          {uris, ["amqp://"]}                                        | the source of the shovel s needs queue
          {queue, <<"q">>}, {uris, []}                               | uris is empty
          {queue, <<"q">>}, {uris, ["amqp://u:1/secret@h"]}          | must be percent-encoded
          {queue, <<"q">>}, {uris, ["amqp://u:secret%@h"]}           | must be written %25
          {queue, <<"q">>}, {uris, ["amqp://u:secret?@h"]}           | HOST:PORT
          {queue, <<"q">>}, {uris, [{encrypted, <<"secret">>}]}      | is encrypted
          {queue, <<"q">>}, {broker, "amqp://"}, {declarations, ['queue.decalre']} | not a method
          {queue, <<"q">>}, {broker, "amqp://"}, {declarations, [{'queue.bind', [durable]}]} | no field durable
          """)
  void namesTheLineOfABadShovel(String source, String expected) throws IOException {
    write("enabled_plugins", "[rabbitmq_shovel].");
    write(
        "advanced.config",
        "[{rabbitmq_shovel, [{shovels, [{s, [{destination, [{uris, [\"amqp://\"]}]},\n{source, ["
            + source
            + "]}]}]}]}].");

    assertTrue(refusal().contains("advanced.config: line 2: "), this::refusal);
    assertTrue(refusal().contains(expected), this::refusal);
    assertFalse(refusal().contains("secret"), this::refusal);
  }

  @Test
  void readsTheKeysOfMqttAndStomp() throws IOException {
    write("enabled_plugins", "[rabbitmq_web_mqtt,rabbitmq_web_stomp].");
    AmqpConfig config =
        load(
            """
            mqtt.default_user = device
            mqtt.subscription_ttl = 1800000
            mqtt.prefetch = 100000
            mqtt.listeners.ssl = none
            mqtt.tcp_listen_options.nodelay = true
            mqtt.tcp_listen_options.linger.on = true
            stomp.listeners.tcp = none
            stomp.num_acceptors.tcp = 10
            web_mqtt.tcp.listener = 127.0.0.1:2
            web_mqtt.ssl.listener = none
            web_mqtt.allow_origins.1 = https://app.example:443/
            web_mqtt.ws_opts.compress = true
            web_stomp.port = 3
            web_stomp.cowboy_opts.max_keepalive = 10
            web_stomp.ssl.backlog = 1024
            web_stomp.ssl.certfile = FILE
            """
                .replace("FILE", write("server.pem", "").toString()));

    PluginKeys keys = config.pluginKeys();
    assertEquals(
        List.of("*:1883", "127.0.0.1:2", "*:3", "*:15673"),
        addresses(keys.listeners(config.plugins())));
    assertEquals("device", keys.mqtt().anonymousUser());
    assertEquals(1800, keys.mqtt().maxSessionSeconds());
    assertEquals(65_535, keys.mqtt().prefetch());
    assertEquals(
        List.of("https://app.example"),
        requireNonNull(keys.port(Plugins.WEB_MQTT).web()).origins());
    assertEquals(4, config.warnings().stream().filter(line -> line.contains("they tune")).count());
  }

  @Test
  void readsTheErlangTermsOfMqttAndStomp() throws IOException {
    write("enabled_plugins", "[rabbitmq_web_mqtt,rabbitmq_web_stomp].");
    write(
        "advanced.config",
        """
        [{rabbitmq_mqtt, [{allow_anonymous, false}, {subscription_ttl, undefined}, {ssl_listeners, []},
                          {tcp_listeners, [{"127.0.0.1", 1}]}, {tcp_listen_options, [binary, {packet, raw}]},
                          {message_interceptors, [{rabbit_mqtt_msg_interceptor_client_id, #{}}]}]},
         {rabbitmq_stomp, [{default_user, [{login, "u"}, {passcode, "p"}]}, {trailing_lf, true}]},
         {rabbitmq_web_mqtt, [{tcp_config, []}, {ssl_config, []}]},
         {rabbitmq_web_stomp, [{tcp_config, [{port, 2}, {ip, {127,0,0,1}}]},
                               {cowboy_ws_opts, [{max_frame_size, 500}]}]}].
        """);
    AmqpConfig config = load("mqtt.listeners.tcp.1 = 9");

    PluginKeys keys = config.pluginKeys();
    assertEquals(Set.copyOf(Plugins.PROTOCOLS), config.plugins(), config.warnings()::toString);
    assertEquals(
        List.of("127.0.0.1:1", "*:61613", "127.0.0.1:2"),
        addresses(keys.listeners(config.plugins())));
    assertFalse(keys.mqtt().allowAnonymous());
    assertTrue(keys.mqtt().annotatesClientId());
    assertEquals(MqttConfig.FOREVER, keys.mqtt().maxSessionSeconds());
    assertEquals("u:p", keys.stomp().defaultUser() + ":" + keys.stomp().defaultPassword());
    assertEquals(500, requireNonNull(keys.port(Plugins.WEB_STOMP).web()).maxFrameBytes());
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          mqtt.allow_anonymus = false             | Did you mean mqtt.allow_anonymous?
          mqtt.prefetch = many                    | must be a whole number
          mqtt.listeners.ssl.1 = 8883             | needs ssl_options.certfile
          mqtt.listeners.tcp.1 = 127.0.0.1:5672   | rabbitmq_mqtt and AMQP both have the port 5672
          web_mqtt.tcp.port = 1883                | rabbitmq_web_mqtt and rabbitmq_mqtt both have
          web_mqtt.allow_origins.1 = app.example  | one origin
          web_mqtt.ws_path = ws                   | starts with /
          {tcp_listeners, 1883}                   | must be a list
          {tcp_listen_options, [{ip, {1,2,3,4}}]} | open on other interfaces
          """)
  void wrongKeyStopsOnlyItsPluginUnlessAnOptionAsksForIt(String line, String expected)
      throws IOException {
    if (line.startsWith("{")) {
      write("advanced.config", "[{rabbitmq_mqtt, [" + line + "]}].");
    } else {
      write("rabbitmq.conf", line);
    }
    assertFalse(AmqpConfig.load(variables).warnings().toString().contains(expected));

    write("enabled_plugins", "[rabbitmq_web_mqtt,rabbitmq_stomp].");
    AmqpConfig config = AmqpConfig.load(variables);
    assertEquals(
        line.startsWith("web") ? Set.of(Plugins.MQTT, Plugins.STOMP) : Set.of(Plugins.STOMP),
        config.plugins());
    assertTrue(config.warnings().toString().contains(expected), config.warnings()::toString);

    variables.put(Plugins.FIXED_VARIABLE, Plugins.WEB_MQTT);
    assertTrue(refusal().contains(expected), this::refusal);
  }

  private AmqpConfig load(String text) throws IOException {
    write("rabbitmq.conf", text);
    return AmqpConfig.load(variables);
  }

  private String refusal() {
    return String.valueOf(
        assertThrows(ConfigException.class, () -> AmqpConfig.load(variables)).getMessage());
  }

  private Path write(String name, String text) throws IOException {
    Path file = root.resolve("etc/rabbitmq").resolve(name);
    Files.createDirectories(file.resolveSibling(""));
    return Files.writeString(file, text);
  }

  private static List<String> addresses(List<Listener> listeners) {
    return listeners.stream()
        .map(Listener::address)
        .map(
            a -> (a.getAddress().isAnyLocalAddress() ? "*" : a.getHostString()) + ":" + a.getPort())
        .toList();
  }
}
