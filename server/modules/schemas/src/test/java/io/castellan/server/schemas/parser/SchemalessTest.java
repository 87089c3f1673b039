package io.castellan.server.schemas.parser;

import static io.castellan.server.schemas.TestSchemas.hex;
import static io.castellan.server.schemas.TestSchemas.quoted;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.schemas.Framing;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SchemalessTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          0000000007 7b2261223a317d                    | JSON {'a':1}
          0000000007 00 089601 12026869 1a020801       | Protobuf {'1':150,'2':'hi','3':{'1':1}}
          0000000007 0202 0801 0802 1201ff             | Protobuf {'1':[1,2],'2':'/w=='}
          0000000007 00 09000000000000f83f 1507000000  | Protobuf {'1':1.5,'2':7}
          0000000007 0a026869                          | Protobuf {'1':'hi'}
          0000000007 00 0affffffff07                   | nothing
          0000000007 0661626354                        | nothing
          0000000007 32                                | nothing
          0000000007                                   | nothing
          """)
  void showsWhatIsReadableBehindAnId(String record, String expected) {
    assertEquals(7, Framing.schemaId(hex(record)).orElseThrow());
    Optional<Schemaless.Guess> guess = Schemaless.decode(Framing.payload(hex(record)));
    assertEquals(
        quoted(expected),
        guess.map(found -> found.format() + " " + found.value()).orElse("nothing"));
  }

  @Test
  void framingNeedsAZeroByteAndAnId() {
    assertEquals(hex("0000000102 ff"), ByteBuffer.wrap(Framing.frame(258, new byte[] {-1})));
    for (String other : List.of("00000001", "0100000001", "0000000000", "00ffffffff")) {
      assertTrue(Framing.schemaId(hex(other)).isEmpty(), other);
    }
  }
}
