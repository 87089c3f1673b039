package io.castellan.server.health;

import io.castellan.server.text.NumberAndTimeFormatter;
import java.util.Collection;

/**
 * Whether a node may stop now. It reserves nothing: two nodes that ask at once may both get a yes.
 *
 * @param reason the first obstacle of the worst kind. For a yes, it is what could not be checked,
 *     and usually empty.
 * @param losesQuorum whether a quorum is among the obstacles, and not only partitions
 */
public record StopVerdict(Answer answer, String reason, boolean losesQuorum, Basis basis) {
  public static final StopVerdict SAFE = new StopVerdict(Answer.YES, "", false, Basis.KNOWN);

  /** A refusal would keep a cluster with Apache's servers or Castellan 0.5 from being upgraded. */
  public static final StopVerdict LINKS_UNCHECKED =
      unchecked(
          "whether the other nodes reach each other, because some of them do not report their links");

  /** The answers. A later one overrides an earlier one. */
  public enum Answer {
    YES,
    /** Something stops with the node although all its other replicas are in sync. No wait helps. */
    NO_REDUNDANCY,
    /** The node is needed until another is back in sync, or that cannot be ruled out. */
    NOT_NOW
  }

  /** How much the node knows, from most to least. */
  public enum Basis {
    KNOWN,
    /** It knows what depends on it, unless peers that it cannot reach are running. */
    SILENT_PEERS,
    UNKNOWN
  }

  /** Returns a yes with a {@link #caveat}. */
  public static StopVerdict unchecked(String what) {
    return new StopVerdict(Answer.YES, what, false, Basis.UNKNOWN);
  }

  /** Returns the verdict of a node that cannot find out. */
  public static StopVerdict unknown(String reason) {
    return new StopVerdict(Answer.NOT_NOW, reason, false, Basis.UNKNOWN);
  }

  /**
   * Returns the verdict if the answer depends on nodes that do not respond. Silence is evidence
   * about a link, and others may reach them.
   *
   * @param question a clause that follows "whether"
   * @param role a singular noun
   */
  static StopVerdict unreached(
      String question, String role, Collection<?> ids, boolean losesQuorum) {
    String reason =
        "it is not known whether %s, because this machine gets no response from %s %s. The fault may be in its own links, so run castellan health --can-stop on another machine too"
            .formatted(
                question, ids.size() == 1 ? role : role + "s", NumberAndTimeFormatter.list(ids));
    return new StopVerdict(Answer.NOT_NOW, reason, losesQuorum, Basis.SILENT_PEERS);
  }

  /** Returns the verdict on a node that is needed until a fault elsewhere has ended. */
  public static StopVerdict needed(String reason, boolean losesQuorum) {
    return new StopVerdict(Answer.NOT_NOW, reason, losesQuorum, Basis.KNOWN);
  }

  /** Returns the verdict on a node to which both apply. A known obstacle goes before a doubt. */
  public StopVerdict and(StopVerdict other) {
    boolean settles = other.answer == Answer.NOT_NOW && other.basis.compareTo(basis) < 0;
    StopVerdict worse =
        other.answer.compareTo(answer) > 0 || equals(SAFE) || settles ? other : this;
    return new StopVerdict(
        worse.answer, worse.reason, losesQuorum || other.losesQuorum, worse.basis);
  }

  public boolean isSafe() {
    return answer == Answer.YES;
  }

  /** Returns the word on which scripts decide. */
  public String code() {
    return switch (answer) {
      case YES -> "yes";
      case NO_REDUNDANCY -> "no-redundancy";
      case NOT_NOW -> basis == Basis.UNKNOWN ? "unknown" : "needed";
    };
  }

  /** Returns the line that qualifies a yes, or an empty string. */
  public String caveat() {
    return isSafe() && !reason.isEmpty() ? "Not checked: " + reason : "";
  }

  /** Returns the line that probes print. */
  public String text() {
    return switch (answer) {
      case YES -> "can stop";
      case NO_REDUNDANCY -> "no redundancy: " + reason;
      case NOT_NOW -> "cannot stop now: " + reason;
    };
  }
}
