package io.castellan.server.schemas;

/** How decoded JSON shows the branch of an Avro union. */
public enum UnionStyle {
  /** The value alone, or below its branch's name if it could be taken for another branch. */
  NAMED,
  /** Always the value alone, as in the output of 0.5. */
  PLAIN,
  /** For filters: the value alone, but one of several records is also below its name. */
  BOTH
}
