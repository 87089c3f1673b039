package io.castellan.server.console.messages;

import java.util.Locale;

/** The format in which the console displays record keys and values. */
public enum KeyValueDisplayFormat {
  /** Shows readable data as text, and binary data in hexadecimal. */
  AUTO("Auto"),
  /** UTF-8 text, with a replacement character for each invalid byte. */
  TEXT("Text"),
  /** Like {@link #AUTO}, but also pretty-prints JSON. */
  JSON("JSON"),
  /** Two hexadecimal digits for each byte. */
  HEX("Hex");

  private final String label;

  KeyValueDisplayFormat(String label) {
    this.label = label;
  }

  /** Returns the display name of this format in the web console. */
  public String label() {
    return label;
  }

  /** Returns the value that selects this format in the URL's {@code view} query parameter. */
  public String parameter() {
    return name().toLowerCase(Locale.ROOT);
  }
}
