package io.castellan.server.cli;

import io.castellan.server.config.ConfigException;
import io.castellan.server.config.ConfigNameTypoSuggester;
import io.castellan.server.config.env.PropertiesEscapes;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A user's profiles. Each is a file of Kafka client properties, which Apache's tools also accept.
 * The file {@code current} beside them names the one that {@code castellan profile use} has chosen.
 */
public final class Profiles {
  /** The environment variable that names a profile. */
  public static final String VARIABLE = "CASTELLAN_PROFILE";

  private static final String SUFFIX = ".properties";
  private static final String CURRENT = "current";
  private static final String NAME = "\\w[\\w.-]{0,99}";

  private final Map<String, String> environment;

  public Profiles(Map<String, String> environment) {
    this.environment = environment;
  }

  /** Returns the file of a profile, which need not exist. */
  public Path file(String name) {
    if (!name.matches(NAME)) {
      throw new ConfigException(
          "\""
              + name
              + "\" is not a profile's name. Use up to 100 letters, digits, _, - and ., and start with a letter or digit");
    }
    return directory().resolve(name + SUFFIX);
  }

  /** Returns the file of a profile that must exist. */
  public Path existing(String name) {
    Path file = file(name);
    if (Files.notExists(file)) {
      String nearest = ConfigNameTypoSuggester.nearest(name, names());
      throw new ConfigException(
          "There is no profile %s in %s. %s"
              .formatted(
                  name,
                  directory(),
                  nearest == null
                      ? "See castellan profile list"
                      : "Did you mean " + nearest + "?"));
    }
    return file;
  }

  public List<String> names() {
    try (Stream<Path> files = Files.list(directory())) {
      return files
          .map(file -> file.getFileName().toString())
          .filter(name -> name.endsWith(SUFFIX))
          .map(name -> name.substring(0, name.length() - SUFFIX.length()))
          .filter(name -> name.matches(NAME))
          .sorted()
          .toList();
    } catch (NoSuchFileException e) {
      return List.of();
    } catch (IOException e) {
      throw new ConfigException("Cannot list the profiles: " + e);
    }
  }

  /** Returns the name that was last given to {@link #use}, or null. */
  public @Nullable String current() {
    if (configHome() == null || !Files.exists(directory().resolve(CURRENT))) {
      return null;
    }
    try {
      return Files.readString(directory().resolve(CURRENT)).strip();
    } catch (IOException e) {
      throw new ConfigException("Cannot read which profile is current: " + e);
    }
  }

  /** Returns the profile of commands that name no cluster, or null. */
  public @Nullable String ambient() {
    return environment.containsKey(VARIABLE) ? environment.get(VARIABLE) : current();
  }

  /** Makes a profile the current one, or none if the name is null. */
  public void use(@Nullable String name) throws IOException {
    if (name == null) {
      Files.deleteIfExists(directory().resolve(CURRENT));
    } else {
      existing(name);
      write(directory().resolve(CURRENT), name + "\n", StandardCopyOption.ATOMIC_MOVE);
    }
  }

  /** Writes a new profile that only its owner can read, and returns its file. */
  public Path create(String name, Map<String, String> properties) throws IOException {
    requireAbsent(name);
    write(file(name), PropertiesEscapes.format(properties));
    return file(name);
  }

  /** Like {@link #create}, but atomically replaces a profile that exists. */
  public Path replace(String name, Map<String, String> properties) throws IOException {
    write(file(name), PropertiesEscapes.format(properties), StandardCopyOption.ATOMIC_MOVE);
    return file(name);
  }

  public void requireAbsent(String name) throws IOException {
    if (Files.exists(file(name), LinkOption.NOFOLLOW_LINKS)) {
      throw new IOException("Profile " + name + " exists already: " + file(name));
    }
  }

  private void write(Path file, String text, StandardCopyOption... options) throws IOException {
    Files.createDirectories(
        directory(),
        PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
    Path temporary = Files.createTempFile(directory(), ".", ".tmp"); // with mode 0600
    try {
      Files.writeString(temporary, text, StandardOpenOption.SYNC);
      Files.move(temporary, file, options);
    } finally {
      Files.deleteIfExists(temporary);
    }
  }

  private Path directory() {
    String home = configHome();
    if (home == null) {
      throw new ConfigException("Profiles need a directory. Set HOME or XDG_CONFIG_HOME");
    }
    return Path.of(home, "castellan", "profiles").toAbsolutePath();
  }

  private @Nullable String configHome() {
    String config = environment.getOrDefault("XDG_CONFIG_HOME", "");
    String home = environment.getOrDefault("HOME", "");
    return !config.isEmpty() ? config : home.isEmpty() ? null : home + "/.config";
  }
}
