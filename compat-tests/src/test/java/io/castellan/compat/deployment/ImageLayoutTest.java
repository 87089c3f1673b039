package io.castellan.compat.deployment;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.castellan.compat.harness.BinScriptsFixture;
import io.castellan.compat.harness.CastellanLauncher;
import io.castellan.compat.harness.ReadinessProbe;
import io.castellan.compat.harness.TestServer;
import io.castellan.testing.Await;
import io.castellan.testing.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs start scripts that were written for other images against the files that install.sh creates.
 * It needs root, but no built image.
 */
@EnabledOnOs(OS.LINUX)
class ImageLayoutTest {
  private static final Duration TIMEOUT = Duration.ofMinutes(3);
  private static final String KRAFT =
      """
      export KAFKA_NODE_ID=1 KAFKA_PROCESS_ROLES=broker,controller CLUSTER_ID=from-variable
      export KAFKA_LISTENERS=PLAINTEXT://localhost:$PORT,CONTROLLER://localhost:$OTHER_PORT
      export KAFKA_CONTROLLER_LISTENER_NAMES=CONTROLLER KAFKA_CONTROLLER_QUORUM_VOTERS=1@localhost:$OTHER_PORT
      """;

  private final Path directory;
  private final int port = FreePorts.free();

  ImageLayoutTest(@TempDir Path directory) {
    this.directory = directory;
  }

  @BeforeEach
  void createInstallation() throws IOException {
    assumeTrue(
        ExternalCommand.of("unshare", "--mount", "--pid", "--fork", "true").succeeds(),
        "Namespaces need root");
    Path home = CastellanLauncher.home();
    for (Path dir : new Path[] {home, directory, Path.of(System.getProperty("user.home"))}) {
      assumeTrue(
          Files.getFileStore(dir).equals(Files.getFileStore(Path.of("/"))),
          "An overlay of / does not show " + dir);
    }
    BinScriptsFixture.create(Files.createDirectory(directory.resolve("home")));
    Files.createDirectory(directory.resolve("scratch"));
    Files.createDirectory(directory.resolve("init"));
  }

  @Test
  void storageIsFormattedByLineAppendedToConfigure() throws IOException {
    String output =
        awaitBroker(
            KRAFT
                + """
                . /etc/confluent/docker/bash-config
                sed -i /KAFKA_ZOOKEEPER_CONNECT/d /etc/confluent/docker/configure
                echo 'kafka-storage format -g -t from-script -c /etc/kafka/kafka.properties' >>/etc/confluent/docker/configure
                /etc/confluent/docker/configure
                KAFKA_LOG4J_ROOT_LOGLEVEL=OFF /etc/confluent/docker/launch
                """);

    assertTrue(output.contains("broker started id=1 cluster=from-script"), output);
  }

  /** This start also shows what Strimzi costs others: its ports and threads need its classes. */
  @Test
  void runUsesPropertiesThatEnsureHasEditedAndLoadsNothingOfStrimzis() throws IOException {
    String output =
        awaitBroker(
            KRAFT
                + """
                export KAFKA_OPTS=-Xlog:class+load:stdout:none
                echo 'echo cluster.id=edited >>/etc/kafka/kafka.properties' >/etc/confluent/docker/ensure
                echo /etc/confluent/docker/run >/opt/kafka/start.sh
                sh /opt/kafka/start.sh
                """);

    assertTrue(output.contains("broker started id=1 cluster=edited"), output);
    assertTrue(output.contains("io.castellan.server.Node source:"), "The JVM lists its classes");
    assertEquals(
        List.of(),
        output
            .lines()
            .filter(line ->
                line.matches(
                    "io\\.(prometheus\\.|castellan\\.server\\.strimzi\\.|\\S+\\.StrimziReporter ).*"))
            .toList());
  }

