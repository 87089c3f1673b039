package io.castellan.server.cli;

import io.castellan.server.logging.LogMessageEscaper;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;

/**
 * The standard streams of a command. Results go to {@code out}, and everything else to {@code err}.
 * The methods escape control characters, so any text may be given to them.
 *
 * @param interactive whether {@code in} is a terminal, on which a person can answer
 * @param displayed whether {@code out} is a terminal, which must never get a user's raw bytes
 */
public record Terminal(
    InputStream in, PrintStream out, PrintStream err, boolean interactive, boolean displayed) {
  /** Returns the streams of a command that has no input. */
  public static Terminal of(PrintStream out, PrintStream err) {
    return new Terminal(InputStream.nullInputStream(), out, err, false, false);
  }

  /** Returns streams without input that discard all output. */
  public static Terminal silent() {
    var nowhere = new PrintStream(OutputStream.nullOutputStream(), false, StandardCharsets.UTF_8);
    return of(nowhere, nowhere);
  }

  /** Prints one line of the result. */
  public void print(String line) {
    out.println(LogMessageEscaper.escape(line));
  }

  /** Prints a notice, a warning or an error. */
  public void notice(String line) {
    out.flush();
    err.println("castellan: " + LogMessageEscaper.escape(line));
    err.flush();
  }
}
