package io.castellan.server.main;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.castellan.server.logging.LogMessageEscaper;
import io.castellan.server.tool.cub.CubTool;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.PrintStream;
import java.util.List;

/** The main class of the image's {@code cub kafka-ready} and {@code cub zk-ready}. */
public final class CubMain {
  private CubMain() {}

  public static void main(String[] arguments) throws InterruptedException {
    var err = new PrintStream(new FileOutputStream(FileDescriptor.err), true, UTF_8);
    System.exit(
        CubTool.run(
            List.of(arguments), line -> err.println("cub: " + LogMessageEscaper.escape(line))));
  }
}