  /** The operator's ports are fixed, so the script has a network namespace of its own. */
  @Test
  void strimzisScriptsStartANodeWithTheOperatorsFilesAndVariables() throws IOException {
    Path home = CastellanLauncher.home();
    Path pod =
        home.resolve(
            "compat-tests/src/test/resources/io/castellan/compat/deployment/strimzi-pod.sh");

    String output =
        script(
                "exec unshare --net bash " + pod + " " + home.resolve("server/target/agents-lib"),
                "0")
            .output();

    assertEquals(
        """
        live 0
        unready 7
        ready 0
        {"brokerState":3}
        without a certificate 000
        broker_state 3.0
        -Xmx300m
        -Dfrom.user=yes
        -XX:MaxGCPauseMillis=33
        -Dcom.sun.management.jmxremote.authenticate=true
        JMX 0
        OPERATORS-LAYOUT broker started id=7 cluster=MkU3OEVBNTcwNTJENDM2Qg
        Using Serial
        exit 143
        unready 7
        """,
        output);
  }

  @Test
  void launchUsesZooKeeperThatScriptHasStarted() throws IOException {
    String output =
        awaitBroker(
            """
            printf 'clientPort=%s\\ndataDir=/var/lib/zookeeper/data\\nadmin.enableServer=false\\n' $OTHER_PORT >zookeeper.properties
            zookeeper-server-start zookeeper.properties &
            export KAFKA_BROKER_ID=4 KAFKA_ZOOKEEPER_CONNECT=localhost:$OTHER_PORT
            export KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://localhost:$PORT KAFKA_ZOOKEEPER_CONNECTION_TIMEOUT_MS=120000
            . /etc/confluent/docker/bash-config && /etc/confluent/docker/configure && /etc/confluent/docker/launch
            """);

    assertTrue(output.contains("[KafkaServer id=4] started"), output);
  }

  @Test
  void initScriptsRunOnceAndCommandsSupplyValues() throws IOException {
    Files.writeString(directory.resolve("init/1.sh"), "echo sourced; export KAFKA_BROKER_RACK=r\n");
    initScript("2.sh", "#!/bin/sh\necho executed in $KAFKA_BROKER_RACK\n");

    String output =
        script(
                """
                mkdir stub && printf '#!/bin/sh\\necho "$KAFKA_BROKER_ID $KAFKA_LISTENERS"\\n' >stub/castellan && chmod +x stub/castellan
                export PATH=$PWD/stub:$PATH BROKER_ID_COMMAND='echo pod-7 | cut -d- -f2' HOSTNAME_COMMAND='echo a'
                export KAFKA_LISTENERS='A://_{HOSTNAME_COMMAND}:1'
                /opt/bitnami/scripts/kafka/entrypoint.sh /opt/bitnami/scripts/kafka/run.sh && /entrypoint.sh /run.sh
                """)
            .output();

    assertEquals(
        "sourced\nexecuted in r\n7 A://a:1\n7 A://a:1\n",
        output.replaceAll("castellan: running.*\n", ""));
  }

  @Test
  void failingInitScriptStopsStart() throws IOException {
    initScript("bad.sh", "#!/bin/sh\nexit 3\n");

    ExternalCommand.Result result = script("castellan-entrypoint").run();

    assertEquals(1, result.exitCode());
    assertTrue(result.err().contains("bad.sh failed"), result.err());
  }

  @Test
  void jvmOptionsOfOtherImagesAreDropped() throws IOException {
    String output =
        awaitBroker(
            KRAFT
                + """
                export KAFKA_OPTS=-javaagent:/usr/share/java/cp-base-new/none.jar=1:a.yml JVMFLAGS=-XX:+PrintGCDateStamps
                KAFKA_JVM_PERFORMANCE_OPTS='-XX:+UseConcMarkSweepGC -XX:MaxPermSize=1m -XX:-UseBiasedLocking -XX:MaxRAMFraction=2' castellan-entrypoint
                """);

    assertTrue(output.contains("-XX:+UseConcMarkSweepGC is ignored"), output);
  }

