package io.castellan.server.tool.init;

import io.castellan.server.command.UserCommand;
import io.castellan.server.config.env.PropertiesEscapes;
import io.castellan.server.tool.init.PlannedNode.Port;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * The texts of a cluster's config files. Names and passwords have no characters that need quoting.
 */
final class ConfigTemplates {
  static final String NODE_USER = UserCommand.NODE_USER;

  private final ClusterPlan plan;

  ConfigTemplates(ClusterPlan plan) {
    this.plan = plan;
  }

  /**
   * Returns a node's config files by name.
   *
   * @param adminCredential the administrator's stored SCRAM credential, which only controllers get
   */
  Map<String, String> node(PlannedNode node, String adminCredential) {
    Map<String, String> files = new TreeMap<>();
    files.put(
        "server.properties",
        identity(node) + security(node, adminCredential) + replication() + services(node));
    files.put(
        "console.properties",
        """
        # The login with which the console samples its history and checks its alerts. Its users log in as themselves.
        castellan.paths.relative.to.config=true
        security.protocol=SASL_SSL
        sasl.mechanism=SCRAM-SHA-512
        sasl.jaas.config=%s
        ssl.truststore.type=PEM
        ssl.truststore.location=ca.pem
        """
            .formatted(scramLogin(NODE_USER, plan.nodePassword())));
    if (plan.hasAmqp()) {
      files.put(
          "rabbitmq.conf",
          amqp(node)
              + (plan.mqtt() ? plugin("mqtt", node, Port.MQTT, Port.WEB_MQTT) : "")
              + (plan.stomp() ? plugin("stomp", node, Port.STOMP, Port.WEB_STOMP) : ""));
      files.put(
          "rabbitmq-env.conf",
          """
          # rabbitmqctl finds this node if RABBITMQ_CONF_ENV_FILE names this file.
          NODENAME=%s
          DIST_PORT=%s
          ERLANG_COOKIE=%s
          """
              .formatted(node.amqpName(), node.address(Port.AMQP_TOOLS).port(), plan.amqpCookie()));
    }
    return files;
  }

  /** Returns the administrator's client properties, which refer to no other file. */
  Map<String, String> profile(String password, String authorities) {
    Map<String, String> keys = new LinkedHashMap<>();
    String oneLine = authorities.strip().replace('\n', ' ');
    keys.put("bootstrap.servers", bootstrapServers());
    keys.put("security.protocol", "SASL_SSL");
    keys.put("sasl.mechanism", "SCRAM-SHA-512");
    keys.put("sasl.jaas.config", scramLogin(plan.admin(), password));
    keys.put("ssl.truststore.type", "PEM");
    keys.put("ssl.truststore.certificates", oneLine);
    keys.put("schema.registry.url", urls(Port.REGISTRY));
    keys.put("basic.auth.credentials.source", "USER_INFO");
    keys.put("basic.auth.user.info", plan.admin() + ":" + password);
    keys.put("schema.registry.ssl.truststore.type", "PEM");
    keys.put("schema.registry.ssl.truststore.certificates", oneLine);
    keys.put("castellan.console.url", plan.nodes().get(0).url(Port.CONSOLE));
    keys.put("castellan.console.user.info", plan.admin() + ":" + password);
    if (plan.hasAmqp()) {
      keys.put("amqp.url", urls(Port.MANAGEMENT));
      keys.put("amqp.user", plan.admin());
      keys.put("amqp.password", plan.amqpPassword());
    }
    return keys;
  }

  String librdkafka(String password, Path authorities) {
    return """
    # The administrator's login for kcat -F, and for other clients that use librdkafka.
    bootstrap.servers=%s
    security.protocol=SASL_SSL
    sasl.mechanism=SCRAM-SHA-512
    sasl.username=%s
    sasl.password=%s
    ssl.ca.location=%s
    """
        .formatted(bootstrapServers(), plan.admin(), password, authorities);
  }

  private String identity(PlannedNode node) {
    String voters =
        plan.nodes().stream()
            .filter(plan::isController)
            .map(voter -> voter.id() + "@" + voter.address(Port.CONTROLLER))
            .collect(Collectors.joining(","));
    return """
    # Written by castellan init, and yours to edit. It holds passwords. See docs/guide/security.md.
    castellan.paths.relative.to.config=true

    cluster.id=%s
    node.id=%s
    process.roles=%s
    controller.quorum.voters=%s

    # The first start formats this directory.
    log.dirs=%s

    listeners=BROKER://%s%s
    advertised.listeners=BROKER://%s
    listener.security.protocol.map=BROKER:SASL_SSL,CONTROLLER:SASL_SSL
    inter.broker.listener.name=BROKER
    controller.listener.names=CONTROLLER
    """
        .formatted(
            plan.id(),
            node.id(),
            plan.roles(node),
            voters,
            plan.dataDir().isEmpty()
                ? "data"
                : PropertiesEscapes.escape(plan.dataDir() + "/" + node.name()),
            node.bound(Port.KAFKA),
            plan.isController(node) ? ",CONTROLLER://" + node.bound(Port.CONTROLLER) : "",
            node.address(Port.KAFKA));
  }

