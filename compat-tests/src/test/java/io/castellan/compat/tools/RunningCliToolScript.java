package io.castellan.compat.tools;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.compat.harness.BinScriptsFixture;
import io.castellan.compat.harness.CliToolResult;
import io.castellan.testing.Await;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * A running script that launches an Apache command-line tool. Its standard output and standard
 * error are redirected to files.
 */
record RunningCliToolScript(Process process, Path out, Path err) implements AutoCloseable {
  /**
   * Creates a Castellan installation in {@code home} for testing the tool scripts. Skips or fails
   * the test if the server has not been packaged.
   */
  static BinScriptsFixture install(Path home) throws IOException {
    return BinScriptsFixture.create(Files.createDirectories(home));
  }

  /**
   * Starts a script that launches an Apache command-line tool. The script downloads the tool's jars
   * to {@code directory/cache}.
   */
  static RunningCliToolScript start(
      Path directory, Map<String, String> environment, String input, List<String> command)
      throws IOException {
    Path in = Files.writeString(Files.createTempFile(directory, "in", ""), input);
    Path out = Files.createTempFile(directory, "out", "");
    Path err = Files.createTempFile(directory, "err", "");
    ProcessBuilder builder = new ProcessBuilder(command);
    Map<String, String> variables = builder.environment();
    variables.keySet().removeIf(name -> name.matches("KAFKA_.*|ZOO.*|JMX_PORT|J.*_OPTIONS"));
    variables.put("JAVA_HOME", System.getProperty("java.home"));
    variables.put("CASTELLAN_TOOLS_DIR", directory.resolve("cache").toString());
    variables.putAll(environment);
    builder.redirectInput(in.toFile()).redirectOutput(out.toFile()).redirectError(err.toFile());
    return new RunningCliToolScript(builder.start(), out, err);
  }

  CliToolResult awaitExit() throws IOException, InterruptedException {
    boolean exited = process.waitFor(Await.scaledTimeout(180).toSeconds(), TimeUnit.SECONDS);
    assertTrue(exited, "The launcher did not exit: " + Files.readString(err));
    return new CliToolResult(process.exitValue(), Files.readString(out), Files.readString(err), "");
  }

  @Override
  public void close() {
    process.descendants().forEach(ProcessHandle::destroyForcibly);
    process.destroyForcibly();
  }
}
