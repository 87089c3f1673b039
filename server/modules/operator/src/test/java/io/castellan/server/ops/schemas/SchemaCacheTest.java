package io.castellan.server.ops.schemas;

import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;

import io.castellan.server.schemas.ParsedSchema;
import io.castellan.server.schemas.SchemaText;
import io.castellan.server.schemas.SchemaType;
import io.castellan.server.schemas.parser.SchemaParser;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class SchemaCacheTest {
  @Test
  void cacheIsPerUserExpiresAndEvicts() {
    AtomicLong nanos = new AtomicLong();
    SchemaCache cache = new SchemaCache(nanos::get);
    ParsedSchema schema =
        SchemaParser.parse(
            new SchemaText(SchemaType.AVRO, "\"int\"", List.of()), (subject, version) -> null);
    var first = new SchemaCache.Key("alice", "1");
    var second = new SchemaCache.Key("alice", "2");
    cache.put(first, schema, 600_000);
    assertSame(schema, cache.get(first));
    assertNull(cache.get(new SchemaCache.Key("bob", "1")));

    cache.put(second, schema, 600_000);
    assertNull(cache.get(first));
    assertSame(schema, cache.get(second));
    nanos.set(TimeUnit.MINUTES.toNanos(2));
    assertNull(cache.get(second));
  }
}
