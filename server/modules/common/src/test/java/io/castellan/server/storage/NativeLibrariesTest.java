package io.castellan.server.storage;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.record.Compression;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.epoll.Epoll;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class NativeLibrariesTest {
  @TempDir Path root;

  @Test
  void extractsNativeLibraryIntoFirstUsableDirectory() throws Exception {
    Path plainFile = Files.createFile(root.resolve("file"));
    Path denied = Files.createDirectory(root.resolve("denied"));
    Path good = Files.createDirectory(root.resolve("good"));
    List<String> attempts = new ArrayList<>();
    NativeLibraries.Library library = new NativeLibraries.Library("test");
    for (int i = 0; i < 2; i++) {
      library.load(
          List.of(plainFile, denied, good),
          false,
          directory -> {
            try {
              attempts.add(
                  root.relativize(directory).getName(0)
                      + " "
                      + PosixFilePermissions.toString(Files.getPosixFilePermissions(directory)));
              Files.createFile(directory.resolve("library.so"));
            } catch (IOException e) {
              throw new UncheckedIOException(e);
            }
            if (directory.startsWith(denied)) {
              throw new UnsatisfiedLinkError("failed to map segment from shared object");
            }
          });
    }
    assertEquals(List.of("denied rwx------", "good rwx------"), attempts);
    assertEquals(List.of(), list(denied));
    assertEquals(List.of(), list(good));
  }

  @Test
  void loadFailureIsThrownAndNotRetriedImmediately() {
    AtomicInteger attempts = new AtomicInteger();
    NativeLibraries.Library library = new NativeLibraries.Library("test");
    for (int i = 0; i < 3; i++) {
      NativeLibraryException failed =
          assertThrows(
              NativeLibraryException.class,
              () ->
                  library.load(
                      List.of(root),
                      false,
                      directory -> {
                        attempts.incrementAndGet();
                        throw new NoClassDefFoundError("Could not initialize class");
                      }));
      assertEquals(
          "the server cannot load the native test library; see its log", failed.getMessage());
    }
    assertEquals(1, attempts.get());
  }

  /** Runs in a new JVM, because a library is loaded once per process. */
  @Test
  void everyCodecWorksWithoutUsableTempDirectory() throws Exception {
    Path data = Files.createDirectory(root.resolve("data"));
    Process java =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-XX:+UseSerialGC",
                "-Djava.io.tmpdir=" + Files.createFile(root.resolve("file")).resolve("tmp"),
                "-cp",
                System.getProperty("java.class.path"),
                CodecRoundTripMain.class.getName(),
                data.toString())
            .redirectErrorStream(true)
            .start();
    String output = new String(java.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertEquals(0, java.waitFor(), output);
    for (Compression codec : Compression.values()) {
      assertTrue(output.contains(codec + "=42"), output);
    }
    assertTrue(output.contains("epoll=" + Epoll.isAvailable()), output);
    assertEquals(List.of(), list(data));
  }

  private static List<Path> list(Path directory) throws IOException {
    try (Stream<Path> files = Files.list(directory)) {
      return files.toList();
    }
  }

  static final class CodecRoundTripMain {
    public static void main(String[] arguments) throws IOException {
      NativeLibraries.setFallbackDirectories(List.of(Path.of(arguments[0])));
      NativeLibraries.loadNetty(Epoll::isAvailable);
      NativeLibraries.requireSnappy();
      NativeLibraries.requireZstd();
      System.out.println("epoll=" + Epoll.isAvailable());
      for (Compression codec : Compression.values()) {
        ByteBuf packed = Unpooled.buffer();
        try (OutputStream out = codec.newOutputStream(packed)) {
          out.write(42);
        }
        try (InputStream in = codec.newInputStream(packed, 0, packed.readableBytes())) {
          System.out.println(codec + "=" + in.read());
        }
      }
      // Halt as if killed, so that no shutdown hook can delete the extracted libraries.
      Runtime.getRuntime().halt(0);
    }
  }
}
