package io.castellan.server.copy.core;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.annotation.JsonIgnore;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.util.Locale;

/**
 * Something that was asked for and is not there, or that could not be read. Backups store it as
 * JSON.
 *
 * @param name what {@code --accept} takes, such as {@code records:orders}. It is the same in each
 *     run and needs no quotes in a shell. Several differences may share one
 * @param text whole sentences for the operator
 */
public record Difference(String name, String text) {
  /** The first part of a name. */
  public enum Kind {
    /** A topic is missing, is another one, or has other partitions. */
    TOPIC,
    /** A topic lacks records, or has others. */
    RECORDS,
    /** The source deleted records of a topic before they were copied. */
    GAP,
    /** An application's position may be ahead of what it wrote, which concerns a topic. */
    CUT,
    /** A compacted topic keeps keys that its source has deleted. */
    KEYS,
    /** A topic's config differs. */
    CONFIG,
    /** A topic's retention would delete restored records at once. */
    RETENTION,
    /** A group's offsets or config differ. */
    GROUP,
    /** A SCRAM user lacks its credential. */
    USER,
    /** An AMQP queue would read its topic from another position. */
    QUEUE,
    /** The {@code topics}, {@code groups}, {@code acls} or the like could not all be read. */
    UNREAD,
    /** The backup with this number is incomplete or damaged. */
    BACKUP,
    SCHEMAS,
    ACLS,
    QUOTAS,
    AMQP,
    ZNODES;

    /** Returns a difference in one topic, group or the like. */
    public Difference of(String subject, String text) {
      return new Difference(
          this + ":" + URLEncoder.encode(subject, UTF_8).replace("*", "%2A"), text);
    }

    /** Returns a difference that the kind alone names. */
    public Difference of(String text) {
      return new Difference(toString(), text);
    }

    @Override
    public String toString() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /** Returns the topic, group or the like that it is about. */
  public String subject() {
    return URLDecoder.decode(name.substring(name.indexOf(':') + 1), UTF_8);
  }

  /** Returns whether its subject is a topic that lacks records. */
  @JsonIgnore
  public boolean isAboutRecords() {
    return is(Kind.RECORDS) || is(Kind.GAP);
  }

  public boolean is(Kind kind, String subject) {
    return is(kind) && subject().equals(subject);
  }

  public boolean is(Kind kind) {
    return (name + ":").startsWith(kind + ":");
  }

  @Override
  public String toString() {
    return "[" + name + "] " + text;
  }
}
