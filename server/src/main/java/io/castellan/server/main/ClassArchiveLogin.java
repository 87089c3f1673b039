package io.castellan.server.main;

import java.util.HashMap;
import java.util.Map;
import java.util.UUID;

/**
 * The only login of the training run's servers. They listen on loopback with the operator's rights,
 * where every other user of the machine can reach them.
 */
record ClassArchiveLogin(String password) {
  static final String USER = "training";

  private static final String PLAIN = "org.apache.kafka.common.security.plain.PlainLoginModule";
  private static final String DIGEST = "org.apache.zookeeper.server.auth.DigestLoginModule";

  static ClassArchiveLogin random() {
    return new ClassArchiveLogin(UUID.randomUUID().toString());
  }

  /** Returns the keys that require this login on the listeners with these names. */
  Map<String, String> brokerKeys(String... listeners) {
    Map<String, String> keys = new HashMap<>();
    keys.put("sasl.enabled.mechanisms", "PLAIN");
    keys.put("sasl.mechanism.inter.broker.protocol", "PLAIN");
    keys.put("security.inter.broker.protocol", "SASL_PLAINTEXT");
    for (String name : listeners) {
      keys.put("listener.name." + name + ".plain.sasl.jaas.config", module(PLAIN));
    }
    return keys;
  }

  Map<String, String> clientKeys() {
    return Map.of(
        "security.protocol", "SASL_PLAINTEXT",
        "sasl.mechanism", "PLAIN",
        "sasl.jaas.config", module(PLAIN));
  }

  /** Returns the JAAS file of the ZooKeeper server and its clients. */
  String zooKeeperJaas() {
    return "Server { %1$s };\nClient { %1$s };\n".formatted(module(DIGEST));
  }

  /** Has the options of both a client and a server. */
  private String module(String type) {
    return "%s required username=\"%2$s\" password=\"%3$s\" user_%2$s=\"%3$s\";"
        .formatted(type, USER, password);
  }

  @Override
  public String toString() {
    return "ClassArchiveLogin[hidden]";
  }
}
