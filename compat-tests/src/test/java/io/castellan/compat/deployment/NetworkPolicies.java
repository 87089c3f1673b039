package io.castellan.compat.deployment;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import java.util.Map;

/**
 * Decides whether rendered NetworkPolicies allow a connection. It knows the operator In, and
 * ipBlocks of one address.
 */
record NetworkPolicies(List<YamlNode> policies) {
  private static final String NAMESPACE = "streams";

  /** A pod, or with an empty namespace an address outside the pod network. */
  record NetworkPeer(String namespace, YamlNode labels, String address) {
    static NetworkPeer pod(String namespace, String labels) {
      return new NetworkPeer(namespace, YamlNode.parse(labels), "");
    }

    static NetworkPeer host(String address) {
      return new NetworkPeer("", new YamlNode(null), address);
    }

    /** Returns a pod of a Pod, StatefulSet, Deployment, Job or CronJob. */
    static NetworkPeer of(YamlNode workload) {
      for (String key : List.of("jobTemplate", "template")) {
        if (workload.get("spec", key).exists()) {
          return of(workload.get("spec", key));
        }
      }
      return new NetworkPeer(NAMESPACE, workload.get("metadata", "labels"), "");
    }
  }

  boolean allow(NetworkPeer from, NetworkPeer to, String protocol, int port) {
    YamlNode wanted = new YamlNode(Map.of("protocol", protocol, "port", port));
    return permit(from, "egress", "to", to, wanted) && permit(to, "ingress", "from", from, wanted);
  }

  private boolean permit(
      NetworkPeer pod, String direction, String peersKey, NetworkPeer other, YamlNode port) {
    boolean isolated = false;
    for (YamlNode policy : policies) {
      YamlNode spec = policy.get("spec");
      if (pod.namespace().equals(policy.get("metadata", "namespace").text())
          && selects(spec.get("podSelector"), pod.labels())
          && spec.get("policyTypes").texts().stream().anyMatch(direction::equalsIgnoreCase)) {
        isolated = true;
        for (YamlNode rule : spec.get(direction).items()) {
          List<YamlNode> ports = rule.get("ports").items();
          List<YamlNode> peers = rule.get(peersKey).items();
          if ((ports.isEmpty() || ports.contains(port))
              && (peers.isEmpty() || peers.stream().anyMatch(peer -> matches(peer, other)))) {
            return true;
          }
        }
      }
    }
    return !isolated;
  }

  private static boolean matches(YamlNode peer, NetworkPeer other) {
    if (peer.get("ipBlock").exists() || other.namespace().isEmpty()) {
      return (other.address() + "/32").equals(peer.get("ipBlock", "cidr").value());
    }
    YamlNode namespaces = peer.get("namespaceSelector");
    return selects(peer.get("podSelector"), other.labels())
        && (namespaces.exists()
            ? selects(
                namespaces, new YamlNode(Map.of("kubernetes.io/metadata.name", other.namespace())))
            : other.namespace().equals(NAMESPACE));
  }

  static boolean selects(YamlNode selector, YamlNode labels) {
    for (YamlNode expression : selector.get("matchExpressions").items()) {
      assertEquals("In", expression.get("operator").text());
      if (!expression.get("values").items().contains(labels.get(expression.get("key").text()))) {
        return false;
      }
    }
    return labels
        .entries()
        .entrySet()
        .containsAll(selector.get("matchLabels").entries().entrySet());
  }
}
