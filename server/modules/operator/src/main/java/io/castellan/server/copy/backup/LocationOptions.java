package io.castellan.server.copy.backup;

import io.castellan.server.config.ConfigException;
import io.castellan.server.copy.CopyContext;
import io.castellan.server.copy.store.BackupStore;
import io.castellan.server.copy.store.StoreOptions;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The options of the commands that work on a location alone. */
final class LocationOptions {
  private static final Pattern AGE = Pattern.compile("([1-9]\\d{0,7})(s|min|h|d|w)");

  @Option(
      names = {"--from", "--to"},
      required = true,
      paramLabel = StoreOptions.LOCATION,
      description = "Where the backups are")
  String location = "";

  @Mixin StoreOptions store = new StoreOptions();

  BackupStore open(CopyContext context) {
    return store.open(location, context);
  }

  /** Minutes are {@code min}, because {@code m} means months to restic. */
  static long ageMs(String option, String text) {
    Matcher age = AGE.matcher(text);
    if (!age.matches()) {
      throw new ConfigException(
          option + " must be a positive number with s, min, h, d or w, such as 30d");
    }
    long unitSeconds =
        switch (age.group(2)) {
          case "s" -> 1;
          case "min" -> 60;
          case "h" -> 3_600;
          case "d" -> 86_400;
          default -> 604_800;
        };
    return 1000 * unitSeconds * Long.parseLong(age.group(1));
  }
}
