package io.castellan.server.health;

/**
 * Whether a node may stop now. It reserves nothing: two nodes that ask at once may both get a yes.
 *
 * @param reason the first obstacle of the worst kind; empty if there is none
 * @param losesQuorum whether a quorum is among the obstacles, and not only partitions
 * @param isKnown false if the reason is that the node cannot find out
 */
public record StopVerdict(Answer answer, String reason, boolean losesQuorum, boolean isKnown) {
  public static final StopVerdict SAFE = new StopVerdict(Answer.YES, "", false, true);

  /** The answers. A later one overrides an earlier one. */
  public enum Answer {
    YES,
    /** Something stops with the node although all its other replicas are in sync. No wait helps. */
    NO_REDUNDANCY,
    /** The node is needed until another is back in sync, or that cannot be ruled out. */
    NOT_NOW
  }

  /** Returns the verdict of a node that cannot find out. */
  public static StopVerdict unknown(String reason) {
    return new StopVerdict(Answer.NOT_NOW, reason, false, false);
  }

  /** Returns the verdict on a node to which both apply. */
  public StopVerdict and(StopVerdict other) {
    StopVerdict worse = other.answer.compareTo(answer) > 0 ? other : this;
    return new StopVerdict(
        worse.answer, worse.reason, losesQuorum || other.losesQuorum, worse.isKnown);
  }

  public boolean isSafe() {
    return answer == Answer.YES;
  }

  /** Returns the word on which scripts decide. */
  public String code() {
    return switch (answer) {
      case YES -> "yes";
      case NO_REDUNDANCY -> "no-redundancy";
      case NOT_NOW -> isKnown ? "needed" : "unknown";
    };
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