  /**
   * What a compose file for rabbitmq:management does. Unlike the other tests, it starts as root.
   */
  @Test
  void rabbitMqTargetRunsWithRabbitMqsVariables() throws IOException {
    String output =
        script(
                """
                export RABBITMQ_DEFAULT_USER=admin RABBITMQ_DEFAULT_PASS=secret RABBITMQ_NODENAME=image@localhost RABBITMQ_DIST_PORT=$OTHER_PORT
                printf '%s\\n' castellan.default_ip=127.0.0.1 listeners.tcp.default=$PORT management.tcp.port=0 prometheus.tcp.port=0 >/etc/rabbitmq/rabbitmq.conf
                docker-entrypoint.sh rabbitmq-server >log 2>&1 &
                until castellan-health >/dev/null; do kill -0 $! || { cat log; exit 1; }; sleep 0.1; done
                rabbitmqctl -q --no-table-headers list_users 2>&1
                stat -c '%u %n' /proc/$! /var/lib/rabbitmq/.erlang.cookie /var/lib/rabbitmq/mnesia/* | sed "s|/$!||" | grep -v pid
                grep -o 'Server startup complete' log
                """,
                "0")
            .output();

    assertEquals(
        """
        admin\t[administrator]
        1000 /proc
        1000 /var/lib/rabbitmq/.erlang.cookie
        1000 /var/lib/rabbitmq/mnesia/image@localhost
        Server startup complete
        """,
        output);
  }

  /** What a StatefulSet for the official ZooKeeper image does in its command. */
  @Test
  void zkServerUsesTheFilesThatACommandWritesToConf() throws IOException {
    String output =
        script(
                """
                printf '%s\\n' clientPort=$PORT dataDir=/data admin.enableServer=false >/conf/zoo.cfg
                echo 'JVMFLAGS=-Dzookeeper.4lw.commands.whitelist=srvr,conf' >/conf/java.env
                chown -R zookeeper:zookeeper /conf /data /datalog /logs || exit
                zkServer.sh start-foreground >/logs/out 2>&1 &
                until zkServer.sh status >/dev/null 2>&1; do kill -0 $! || { cat /logs/out; exit 1; }; sleep 0.1; done
                bash -c 'exec 3<>/dev/tcp/127.0.0.1/$PORT; printf conf >&3; grep ^dataDir= <&3'
                """)
            .output();

    assertEquals("dataDir=/data/version-2\n", output);
  }

  /** The target has these variables, and starts as root. */
  @Test
  void zooKeeperTargetAddsAppendedKeysToTheVariables() throws IOException {
    String output =
        script(
                """
                export ZOO_CONF_DIR=/conf ZOO_DATA_DIR=/data ZOO_DATA_LOG_DIR=/datalog ZOO_LOG_DIR=/logs
                export ZOO_PORT=$PORT ZOO_ADMINSERVER_ENABLED=false
                echo maxClientCnxns=7 >>/conf/zoo.cfg
                chown root /data; chmod 755 /data
                /docker-entrypoint.sh zkServer.sh start-foreground >log 2>&1 &
                until castellan-health >/dev/null; do kill -0 $! || { cat log; exit 1; }; sleep 0.1; done
                bash -c 'exec 3<>/dev/tcp/127.0.0.1/$PORT; printf conf >&3; grep -E "^(dataLogDir|maxClientCnxns)=" <&3'
                stat -c %u /proc/$!
                """,
                "0")
            .output();

    assertEquals("dataLogDir=/data/version-2\nmaxClientCnxns=7\n1000\n", output);
  }

