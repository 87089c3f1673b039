package io.castellan.server.console.alerts;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.config.ConsoleConfig;
import io.castellan.server.config.HostPort;
import io.castellan.server.console.alerts.AlertChannel.Failure;
import io.castellan.server.tls.TestKeyStoreGenerator;
import jakarta.mail.Session;
import jakarta.mail.internet.MimeMessage;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.nio.file.Path;
import java.security.KeyStore;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Properties;
import java.util.concurrent.CopyOnWriteArrayList;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.subethamail.smtp.MessageHandler;
import org.subethamail.smtp.RejectException;
import org.subethamail.smtp.auth.EasyAuthenticationHandlerFactory;
import org.subethamail.smtp.auth.LoginFailedException;
import org.subethamail.smtp.server.SMTPServer;

/** Sends mails to an SMTP server on loopback, whose certificate names only localhost. */
@Tag("slow")
@Timeout(120)
class MailerTest {
  private static final String MAIL = "castellan.console.alert.mail.";

  private static Path keys;
  private static SSLContext tls;

  private final List<String> logins = new CopyOnWriteArrayList<>();
  private final List<String> recipients = new CopyOnWriteArrayList<>();
  private final List<byte[]> mails = new CopyOnWriteArrayList<>();
  private final Map<String, String> config = new HashMap<>();
  private volatile int rejection;
  private SMTPServer server;

  @BeforeAll
  static void createCertificate(@TempDir Path directory) throws Exception {
    keys =
        TestKeyStoreGenerator.make(directory.resolve("smtp.p12"), "CN=localhost", "dns:localhost");
    char[] password = TestKeyStoreGenerator.PASSWORD.toCharArray();
    KeyManagerFactory managers = KeyManagerFactory.getInstance("PKIX");
    managers.init(KeyStore.getInstance(keys.toFile(), password), password);
    tls = SSLContext.getInstance("TLS");
    tls.init(managers.getKeyManagers(), null, null);
  }

  @AfterEach
  void stopServer() {
    server.stop();
  }

  @ParameterizedTest
  @ValueSource(strings = {"starttls", "tls"})
  void mailIsSentEncryptedAfterALogin(String security) throws Exception {
    start(security);

    assertNull(send("<bücher> & co"));

    assertEquals(List.of("alerts"), logins);
    assertEquals(List.of("a@example.com", "b@example.com"), recipients);
    assertEquals("[WARNING] <bücher> & co (cluster c1)", firstMail().getSubject());
    assertTrue(firstMail().getContent().toString().contains("Impact.\r\nRemedy."));
  }

  @Test
  void groupIdCannotAddAHeader() throws Exception {
    start("none");
    config.keySet().removeAll(List.of(MAIL + "username", MAIL + "password"));
    config.put(MAIL + "security", "none");

    assertNull(send("a\r\nBcc: c@example.com\r\n.\r\n"));

    assertNull(firstMail().getHeader("Bcc"));
    assertTrue(firstMail().getContent().toString().contains("Remedy."));
  }

  @Test
  void passwordIsNotSentIfTheServerOffersNoStartTls() {
    start("none");
    config.put(MAIL + "security", "starttls");

    assertFailure("STARTTLS is required", true);
    assertEquals(List.of(), logins);
  }

  @ParameterizedTest
  @ValueSource(strings = {"starttls", "tls"})
  void passwordIsNotSentIfTheCertificateIsNotTrustedOrNamesAnotherHost(String security) {
    start(security);
    config.put(MAIL + "server", "127.0.0.1:" + server.getPortAllocated());
    assertFailure("its certificate must be trusted and name that host", true);

    config.put(MAIL + "server", "localhost:" + server.getPortAllocated());
    config.remove(MAIL + "ssl.truststore.location");
    assertFailure("its certificate must be trusted and name that host", true);
    assertEquals(List.of(), logins);
  }

  @Test
  void onlyTemporaryFailuresAreRetried() {
    start("starttls");
    rejection = 451;
    assertFailure("responded with 451", true);
    rejection = 554;
    assertFailure("responded with 554", false);
    config.put(MAIL + "password", "wrong");
    assertFailure("rejected the login", false);
    server.stop();
    assertFailure("refused the connection", true);
  }

  @Test
  void unknownRecipientDoesNotKeepTheMailFromTheOthers() {
    start("starttls");
    config.put(MAIL + "to", "unknown@example.com, a@example.com");

    assertFailure("550 unknown@example.com", false);
    assertEquals(1, mails.size());
  }

  private final class Inbox implements MessageHandler {
    @Override
    public void from(String from) {}

    @Override
    public void recipient(String recipient) throws RejectException {
      if (recipient.startsWith("unknown")) {
        throw new RejectException(550, recipient);
      }
      recipients.add(recipient);
    }

    @Override
    public String data(InputStream data) throws IOException, RejectException {
      if (rejection != 0) {
        throw new RejectException(rejection, "No");
      }
      mails.add(data.readAllBytes());
      return "Accepted";
    }

    @Override
    public void done() {}
  }

  private void start(String security) {
    SMTPServer.Builder builder =
        SMTPServer.port(0)
            .bindAddress(InetAddress.getLoopbackAddress())
            .hostName("localhost")
            .showAuthCapabilitiesBeforeSTARTTLS(true)
            .authenticationHandlerFactory(
                new EasyAuthenticationHandlerFactory((user, password, context) -> {
                  logins.add(user);
                  if (!password.equals("s3cr3t")) {
                    throw new LoginFailedException();
                  }
                }))
            .messageHandlerFactory(context -> new Inbox());
    if (security.equals("starttls")) {
      builder.requireTLS().startTlsSocketFactory(tls, false);
    } else if (security.equals("tls")) {
      builder.serverSocketFactory(tls);
    }
    server = builder.build();
    server.start();
    Map.of(
            "to",
            "a@example.com, b@example.com",
            "from",
            "kafka@example.com",
            "server",
            "localhost:" + server.getPortAllocated(),
            "security",
            security,
            "username",
            "alerts",
            "password",
            "s3cr3t",
            "ssl.truststore.location",
            keys.toString(),
            "ssl.truststore.type",
            "PKCS12",
            "ssl.truststore.password",
            TestKeyStoreGenerator.PASSWORD)
        .forEach((key, value) -> config.put(MAIL + key, value));
    config.put(ConsoleConfig.LISTENER, "127.0.0.1:0");
  }

  private @Nullable Failure send(String group) {
    var mail =
        ConsoleConfig.standalone(config, List.of(new HostPort("127.0.0.1", 1)), null)
            .alerts()
            .mail();
    return new Mailer(Objects.requireNonNull(mail), Duration.ofMinutes(1))
        .send(WebhookTest.notification(group));
  }

  private MimeMessage firstMail() throws Exception {
    return new MimeMessage(
        Session.getInstance(new Properties()), new ByteArrayInputStream(mails.get(0)));
  }

  private void assertFailure(String reason, boolean retriable) {
    Failure failure = Objects.requireNonNull(send("a"));
    assertTrue(failure.reason().contains(reason), failure.reason());
    assertEquals(retriable, failure.retriable(), failure.reason());
  }
}
