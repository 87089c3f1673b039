package io.castellan.server.kafkaclient.admin;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.kafka.protocol.Bytes;
import io.castellan.kafka.protocol.message.AlterUserScramCredentials.Request.ScramCredentialUpsertion;
import io.castellan.server.auth.ScramHash;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ScramTransferTest {
  @ParameterizedTest
  @CsvSource({
    "256,0,false",
    "256,32,false",
    "256,64,true",
    "256,65,false",
    "512,64,false",
    "512,128,true"
  })
  void importNeedsTwoKeysOfTheHashesLength(int bits, int length, boolean isValid) {
    ScramHash hash = requireNonNull(ScramHash.forMechanismName("SCRAM-SHA-" + bits));
    var upsertion =
        new ScramCredentialUpsertion(
            "app", hash.code(), 4096, Bytes.wrap(new byte[16]), Bytes.wrap(new byte[length]));
    assertEquals(isValid, ScramTransfer.parse(hash, upsertion) != null);
  }
}
