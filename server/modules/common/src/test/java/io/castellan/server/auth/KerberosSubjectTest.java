package io.castellan.server.auth;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class KerberosSubjectTest {
  private static final String PLAIN =
      "org.apache.kafka.common.security.plain.PlainLoginModule required user_a=\"secret\";";

  @Test
  void logsInBesideModulesOfOtherMechanisms(@TempDir Path directory) throws IOException {
    String kerberos =
        """
        com.sun.security.auth.module.Krb5LoginModule required isInitiator=false storeKey=true
          useKeyTab=true keyTab="%s" principal="kafka/broker@EXAMPLE.ORG";
        """
            .formatted(directory.resolve("keytab"));

    KerberosSubject subject =
        KerberosSubject.login(JaasSection.parse("KafkaServer", kerberos + PLAIN));

    assertEquals("kafka/broker@EXAMPLE.ORG", subject.principal());
  }

  @Test
  void namesTheMissingModule() {
    JaasSection section = JaasSection.parse("KafkaServer", PLAIN);

    assertEquals(
        "Kerberos login failed for JAAS section KafkaServer: it has no Krb5LoginModule",
        assertThrows(IOException.class, () -> KerberosSubject.login(section)).getMessage());
  }
}
