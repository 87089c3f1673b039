package io.castellan.server.kafka.tier.s3;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Reads the profiles of {@code ~/.aws/config} and {@code ~/.aws/credentials}. */
final class Profiles {
  private static final Pattern SECTION = Pattern.compile("\\[\\s*(profile\\s+)?(.*?)\\s*].*");

  /** An indented line continues a value or is a service's setting, and neither is of use here. */
  private static final Pattern SETTING = Pattern.compile("(\\w+)\\s*=\\s*(.*?)(\\s+[#;].*|\\s*)");

  private Profiles() {}

  /** Returns the settings of each profile. The credentials file wins over the config file. */
  static Map<String, Map<String, String>> read(AwsEnvironment environment) throws IOException {
    String home = environment.variable("HOME");
    home = home == null ? environment.property("user.home") : home;
    String config = environment.setting("aws.configFile", "AWS_CONFIG_FILE");
    String keys = environment.setting("aws.sharedCredentialsFile", "AWS_SHARED_CREDENTIALS_FILE");
    Map<String, Map<String, String>> profiles = new HashMap<>();
    read(config == null ? "~/.aws/config" : config, home, /* prefixed= */ true, profiles);
    read(keys == null ? "~/.aws/credentials" : keys, home, /* prefixed= */ false, profiles);
    return profiles;
  }

  private static void read(
      String name, @Nullable String home, boolean prefixed, Map<String, Map<String, String>> into)
      throws IOException {
    Path file = Path.of(name.startsWith("~/") && home != null ? home + name.substring(1) : name);
    if (!Files.isRegularFile(file)) {
      return;
    }
    Map<String, String> profile = new HashMap<>();
    boolean afterSetting = false;
    for (String line : CredentialSources.readFile(file).lines().toList()) {
      Matcher section = SECTION.matcher(line);
      Matcher setting = SETTING.matcher(afterSetting ? line : line.stripLeading());
      if (section.matches()) {
        boolean isProfile =
            (section.group(1) != null) == prefixed || section.group(2).equals("default");
        profile =
            isProfile
                ? into.computeIfAbsent(section.group(2), unused -> new HashMap<>())
                : new HashMap<>();
        afterSetting = false;
      } else if (setting.matches()) {
        profile.put(setting.group(1).toLowerCase(Locale.ROOT), setting.group(2));
        afterSetting = !Character.isWhitespace(line.charAt(0));
      }
    }
  }
}
