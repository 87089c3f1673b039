package io.castellan.server.zk.tool;

import io.castellan.server.config.ConfigException;
import io.castellan.server.config.ZooCfgValueReader;
import java.io.PrintStream;
import java.nio.charset.Charset;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.List;

/**
 * Prints the value of one zoo.cfg key. The shell scripts call this tool because they cannot parse
 * the full zoo.cfg syntax themselves.
 */
public final class PrintZooCfgValueTool {
  private static final int EXIT_CONFIG = 2;

  private PrintZooCfgValueTool() {}

  /**
   * Prints the value of one zoo.cfg key in the platform's file name encoding, or prints a one-line
   * error.
   *
   * @param arguments the path of zoo.cfg and the key
   * @return the exit code
   */
  public static int run(List<String> arguments, PrintStream out, PrintStream err) {
    try {
      if (arguments.size() != 2) {
        throw new ConfigException("usage: setting FILE KEY");
      }
      String value = ZooCfgValueReader.read(Path.of(arguments.get(0)), arguments.get(1));
      out.writeBytes(value.getBytes(Charset.forName(System.getProperty("sun.jnu.encoding"))));
      return 0;
    } catch (ConfigException e) {
      err.println(e.getMessage());
    } catch (InvalidPathException e) {
      err.println(ConfigException.describe(e));
    }
    return EXIT_CONFIG;
  }
}
