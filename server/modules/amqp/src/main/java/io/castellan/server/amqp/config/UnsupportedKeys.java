package io.castellan.server.amqp.config;

import io.castellan.server.config.ConfigException;
import io.castellan.server.config.ConfigNameTypoSuggester;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Decides what happens to the keys that nothing has read. A {@code *} stands for any text. */
final class UnsupportedKeys {
  /** Keys that ask for what Castellan always does. */
  private static final String SATISFIED =
      """
      deprecated_features.permit.* log.console *tcp_listen_options.nodelay cluster_formation.node_type
      *.honor_cipher_order *.honor_ecc_order *.secure_renegotiate *.client_renegotiation
      message_interceptors.incoming.set_header_timestamp.incoming
      """;

  /** Keys that stop the start unless they are false, with the reason. */
  private static final Map<String, String> REFUSED =
      Map.of(
          "credential_validator.*",
          "weak passwords would be accepted",
          "management.disable_basic_auth management.restrictions.* management.require_auth_for_api_reference prometheus.authentication.enabled",
          "the HTTP API would be more open than configured",
          "tcp_listen_options.ip mqtt.tcp_listen_options.ip stomp.tcp_listen_options.ip *.ifaddr* *.bind_to_device *.netns kernel.inet_dist_listen_options.ip kernel.inet_default_listen_options.ip",
          "the port would be open on other interfaces. Give the listener an address",
          "*.crl_sources.* *.crl_cache.*",
          "revoked certificates would be accepted",
          "ssl_options.cert ssl_options.key.* ssl_options.psk_identity management.listener.ssl_opts.cert management.listener.ssl_opts.key.* management.listener.ssl_opts.psk_identity",
          "TLS would use other credentials. Set certfile and keyfile",
          "definitions.https.url",
          "the definitions would be missing. Download the file and set load_definitions");

  /** Keys that are ignored with a warning, with the reason. */
  private static final Map<String, String> IGNORED =
      Map.of(
          """
          credentials_obfuscation.* num_acceptors.* socket_writer.* erlang.* tcp_listen_options tcp_listen_options.* delegate_count
          default_worker_pool_size vm_memory_high_watermark_paging_ratio memory_monitor_interval
          vm_memory_calculation_strategy total_memory_available_override_value hipe_compile mnesia_*
          message_store_* msg_store_* queue_index_* lazy_queue_* background_gc_* sysmon_handler.* raft.*
          metadata_store.* classic_queue.* vhost_restart_strategy ranch_connection_max
          ssl_handshake_timeout ssl_allow_poodle_attack collect_statistics management_agent.* *.compress
          *.idle_timeout *.inactivity_timeout *.request_timeout *.shutdown_timeout *.max_keepalive
          management.delegate_count management.db_cache_multiplier
          management.rates_mode management.sample_retention_policies.* management.disable_stats
          management.enable_queue_totals definitions.hashing.* definitions.tls.*
          *.depth *.dh *.dhfile *.supported_groups.* *.reuse_sessions *.log_alert *.log_level *.bypass_pem_cache
          *.cowboy_opts.* *.hibernate_after *.handshake_timeout *.num_acceptors *.num_acceptors.*
          *.num_tcp_acceptors *.num_ssl_acceptors *.tcp_listen_options* *.ssl.backlog *.use_file_handle_cache
          mqtt.retained_message_store_dets_sync_interval
          """,
          "they tune RabbitMQ's runtime",
          "cluster_formation.k8s.*",
          "peer discovery does not use the Kubernetes API, as in RabbitMQ since 4.1",
          "log.* management.http_log_dir",
          "Castellan logs as its own settings say (docs/reference/logging.md)",
          """
          cluster_partition_handling* cluster_keepalive_interval net_ticktime mirroring_* queue_master_locator
          queue_leader_locator quorum_queue.* cluster_formation.* distribution.* prevent_startup_if_node_was_reset
          """,
          "Castellan replicates every durable queue, and the majority of nodes keeps serving",
          """
          stream.* amqp1_0.* session_max_per_connection link_max_per_session
          auth_ldap.* auth_http.* auth_oauth2.* auth_cache.* trust_store.* federation.* aws.*
          management.oauth_* management.enable_uaa management.uaa_* event_exchange.* tracing.*
          """,
          "their protocol or plug-in is not supported",
          """
          reverse_dns_lookups default_users.* default_policies.* default_limits.* channel_max_per_node vhost_max
          cluster_exchange_limit cluster_queue_limit product.* motd_file exchange_types.* queue_types.*
          runtime_parameters.* message_interceptors.* cluster_tags.* node_tags.* management.cors.*
          management.csp.* management.hsts.* management.headers.* management.login_session_timeout
          prometheus.path prometheus.filter_* shovel.* web_stomp.sockjs_opts.*
          """,
          "Castellan does not have these features");

