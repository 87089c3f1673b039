package io.castellan.server.console.messages;

import java.util.Locale;

/** How keys and values are shown. */
public enum KeyValueDisplayFormat {
  /** Text as text, and binary data in hexadecimal. */
  AUTO("Auto"),
  /** UTF-8 text, with a replacement character for each invalid byte. */
  TEXT("Text"),
  /** Like {@link #AUTO}, with JSON indented. */
  JSON("JSON"),
  /** Two hexadecimal digits for each byte. */
  HEX("Hex");

  private final String label;

  KeyValueDisplayFormat(String label) {
    this.label = label;
  }

  /** Returns the name that the pages show. */
  public String label() {
    return label;
  }

  /** Returns the value of the {@code view} parameter. */
  public String parameter() {
    return name().toLowerCase(Locale.ROOT);
  }
}
