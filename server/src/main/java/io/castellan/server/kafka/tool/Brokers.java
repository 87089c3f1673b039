package io.castellan.server.kafka.tool;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.schema.Codecs;
import io.castellan.server.auth.JaasSection;
import io.castellan.server.auth.SaslLogin;
import io.castellan.server.config.ClientSecurity;
import io.castellan.server.config.ConfigException;
import io.castellan.server.config.HostPort;
import io.castellan.server.kafka.interbroker.BrokerLink;
import io.castellan.server.kafka.interbroker.LinkLogins;
import io.castellan.server.kafka.interbroker.LinkSecurity;
import io.castellan.server.kafka.interbroker.LinkSettings;
import io.castellan.server.kafka.interbroker.Reply;
import io.castellan.server.net.Transport;
import io.castellan.server.tls.Tls;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import org.jspecify.annotations.Nullable;

/**
 * A blocking client that command-line tools use to send requests to brokers. A broken connection is
 * reopened by the next request. Not thread-safe.
 */
final class Brokers implements AutoCloseable {
  private static final int TIMEOUT_MS = 10_000;
  private static final int MAX_ANSWER_BYTES = 256 * 1024 * 1024;
  private static final LinkSettings SETTINGS =
      new LinkSettings("castellan", TIMEOUT_MS, TIMEOUT_MS, MAX_ANSWER_BYTES);

  /** The JAAS section that Apache Kafka's clients use. */
  private static final String SECTION = "KafkaClient";

  private final Codecs codecs = Codecs.compiling(Runnable::run, Codecs.HOT_AFTER);
  private final Transport loops = Transport.open("broker", 1);
  private final Transport transport;
  private final Map<HostPort, BrokerLink> links = new HashMap<>();

  /**
   * Creates the client.
   *
   * @throws ConfigException if the security config is invalid; the message names the key
   * @throws IOException if a file cannot be read or a login fails
   */
  Brokers(ClientSecurity security) throws IOException {
    SaslLogin login = login(security);
    Tls tls = security.tls() == null ? null : Tls.open(security.tls());
    this.transport = loops.securedBy(new LinkSecurity(tls, login, 0, codecs));
  }

  private static @Nullable SaslLogin login(ClientSecurity security) throws IOException {
    String mechanism = security.mechanism();
    if (mechanism == null) {
      return null;
    }
    SaslLogin login =
        LinkLogins.of(mechanism, section(security.jaas()), security.kerberosService());
    if (login == null) {
      throw new ConfigException("sasl.jaas.config must contain a username and a password");
    }
    return login;
  }

  private static JaasSection section(@Nullable String inline) throws IOException {
    if (inline != null) {
      try {
        return JaasSection.parse(SECTION, inline);
      } catch (IllegalArgumentException e) {
        throw new ConfigException("sasl.jaas.config: " + e.getMessage());
      }
    }
    String file = System.getProperty("java.security.auth.login.config");
    JaasSection section = JaasSection.read(file, SECTION);
    if (section == null) {
      throw new ConfigException(
          "sasl.jaas.config is not set. Set it in the --command-config file, or provide a"
              + " KafkaClient section with -Djava.security.auth.login.config");
    }
    return section;
  }

  /**
   * Sends a request and waits for the response.
   *
   * @throws IOException if there is no response; the message names the broker
   */
  <Q extends Record, R extends Record> R ask(
      HostPort broker, ApiKey api, int version, Q request, Class<R> answerType)
      throws IOException, InterruptedException {
    CompletableFuture<R> answered = new CompletableFuture<>();
    links
        .computeIfAbsent(
            broker,
            at ->
                new BrokerLink(
                    transport.eventLoops().next(),
                    transport,
                    codecs,
                    at.host(),
                    at.port(),
                    SETTINGS))
        .send(
            api,
            version,
            request,
            answerType,
            new Reply<R>() {
              @Override
              public void onAnswer(R answer) {
                answered.complete(answer);
              }

              @Override
              public void onFailure(String reason) {
                answered.completeExceptionally(new IOException(reason));
              }
            });
    try {
      return answered.get();
    } catch (ExecutionException e) {
      throw e.getCause() instanceof IOException told ? told : new IOException(e);
    }
  }

  @Override
  public void close() {
    links.values().forEach(BrokerLink::close);
    loops.close();
  }
}
