package io.castellan.server.zk.tree;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests the compact encoding of znode names. */
class CompactZnodeNameEncodingTest {
  private static final List<String> NAMES =
      List.of(
          "",
          "a",
          "node-0000000001",
          "\u007f",
          "\u0080",
          "ä",
          "aä",
          "名前",
          "\ud83d\ude00",
          "\udc00",
          "ÿ");

  @Test
  void roundTripsAnyStringIncludingUnpairedSurrogates() {
    for (String name : NAMES) {
      byte[] bytes = CompactZnodeNameEncoding.of("/x/" + name + "/y", 3, 3 + name.length());
      assertEquals(name, CompactZnodeNameEncoding.decode(bytes));
      assertEquals(name.hashCode(), CompactZnodeNameEncoding.hash(bytes), name);
      assertEquals(
          name.hashCode(), CompactZnodeNameEncoding.hash("/" + name, 1, 1 + name.length()), name);
    }
  }

  @Test
  void encodedZnodeNamesAreEqualOnlyIfOriginalStringsAreEqual() {
    for (String name : NAMES) {
      byte[] bytes = CompactZnodeNameEncoding.of(name, 0, name.length());
      for (String other : NAMES) {
        String path = "/" + other + "/z";
        assertEquals(
            name.equals(other),
            CompactZnodeNameEncoding.matches(bytes, path, 1, 1 + other.length()),
            other);
        assertEquals(
            name.equals(other),
            CompactZnodeNameEncoding.equal(
                bytes, CompactZnodeNameEncoding.of(other, 0, other.length())));
      }
    }
    byte[] ascii = CompactZnodeNameEncoding.of("ab", 0, 2);
    assertTrue(CompactZnodeNameEncoding.matches(ascii, "xaby", 1, 3));
    assertFalse(CompactZnodeNameEncoding.matches(ascii, "xaby", 1, 4));
  }
}
