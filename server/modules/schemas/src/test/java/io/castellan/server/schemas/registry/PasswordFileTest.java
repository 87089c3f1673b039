package io.castellan.server.schemas.registry;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.config.ConfigException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PasswordFileTest {
  @TempDir Path directory;

  private PasswordFile read(String text, String role) throws IOException {
    return new PasswordFile(Files.writeString(directory.resolve("passwords"), text), List.of(role));
  }

  @Test
  void passwordsArePlainOrHashedAndRolesSelectUsers() throws IOException {
    String digest = "5EBE2294ECD0E0F08EAB7690D2A6EE69";
    String text =
        "\uFEFFann: a:b , dev,admin\r\n# note\r\nbob=MD5:"
            + digest
            + ",dev\r\ncy: c\r\ndee: ,admin";
    PasswordFile users = read(text, "admin");
    assertTrue(users.accepts("ann", "a:b") && users.accepts("bob", "secret"));
    assertFalse(
        users.accepts("ann", "a")
            || users.accepts("bob", digest)
            || users.accepts("dee", "")
            || users.accepts("eve", ""));
    for (var admitted : Map.of("admin", 1, "*", 2, "**", 3).entrySet()) {
      List<String> all = List.of("ann", "bob", "cy");
      assertEquals(
          all.subList(0, admitted.getValue()),
          all.stream().filter(read(text, admitted.getKey())::hasRole).toList());
    }
  }

  @Test
  void otherFormatsAreNotTakenForPlainText() {
    String error =
        assertThrows(ConfigException.class, () -> read("ann: CRYPT:xyzzy,a", "a")).toString();
    assertTrue(error.contains("password of ann") && !error.contains("xyzzy"), error);
  }
}