  /** A compose file's registry, which starts before its broker, and the checks of its clients. */
  @Test
  void registryRunsAloneAndCubWaitsForIt() throws IOException {
    String output =
        script(
                "HTTP=%d\n".formatted(FreePorts.free())
                    + """
                    export no_proxy='*'
                    cd /etc/schema-registry
                    printf 'ann: secret,admin\\nbob: secret,guest\\n' >users
                    echo 'R { org.eclipse.jetty.jaas.spi.PropertyFileLoginModule required file="/etc/schema-registry/users"; };' >jaas
                    SCHEMA_REGISTRY_KAFKASTORE_BOOTSTRAP_SERVERS=localhost:$PORT SCHEMA_REGISTRY_LISTENERS=http://127.0.0.1:$HTTP \
                    SCHEMA_REGISTRY_AUTHENTICATION_METHOD=BASIC SCHEMA_REGISTRY_AUTHENTICATION_REALM=R SCHEMA_REGISTRY_AUTHENTICATION_ROLES=admin \
                    SCHEMA_REGISTRY_OPTS=-Djava.security.auth.login.config=$PWD/jaas /etc/confluent/docker/run >log 2>&1 &
                    registry=$!
                    until castellan-health | grep -o 'waiting for its brokers'; do kill -0 $! || { cat log; exit 1; }; sleep 0.2; done
                    dub wait 127.0.0.1 $HTTP 0; echo closed $?
                    (
                    """
                    + KRAFT
                    + """
                    CASTELLAN_READY_FILE=/tmp/broker.$PORT castellan-entrypoint >/dev/null 2>&1 &
                    )
                    KAFKA_OPTS=-javaagent:/absent.jar KAFKA_HEAP_OPTS=-Xms9t JAVA_TOOL_OPTIONS=-Xms9t cub kafka-ready -b localhost:$PORT 1 120; echo kafka $?
                    cub sr-ready 127.0.0.1 $HTTP 120 --username ann --password secret; echo registry $?
                    cub sr-ready 127.0.0.1 $HTTP 0; echo anonymous $?
                    cub sr-ready 127.0.0.1; echo usage $?
                    cub ensure-topic a b 1 2>&1 | grep -o 'Use kafka-topics'
                    cub listeners 'A://a:1,B://[::1]:2'
                    dub wait 127.0.0.1 $HTTP 9 && dub path users readable && dub ensure-atleast-one UNSET PORT && ! dub ensure UNSET; echo dub $?
                    for login in ann:wrong bob:secret ann:secret; do
                      curl -s -o /dev/null -w '%{http_code}\\n' -u $login -d '{"schema":"\\"int\\""}' 127.0.0.1:$HTTP/subjects/a/versions
                    done
                    until castellan-health started >/dev/null; do sleep 0.2; done
                    grep -o 'Server started, listening for requests' log
                    kill $registry; wait $registry
                    printf '%s\\n' listeners=http://127.0.0.1:$HTTP kafkastore.bootstrap.servers=localhost:$PORT >file
                    LOG_DIR=$PWD schema-registry-start -daemon file && cub sr-ready 127.0.0.1 $HTTP 120 && curl -s 127.0.0.1:$HTTP/subjects
                    schema-registry-stop && ! curl -s 127.0.0.1:$HTTP && dub wait localhost $PORT 9; echo " stopped $?"
                    """)
            .output();

    assertEquals(
        """
        waiting for its brokers
        closed 1
        kafka 0
        registry 0
        anonymous 1
        usage 2
        Use kafka-topics
        A://0.0.0.0:1,B://0.0.0.0:2
        dub 0
        401
        403
        200
        Server started, listening for requests
        ["a"] stopped 0
        """,
        output);
  }

  private void initScript(String name, String text) throws IOException {
    Files.setPosixFilePermissions(
        Files.writeString(directory.resolve("init").resolve(name), text),
        PosixFilePermissions.fromString("rwxr-xr-x"));
  }

  private String awaitBroker(String commands) throws IOException {
    try (TestServer server =
        TestServer.start(
            "castellan", script(commands).words(), directory, Map.of(), () -> true, TIMEOUT)) {
      try {
        Await.until(
            "the ready line",
            TIMEOUT,
            () -> !server.isAlive() || server.output().contains("Kafka Server started"));
        assertTrue(server.isAlive(), server::output);
        assertTrue(ReadinessProbe.kafka(port).isReady(), server::output);
        assertFalse(server.output().contains("Permission denied"), server::output);
        return server.output();
      } finally {
        server.kill(); // unshare ignores SIGTERM.
      }
    }
  }

  private ExternalCommand script(String commands) {
    return script(commands, "1000");
  }

  private ExternalCommand script(String commands, String uid) {
    Path home = CastellanLauncher.home();
    Path resources = home.resolve("compat-tests/src/test/resources/io/castellan/compat/deployment");
    return ExternalCommand.of("unshare", "--mount", "--pid", "--kill-child", "bash")
        .with(resources.resolve("run-in-layout.sh").toString())
        .with(directory.resolve("scratch").toString(), directory.resolve("home").toString())
        .with(home.resolve("config/docker").toString(), directory.resolve("init").toString(), uid)
        .with("PORT=" + port, "OTHER_PORT=" + FreePorts.free(), "sh", "-c", commands)
        .withTimeout(TIMEOUT);
  }
}
