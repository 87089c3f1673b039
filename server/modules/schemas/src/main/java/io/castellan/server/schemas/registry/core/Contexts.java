package io.castellan.server.schemas.registry.core;

/**
 * Subject names with a context, such as {@code :.staging:orders-value}. A context has its own
 * subjects and ids. Names in the default context have no prefix, and a prefix alone names the
 * context itself, so the empty string names the default one.
 */
public final class Contexts {
  /** The scope above all contexts. */
  static final String GLOBAL = ":.__GLOBAL:";

  /** As a prefix, matches every context. */
  public static final String ANY = ":*:";

  private static final String DEFAULT = ":.:";

  private Contexts() {}

  /** Returns the prefix of a subject's context. */
  public static String of(String subject) {
    return subject.startsWith(":.") ? subject.substring(0, subject.indexOf(':', 1) + 1) : "";
  }

  /** Returns the full name of a subject that is mentioned within a context. */
  public static String qualify(String context, String subject) {
    String full = of(subject).isEmpty() ? context + subject : subject;
    return full.startsWith(DEFAULT) ? full.substring(DEFAULT.length()) : full;
  }

  public static boolean isContext(String name) {
    return of(name).length() == name.length();
  }

  /** Returns whether a subject is the scope, or is in the context that the scope names. */
  static boolean covers(String scope, String subject) {
    return scope.equals(subject) || scope.equals(of(subject)) || scope.equals(GLOBAL);
  }
}
