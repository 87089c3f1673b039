package io.castellan.compat.libraries;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.testing.ThirdParty;
import java.io.IOException;
import java.net.URISyntaxException;
import java.net.URL;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** Finds and runs the non-Java programs and libraries that are installed on this machine. */
public final class ExternalProgramRunner {
  private static final long TIMEOUT_SECONDS = 60;
  private static final long BUILD_TIMEOUT_SECONDS = 600;
  private static final String GO = "/usr/bin/go";
  private static final String GOPATH = "/usr/share/gocode";

  private static String npmRoot = "";

  private ExternalProgramRunner() {}

  /**
   * Tries two programs in turn with the given arguments, and returns the first one that exits with
   * status 0, if any.
   */
  public static Optional<String> firstThatRuns(String first, String second, String... arguments)
      throws Exception {
    for (String program : new String[] {first, second}) {
      List<String> command = new ArrayList<>(List.of(program));
      command.addAll(List.of(arguments));
      if (run(command).status() == 0) {
        return Optional.of(program);
      }
    }
    return Optional.empty();
  }

  /** Returns the directory of a globally installed Node.js library, or the empty string. */
  public static synchronized String nodeLibrary(String name) throws Exception {
    if (npmRoot.isEmpty()) {
      npmRoot = run(List.of("npm", "root", "-g")).lastLine();
    }
    for (String modulesDirectory : new String[] {npmRoot, "/usr/share/nodejs"}) {
      Path library = Path.of(modulesDirectory, name);
      if (Files.isDirectory(library)) {
        return library.toString();
      }
    }
    return "";
  }

  /** Returns the path of a script in this package's resources. */
  public static String script(String name) throws URISyntaxException {
    URL script = Objects.requireNonNull(ExternalProgramRunner.class.getResource(name), name);
    return Path.of(script.toURI()).toString();
  }

  /**
   * Builds the Go program in this package's resources, using the libraries from Debian's packages.
   *
   * @param directory an empty directory for the build
   * @return the path of the executable
   */
  static String buildGo(Path directory) throws Exception {
    ThirdParty.require(
        Files.isExecutable(Path.of(GO))
            && Stream.of("Shopify/sarama", "segmentio/kafka-go", "xdg-go/scram")
                .allMatch(library -> Files.exists(Path.of(GOPATH, "src/github.com", library))),
        "Go or its Kafka clients are not installed (docs/develop/contributing.md names Debian's packages)");
    String program = directory.resolve("program").toString();
    // Optimizing and debug information would cost more time than the program runs.
    ProgramResult built =
        run(
            BUILD_TIMEOUT_SECONDS,
            List.of(
                "env",
                "--chdir=" + script("go"),
                "GO111MODULE=off",
                "GOGC=400",
                "GOPATH=" + GOPATH,
                "GOCACHE=" + directory.resolve("cache"),
                GO,
                "build",
                "-gcflags=github.com/...=-N -l -dwarf=false",
                "-ldflags=-s -w",
                "-o",
                program));
    assertEquals(0, built.status(), built::output);
    return program;
  }

  /** A program's exit status and output. The status is 127 if the program does not exist. */
  record ProgramResult(int status, String output) {
    String lastLine() {
      String text = output.strip();
      return text.substring(text.lastIndexOf('\n') + 1);
    }
  }

  static ProgramResult run(List<String> command) throws Exception {
    return run(TIMEOUT_SECONDS, command);
  }

  private static ProgramResult run(long timeoutSeconds, List<String> command) throws Exception {
    Path output = Files.createTempFile("castellan-library-", ".out");
    try {
      Process process =
          new ProcessBuilder(command)
              .redirectErrorStream(true)
              .redirectOutput(output.toFile())
              .start();
      process.getOutputStream().close();
      boolean ended = process.waitFor(timeoutSeconds, TimeUnit.SECONDS);
      process.destroyForcibly().waitFor();
      return new ProgramResult(ended ? process.exitValue() : -1, Files.readString(output));
    } catch (IOException noSuchProgram) {
      return new ProgramResult(127, String.valueOf(noSuchProgram.getMessage()));
    } finally {
      Files.deleteIfExists(output);
    }
  }
}
