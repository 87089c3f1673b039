package io.castellan.server.schemas;

/** The schema formats, under their names in the registry's API. */
public enum SchemaType {
  AVRO,
  PROTOBUF,
  JSON
}