  private String security(PlannedNode node, String adminCredential) {
    String common =
        """

        # The node reads these files again when they change.
        ssl.keystore.type=PEM
        ssl.keystore.location=node.pem
        ssl.truststore.type=PEM
        ssl.truststore.location=ca.pem

        # Clients and brokers log in with SCRAM. Each start restores the nodes' own user.
        sasl.enabled.mechanisms=SCRAM-SHA-512,SCRAM-SHA-256
        sasl.mechanism.inter.broker.protocol=SCRAM-SHA-512
        listener.name.broker.scram-sha-512.sasl.jaas.config=%3$s
        castellan.initial.scram.users=%1$s=%2$s

        # Nodes log in to the controllers with PLAIN, so that the quorum does not depend on the users that it stores.
        sasl.mechanism.controller.protocol=PLAIN
        listener.name.controller.sasl.enabled.mechanisms=PLAIN,SCRAM-SHA-512
        listener.name.controller.plain.sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required \\
          username="%1$s" password="%2$s" user_%1$s="%2$s";

        # All other users need ACLs.
        authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer
        super.users=User:%1$s;User:%4$s
        """
            .formatted(
                NODE_USER,
                plan.nodePassword(),
                scramLogin(NODE_USER, plan.nodePassword()),
                plan.admin());
    return !plan.isController(node)
        ? common
        : common
            + """

            # The hash of the administrator's first password. Only a new cluster reads it.
            castellan.initial.scram.credentials=%s:SCRAM-SHA-512:%s
            """
                .formatted(plan.admin(), adminCredential);
  }

  private String replication() {
    return """

    # The replicas of a new topic, and how many of them a write with acks=all needs.
    default.replication.factor=%1$s
    min.insync.replicas=%2$s
    offsets.topic.replication.factor=%1$s
    transaction.state.log.replication.factor=%1$s
    transaction.state.log.min.isr=%2$s
    share.coordinator.state.topic.replication.factor=%1$s
    share.coordinator.state.topic.min.isr=%2$s
    """
        .formatted(plan.replicas(), Math.max(1, plan.replicas() - 1));
  }

  private String services(PlannedNode node) {
    return """

    # The console and the schema registry take Kafka's logins, and apply its ACLs.
    castellan.console.listener=%s
    castellan.console.ssl.keystore.type=PEM
    castellan.console.ssl.keystore.location=node.pem
    castellan.console.command.config=console.properties
    castellan.console.public.health.reasons=false
    castellan.schema.registry.listener=https://%s
    """
            .formatted(node.bound(Port.CONSOLE), node.bound(Port.REGISTRY))
        + (plan.hasAmqp()
            ? "\ncastellan.amqp.enable=true\ncastellan.amqp.config.file=rabbitmq.conf\ncastellan.amqp.node.name=%s\n"
                .formatted(node.amqpName())
            : "")
        + (plan.mqtt() ? "castellan.mqtt.enable=true\n" : "")
        + (plan.stomp() ? "castellan.stomp.enable=true\n" : "");
  }

  private String amqp(PlannedNode node) {
    String loopback = node.host().equals("localhost") ? "127.0.0.1" : node.host();
    return """
    # Written by castellan init, and yours to edit. It holds a password. See docs/guide/security.md.
    %slisteners.tcp = none
    listeners.ssl.default = %s
    ssl_options.certfile = $(CASTELLAN_CONF_DIR)/node.pem
    ssl_options.keyfile = $(CASTELLAN_CONF_DIR)/node.pem

    management.ssl.port = %s
    management.ssl.certfile = $(CASTELLAN_CONF_DIR)/node.pem
    management.ssl.keyfile = $(CASTELLAN_CONF_DIR)/node.pem
    castellan.public_health_reasons = false

    # The port for rabbitmqctl. The nodes reach each other through Kafka's listener.
    distribution.listener.interface = 127.0.0.1

    # A new cluster creates this user instead of guest.
    default_user = %s
    default_pass = %s
    anonymous_login_user = none
    """
        .formatted(
            node.isLocal() ? "castellan.default_ip = " + loopback + "\n" : "",
            node.address(Port.AMQP).port(),
            node.address(Port.MANAGEMENT).port(),
            plan.admin(),
            plan.amqpPassword());
  }

  private static String plugin(String protocol, PlannedNode node, Port tcp, Port web) {
    return """

    %1$s.listeners.tcp = none
    %1$s.listeners.ssl.default = %2$s
    web_%1$s.tcp.listener = none
    web_%1$s.ssl.port = %3$s
    web_%1$s.ssl.certfile = $(CASTELLAN_CONF_DIR)/node.pem
    web_%1$s.ssl.keyfile = $(CASTELLAN_CONF_DIR)/node.pem
    """
        .formatted(protocol, node.address(tcp).port(), node.address(web).port());
  }

  private String urls(Port port) {
    return plan.nodes().stream().map(node -> node.url(port)).collect(Collectors.joining(","));
  }

  private String bootstrapServers() {
    return plan.nodes().stream()
        .map(node -> node.address(Port.KAFKA).toString())
        .collect(Collectors.joining(","));
  }

  private static String scramLogin(String user, String password) {
    return "org.apache.kafka.common.security.scram.ScramLoginModule required username=\"%s\" password=\"%s\";"
        .formatted(user, password);
  }
}
