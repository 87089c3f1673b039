package io.castellan.server.schemas;

/** Which of two versions is the reader in a compatibility check. */
public enum Direction {
  /** The new schema reads what the old one wrote. */
  BACKWARD("new", "old"),
  /** The old schema reads what the new one wrote. */
  FORWARD("old", "new");

  private final String reader;
  private final String writer;

  Direction(String reader, String writer) {
    this.reader = reader;
    this.writer = writer;
  }

  /** Returns what a message calls the reader's schema. */
  public String reader() {
    return "the " + reader + " schema";
  }

  /** Returns what a message calls the writer's schema. */
  public String writer() {
    return "the " + writer + " schema";
  }
}
