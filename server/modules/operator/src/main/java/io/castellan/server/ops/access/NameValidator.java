package io.castellan.server.ops.access;

import io.castellan.server.failure.OperationException;

/** Validates the names in ACLs, SCRAM credentials and quotas before they are stored or logged. */
public final class NameValidator {
  private static final int MAX_LENGTH = 1_000;

  private NameValidator() {}

  /**
   * Validates a name for an ACL, SCRAM user or quota, and returns it unchanged.
   *
   * @param field the label to use in the error message, such as {@code user name}
   */
  public static String checked(String field, String name) {
    if (name.isEmpty()) {
      throw OperationException.badRequest("The " + field + " must not be empty.");
    }
    if (name.length() > MAX_LENGTH || name.chars().anyMatch(Character::isISOControl)) {
      throw OperationException.badRequest(
          "The %s must have at most %d characters, and no control characters."
              .formatted(field, MAX_LENGTH));
    }
    return name;
  }

  /** Refuses a new name that still has the marks of a script, a template or a web page. */
  static void checkMeant(String name) {
    if (name.matches("(?s).*(\\$\\{|\\{\\{).*|\\$[A-Z_]+")) {
      throw OperationException.badRequest(name + " has a variable, which is not expanded.");
    } else if (name.matches("(?s)[\"'\\[\u201c\u2018].*|.*[\u201d\u2019]")) {
      throw OperationException.badRequest(name + " has quotes or brackets. Leave them out.");
    } else if (name.matches("(?s).*[\u00a0\u200b\u2060\ufeff].*")) {
      throw OperationException.badRequest(
          "'" + name + "' has a no-break space or an invisible character. Type it again.");
    }
  }
}
