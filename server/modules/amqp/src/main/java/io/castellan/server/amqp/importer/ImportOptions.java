package io.castellan.server.amqp.importer;

import io.castellan.server.cli.CommandAction;
import io.castellan.server.cli.Invocation;
import io.castellan.server.config.ConfigException;
import io.castellan.server.config.HostPort;
import io.castellan.server.config.HttpUrl;
import io.castellan.server.config.TlsSettings;
import io.castellan.server.config.TlsStore;
import io.castellan.server.net.NettyTransport;
import io.castellan.server.tls.TlsContext;
import java.io.IOException;
import java.net.URI;
import java.net.URISyntaxException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The command-line options of {@code castellan import-rabbitmq}. */
@picocli.CommandLine.Command(
    name = "import-rabbitmq",
    description =
        "Copies the definitions of a running RabbitMQ to Castellan, moves the messages of its queues, and copies those of its streams. It can be run again at any time.",
    footer = {
      "Both users must be administrators, and are guest by default. CASTELLAN_FROM_PASSWORD and CASTELLAN_TO_PASSWORD can give their passwords.",
      "Exit codes: 0 success, 1 failure, 2 invalid arguments, 3 something was left behind."
    })
public final class ImportOptions implements CommandAction {
  @Option(
      names = "--from",
      required = true,
      paramLabel = "URL",
      description = "RabbitMQ's management API: http[s]://USER:PASSWORD@HOST:15672")
  String from = "";

  @Option(
      names = "--from-amqp",
      paramLabel = "URL",
      description =
          "RabbitMQ's amqp[s]://HOST:PORT (default: that host's 5672, or 5671 with https)")
  @Nullable String fromAmqp;

  @Option(
      names = "--to",
      paramLabel = "URL",
      description = "Castellan's management API (default: http://localhost:15672)")
  String to = "http://localhost:15672";

  @Option(
      names = "--to-amqp",
      paramLabel = "URL",
      description = "Castellan's amqp[s]://HOST:PORT (default: as for --from-amqp)")
  @Nullable String toAmqp;

  @Option(
      names = "--vhost",
      paramLabel = "NAME",
      description = "Only this vhost, and the users with permissions in it (repeatable)")
  List<String> vhosts = new ArrayList<>();

  @Option(
      names = "--queue",
      paramLabel = "REGEX",
      description = "Move the messages only of queues whose whole name matches")
  Pattern queues = Pattern.compile(".*", Pattern.DOTALL);

  @Option(names = "--skip-definitions", arity = "0", description = "Only move messages")
  boolean skipDefinitions;

  @Option(names = "--skip-messages", arity = "0", description = "Only copy definitions")
  boolean skipMessages;

  @Option(
      names = "--with-shovels",
      arity = "0",
      description = "Also copy dynamic shovels, which then run on both servers")
  boolean withShovels;

  @Option(
      names = "--dry-run",
      arity = "0",
      description = "Check both servers and show what would be done")
  boolean dryRun;

  @Option(
      names = "--timeout",
      paramLabel = "SECONDS",
      description =
          "How long to wait for a server that is silent, down or has an alarm (default: 60)")
  int timeoutSeconds = 60;

  @Option(
      names = "--settle",
      paramLabel = "SECONDS",
      description =
          "How long RabbitMQ may take to count its quorum queues: twice its quorum_tick_interval (default: 10)")
  int settleSeconds = 10;

  @Option(
      names = "--cacert",
      paramLabel = "FILE",
      description = "The authorities of both servers' certificates, as PEM (default: the JVM's)")
  String authorities = "";

  @Option(names = "--cert", paramLabel = "FILE", description = "A client certificate, as PEM")
  String certificate = "";

  @Option(
      names = "--key",
      paramLabel = "FILE",
      description = "Its private key, unless that file has it")
  String key = "";

  /** Collected here because picocli's error would print them, and one may hold a password. */
  @Parameters(hidden = true)
  List<String> stray = new ArrayList<>();

  @Override
  public int run(Invocation call) throws IOException {
    return ImportTool.run(this, call);
  }

  void check() {
    if (!stray.isEmpty()) {
      throw new ConfigException("Every value needs an option before it, such as --from");
    } else if (timeoutSeconds < 1 || timeoutSeconds > 86_400) {
      throw new ConfigException("--timeout must be from 1 to 86400");
    } else if (settleSeconds < 0 || settleSeconds > 86_400) {
      throw new ConfigException("--settle must be from 0 to 86400");
    } else if (skipDefinitions && skipMessages) {
      throw new ConfigException("--skip-definitions and --skip-messages leave nothing to do");
    }
  }

  boolean includes(String vhost) {
    return vhosts.isEmpty() || vhosts.contains(vhost);
  }

  ImportEndpoint source(Map<String, String> env, NettyTransport transport) {
    return endpoint(
        "RabbitMQ", "--from", from, fromAmqp, env.get("CASTELLAN_FROM_PASSWORD"), transport);
  }

  ImportEndpoint target(Map<String, String> env, NettyTransport transport) {
    return endpoint("Castellan", "--to", to, toAmqp, env.get("CASTELLAN_TO_PASSWORD"), transport);
  }

  private ImportEndpoint endpoint(
      String name,
      String option,
      String httpUrl,
      @Nullable String amqpUrl,
      @Nullable String secret,
      NettyTransport transport) {
    HttpUrl http = parse(httpUrl);
    if (http == null) {
      throw new ConfigException(
          option
              + " must be http[s]://USER:PASSWORD@HOST:PORT, with special characters percent-encoded");
    }
    boolean amqpTls = http.secure();
    HostPort amqp = new HostPort(http.address().host(), amqpTls ? 5671 : 5672);
    if (amqpUrl != null) {
      HttpUrl url = amqpUrl.startsWith("amqp") ? parse("http" + amqpUrl.substring(4)) : null;
      if (url == null || url.userInfo() != null || !url.target().equals("/")) {
        throw new ConfigException(
            option + "-amqp must be amqp[s]://HOST:PORT, with no user or vhost");
      }
      amqpTls = url.secure();
      amqp = HostPort.parse(option + "-amqp", url.authority(), amqpTls ? 5671 : 5672);
    }
    String[] login = (http.userInfo() == null ? "guest" : http.userInfo()).split(":", 2);
    return new ImportEndpoint(
        name,
        http,
        amqp,
        amqpTls,
        http.secure() || amqpTls ? tls() : null,
        login[0],
        login.length == 2 ? login[1] : secret != null ? secret : "guest",
        timeoutSeconds * 1000,
        transport);
  }

  private static @Nullable HttpUrl parse(String url) {
    try {
      return HttpUrl.of(new URI(url));
    } catch (URISyntaxException quotesThePassword) {
      return null;
    }
  }

  private TlsContext tls() {
    String keyFiles = key.isEmpty() ? certificate : certificate + "\n" + key;
    return TlsContext.open(
        new TlsSettings(
            new TlsStore("--cert", keyFiles, "PEM", "", "", "", ""),
            new TlsStore("--cacert", authorities, "PEM", "", "", "", ""),
            List.of(),
            List.of(),
            TlsSettings.ClientCertificates.NONE,
            new TlsSettings.Names(true, false, false),
            new TlsSettings.Revocation(false, false),
            false));
  }
}