  private UnsupportedKeys() {}

  /**
   * Adds one warning for each reason to ignore keys.
   *
   * @param plugin one of {@link Plugins#PROTOCOLS} for its keys, or empty for all others
   * @throws ConfigException for an unknown key, or one that is not safe to ignore
   */
  static void check(AmqpSettings settings, String plugin) {
    Map<String, List<String>> ignored = new LinkedHashMap<>();
    for (Setting setting : settings.unread()) {
      if (!PluginKeys.owner(setting).equals(plugin) || matches(SATISFIED, setting.key())) {
        continue;
      }
      String refusal = reason(REFUSED, setting.key());
      if (!refusal.isEmpty()) {
        if (setting.is("false") || setting.is("rabbit_credential_validator_accept_everything")) {
          continue;
        }
        throw setting.error("is not supported, and is not ignored because " + refusal);
      }
      String reason = reason(IGNORED, setting.key());
      if (reason.isEmpty() && settings.isTranslated(setting)) {
        checkUnrelated(setting, settings);
        reason = "Castellan does not know these Erlang parameters";
      } else if (reason.isEmpty()) {
        String nearest =
            ConfigNameTypoSuggester.nearest(
                setting.key(), settings.knownKeys().stream().sorted().toList());
        throw setting.error(
            "is an unknown key" + (nearest == null ? "" : ". Did you mean " + nearest + "?"));
      }
      ignored.computeIfAbsent(reason, r -> new ArrayList<>()).add(setting.key());
    }
    ignored.forEach((reason, keys) ->
        settings.warn(
            "These keys are not supported and are ignored, because "
                + reason
                + ": "
                + String.join(", ", keys)));
  }

  /**
   * Refuses a supported parameter in the wrong form, and an unknown TLS option such as verify_fun.
   */
  private static void checkUnrelated(Setting setting, AmqpSettings settings) {
    for (String known : settings.knownKeys()) {
      if (setting.key().startsWith(known + ".")) {
        throw setting.error(
            "is not supported as a part of " + known + ", and ignoring it could weaken security");
      } else if (known.startsWith(setting.key() + ".") && !setting.is("none")) {
        throw setting.error("must be a list in [ ]");
      }
    }
  }

  /** Returns the reason of the table's longest matching pattern, or an empty text. */
  private static String reason(Map<String, String> table, String key) {
    String reason = "";
    int longest = -1;
    for (Map.Entry<String, String> row : table.entrySet()) {
      for (String pattern : row.getKey().split("\\s+", -1)) {
        // A prefix names the feature, so it says more than a suffix does.
        int length = pattern.startsWith("*") ? 0 : pattern.length();
        if (length > longest && matches(pattern, key)) {
          longest = length;
          reason = row.getValue();
        }
      }
    }
    return reason;
  }

  private static boolean matches(String patterns, String key) {
    for (String pattern : patterns.split("\\s+", -1)) {
      String text = pattern.replace("*", "");
      boolean open = pattern.endsWith("*");
      if (pattern.startsWith("*")
          ? (open ? key.contains(text) : key.endsWith(text))
          : (open ? key.startsWith(text) : key.equals(text))) {
        return true;
      }
    }
    return false;
  }
}
