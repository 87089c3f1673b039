package io.castellan.server.amqp.config;

import io.castellan.server.config.TlsSettings;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * TLS on the cluster port, from the flags that turn it on for Erlang's distribution: {@code
 * -proto_dist inet_tls}, with {@code -ssl_dist_optfile} or {@code -ssl_dist_opt}.
 *
 * @param server null if the port has no TLS, and for a tool
 * @param client null to connect in plaintext. Without a trust store, any certificate is accepted
 * @param required whether the port refuses plaintext
 */
public record DistributionTls(
    @Nullable TlsSettings server, @Nullable TlsSettings client, boolean required) {
  public static final DistributionTls OFF = new DistributionTls(null, null, false);

  private static final String STEP = "castellan.distribution.tls";
  private static final Pattern WORD = Pattern.compile("\"[^\"]*\"|'[^']*'|\\S+");

  /** The one call that is usual in an option file. It allows wildcards, as the JDK does anyway. */
  private static final Pattern MATCH_FUN =
      Pattern.compile("public_key:pkix_verify_hostname_match_fun\\(\\s*https\\s*\\)");

  /** Options that restrict the peers, so that ignoring them would weaken security. */
  private static final Set<String> REFUSED = Set.of("verify_fun", "cacerts");

  static DistributionTls ofNode(NodeEnvironment environment, AmqpSettings settings) {
    String step = settings.choice(STEP, List.of("require", "connect", "accept"));
    AmqpSettings options = new AmqpSettings();
    Setting flag = read(ErlangArguments.variables(environment), options);
    if (flag == null) {
      if (settings.get(STEP).isPresent()) {
        throw settings
            .get(STEP)
            .get()
            .error("needs -proto_dist inet_tls in RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS");
      }
      return OFF;
    }
    TlsSettings server = new TlsOptions(options, "server").forListener(flag);
    TlsSettings client = client(options, flag);
    if (server.clientCertificates() == TlsSettings.ClientCertificates.NEEDED
        && !client.keys().isGiven()) {
      throw flag.error("requires a certificate of each node, so it needs client.certfile");
    }
    if (!client.trust().isGiven()) {
      settings.warn(
          flag.describe(
              "does not verify other nodes' certificates. Give the client options cacertfile and verify_peer"));
    }
    options.warnings().forEach(settings::warn);
    List<Setting> ignored =
        options.unread().stream()
            .filter(option ->
                !option.key().matches(".*\\.(secure_renegotiate|customize_hostname_check)"))
            .toList();
    if (!ignored.isEmpty()) {
      settings.warn(flag.describe("ignores the options " + ignored));
    }
    return new DistributionTls(
        server, step.equals("accept") ? null : client, step.equals("require"));
  }

  /** Reads {@code RABBITMQ_CTL_ERL_ARGS}. */
  public static DistributionTls ofTool(NodeEnvironment environment) {
    AmqpSettings options = new AmqpSettings();
    Setting flag = read(environment.get("CTL_ERL_ARGS").stream().toList(), options);
    return flag == null ? OFF : new DistributionTls(null, client(options, flag), false);
  }

  private static TlsSettings client(AmqpSettings options, Setting flag) {
    boolean verifies =
        options
            .get("client.verify")
            .map(verify -> verify.is("verify_peer"))
            .orElse(options.get("client.cacertfile").isPresent());
    boolean checksHost =
        options.get("client.server_name_indication").filter(name -> name.is("disable")).isEmpty();
    return new TlsOptions(options, "client").forClient(flag, verifies, checksHost);
  }

  /**
   * Collects the options as {@code server.NAME} and {@code client.NAME}, and returns the flag that
   * turns TLS on.
   */
  private static @Nullable Setting read(List<Setting> variables, AmqpSettings options) {
    List<Setting> flags = new ArrayList<>();
    for (Setting variable : variables) {
      String flag = "";
      for (String word :
          WORD.matcher(ErlangArguments.flags(variable))
              .results()
              .map(MatchResult::group)
              .toList()) {
        if (word.matches("[-+][a-zA-Z].*")) {
          flag = word;
        } else if (!word.equals("\\")) {
          flags.add(new Setting(flag, word.replaceAll("^[\"']|[\"']$", ""), variable.key()));
        }
      }
    }
    Setting on =
        values(flags, "-proto_dist").stream()
            .filter(protocol -> protocol.value().endsWith("_tls"))
            .findFirst()
            .orElse(null);
    if (on == null) {
      return null;
    }
    List<Setting> words = values(flags, "-ssl_dist_opt");
    for (int i = 0; i < words.size(); i += 2) {
      Setting name = words.get(i);
      if (i + 1 == words.size() || !name.value().matches("(server|client)_\\w+")) {
        throw name.error("takes pairs of server_NAME or client_NAME and a value");
      }
      put(
          options,
          new Setting(
              name.value().replaceFirst("_", "."), words.get(i + 1).value(), name.origin()));
    }
    values(flags, "-ssl_dist_optfile").forEach(file -> readFile(file, options));
    return new Setting("-proto_dist " + on.value(), "", on.origin());
  }

  private static List<Setting> values(List<Setting> flags, String flag) {
    return flags.stream().filter(word -> word.key().equals(flag)).toList();
  }

  private static void readFile(Setting file, AmqpSettings options) {
    String text = String.join("\n", ConfParser.lines(Path.of(TlsOptions.readableFile(file))));
    ErlangTerm sides = ErlangParser.read(file.path(), MATCH_FUN.matcher(text).replaceAll("https"));
    for (var side : sides.properties("the file").entrySet()) {
      for (var option : side.getValue().properties(side.getKey()).entrySet()) {
        String key = side.getKey() + "." + option.getKey();
        ErlangTerm value = option.getValue();
        if (key.endsWith(".ciphers")) {
          TlsOptions.cipherKeys(key, value).forEach(options::put);
        } else if (key.endsWith(".versions")) {
          for (ErlangTerm item : value.list(key)) {
            options.put(new Setting(key + "." + item.scalar(key), item.text(), item.origin()));
          }
        } else {
          put(options, new Setting(key, value.text(), value.origin()));
        }
      }
    }
  }

  private static void put(AmqpSettings options, Setting option) {
    if (REFUSED.contains(option.key().substring(option.key().indexOf('.') + 1))) {
      throw option.error("is not supported. Use cacertfile and verify_peer");
    }
    options.put(option);
  }
}
