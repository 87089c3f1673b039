package io.castellan.server.config.env;

import io.castellan.server.config.ConfigException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** A user name and password from a pair of Bitnami's variables. */
record SaslUserPassword(String user, String password) {
  /**
   * Reads one user. Returns null if neither variable is set.
   *
   * @param defaultUser the name if only the password is set. If it is null, both are required;
   *     otherwise the password has a default too
   */
  static @Nullable SaslUserPassword read(
      EnvironmentVariables variables,
      String userName,
      String passwordName,
      @Nullable String defaultUser) {
    String user = variables.get(userName);
    String password = variables.raw(passwordName);
    if (user == null && password == null) {
      return null;
    }
    user = user == null ? defaultUser : user;
    if (password == null && defaultUser != null) {
      password = defaultPassword(variables, passwordName);
    }
    if (user == null || password == null) {
      throw new ConfigException(
          (user == null ? userName : passwordName)
              + " is not set, but "
              + (user == null ? passwordName : userName)
              + " is. Set both");
    }
    return new SaslUserPassword(checkName(userName, user), password);
  }

  /**
   * Pairs a variable that lists user names with one that lists passwords. Returns the passwords by
   * user name, in list order.
   */
  static Map<String, String> readAll(
      EnvironmentVariables variables,
      String usersName,
      String passwordsName,
      @Nullable String defaultUser) {
    List<String> users = variables.list(usersName);
    List<String> passwords = variables.list(passwordsName);
    if (users.isEmpty() && passwords.size() == 1 && defaultUser != null) {
      users = List.of(defaultUser);
    }
    if (users.size() == 1 && passwords.isEmpty() && defaultUser != null) {
      passwords = List.of(defaultPassword(variables, passwordsName));
    }
    if (users.size() != passwords.size()) {
      throw new ConfigException(
          "%s has %d %s, but %s has %d. Give each user one password, without commas, semicolons or spaces"
              .formatted(
                  usersName,
                  users.size(),
                  users.size() == 1 ? "entry" : "entries",
                  passwordsName,
                  passwords.size()));
    }
    Map<String, String> all = new LinkedHashMap<>();
    for (int i = 0; i < users.size(); i++) {
      if (all.put(checkName(usersName, users.get(i)), passwords.get(i)) != null) {
        variables.warn(usersName + " lists " + users.get(i) + " twice. The last password is used");
      }
    }
    return all;
  }

  /**
   * Returns the password that Bitnami's image uses for a variable that is not set, and warns.
   *
   * @throws ConfigException unless the variables are certainly meant for that image, because no
   *     other has such a default
   */
  static String defaultPassword(EnvironmentVariables variables, String passwordName) {
    if (variables.matching(Pattern.compile("KAFKA_CFG_.+")).isEmpty()) {
      throw new ConfigException(passwordName + " is not set, but SASL needs a password. Set it");
    }
    variables.warn(
        passwordName
            + " is not set, so the password is the default of Bitnami's image, which is public:"
            + " anyone can log in. Set it");
    return "bitnami";
  }

  static SaslUserPassword first(Map<String, String> passwords) {
    Map.Entry<String, String> first = passwords.entrySet().iterator().next();
    return new SaslUserPassword(first.getKey(), first.getValue());
  }

  /**
   * Rejects special characters in a user name, because the name becomes part of a JAAS option name,
   * which cannot be quoted.
   */
  private static String checkName(String variable, String user) {
    if (!user.matches("[\\p{L}\\p{N}_.@$-]+")) {
      throw new ConfigException(
          variable + ": a user name may contain only letters, digits and _ . @ $ -");
    }
    return user;
  }

  @Override
  public String toString() {
    return user;
  }
}
