package io.castellan.server.schemas.json;

import com.fasterxml.jackson.databind.JsonNode;
import com.networknt.schema.AbsoluteIri;
import com.networknt.schema.ExecutionConfig;
import com.networknt.schema.ExecutionContext;
import com.networknt.schema.InputFormat;
import com.networknt.schema.Schema;
import com.networknt.schema.SchemaException;
import com.networknt.schema.SchemaLocation;
import com.networknt.schema.SchemaRegistry;
import com.networknt.schema.SchemaRegistryConfig;
import com.networknt.schema.SpecificationVersion;
import com.networknt.schema.dialect.Dialect;
import com.networknt.schema.dialect.Dialects;
import com.networknt.schema.path.NodePath;
import com.networknt.schema.resource.InputStreamSource;
import com.networknt.schema.resource.SchemaLoader;
import com.networknt.schema.serialization.NodeReader;
import io.castellan.server.schemas.DataPath;
import io.castellan.server.schemas.InvalidDataException;
import io.castellan.server.schemas.SchemaJson;
import io.castellan.server.schemas.SchemaLimits;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Validates records with networknt's library, in a bounded number of steps. A {@code format} is
 * only a note, as in the later drafts. One thread at a time may use it.
 */
final class JsonValidator {
  private static final int MAX_DEPTH = 3 * SchemaLimits.MAX_DEPTH;
  private static final int STEPS_PER_ERROR = 5;

  /** One step may read the whole record, so the number of steps alone does not bound the time. */
  private static final Duration MAX_TIME = Duration.ofSeconds(5);

  private final Schema schema;
  private final Patterns patterns = new Patterns();

  private long steps;
  private long startNanos;

  /** The result of a pattern that cannot be evaluated, and whether one was needed. */
  private boolean guess;

  private boolean guessed;

  JsonValidator(SchemaDocuments documents) {
    SchemaRegistryConfig config =
        SchemaRegistryConfig.builder()
            .preloadSchema(false)
            .regularExpressionFactory(pattern -> text -> matches(pattern, text))
            .build();
    SchemaRegistry registry =
        SchemaRegistry.builder()
            .defaultDialectId(SpecificationVersion.DRAFT_7.getDialectId())
            .dialectRegistry((id, _) -> dialect(id))
            .schemaLoader(new ReferenceLoader(documents))
            .nodeReader(new ReferenceReader())
            .schemaRegistryConfig(config)
            .build();
    try {
      schema = registry.getSchema(SchemaLocation.of(SchemaDocuments.ROOT_URI), documents.root());
    } catch (SchemaException | IllegalArgumentException e) {
      throw unusable(e);
    }
  }

  /** Throws InvalidDataException with the first error. */
  void validate(JsonNode value) {
    guess = true;
    guessed = false;
    com.networknt.schema.Error error = firstError(value);
    if (error != null && guessed) {
      // A record is invalid only if it is so whatever such patterns say.
      guess = false;
      error = firstError(value) == null ? null : error;
    }
    if (error != null) {
      DataPath path = new DataPath();
      NodePath location = error.getInstanceLocation();
      for (int i = 0; i < location.getNameCount(); i++) {
        if (location.getElement(i) instanceof Integer index) {
          path.enter(index);
        } else {
          path.enter(location.getName(i));
        }
      }
      throw path.error(error.getMessage());
    }
  }

  private com.networknt.schema.@Nullable Error firstError(JsonNode value) {
    steps = 0;
    startNanos = System.nanoTime();
    Run run = new Run(value);
    try {
      schema.validate(run, value);
    } catch (SchemaException | IllegalArgumentException e) {
      throw unusable(e);
    } catch (StackOverflowError e) {
      throw tooDeep();
    }
    return run.getErrors().isEmpty() ? null : run.getErrors().get(0);
  }

  private boolean matches(String pattern, String text) {
    Optional<Boolean> found = patterns.find(pattern, text, this::count);
    guessed |= found.isEmpty();
    return found.orElse(guess);
  }

  private void count(long more) {
    steps += more;
    if (steps > SchemaLimits.MAX_STEPS) {
      throw new InvalidDataException(
          "Validating the record takes more than " + SchemaLimits.MAX_STEPS + " steps");
    }
    if (System.nanoTime() - startNanos > MAX_TIME.toNanos()) {
      throw new InvalidDataException(
          "Validating the record takes more than " + MAX_TIME.toSeconds() + " s");
    }
  }

  private static void checkHashes(JsonNode value) {
    if (value.isArray() && Keywords.hashesCollide(value)) {
      throw new InvalidDataException(
          "Too many items of an array have the same hash to check that they are unique");
    }
    value.forEach(JsonValidator::checkHashes);
  }

  private static Dialect dialect(String id) {
    if (id.contains("2020-12")) {
      return Dialects.getDraft202012();
    } else if (id.contains("2019-09")) {
      return Dialects.getDraft201909();
    } else if (id.contains("draft-06")) {
      return Dialects.getDraft6();
    }
    return id.contains("draft-04") ? Dialects.getDraft4() : Dialects.getDraft7();
  }

  private static InvalidDataException unusable(RuntimeException e) {
    return new InvalidDataException("The schema cannot validate records: " + e.getMessage());
  }

  private static InvalidDataException tooDeep() {
    return new InvalidDataException(
        "The schema refers to itself without end, or is nested too deeply");
  }

  /** The library calls this for each keyword that it evaluates. */
  private final class Run extends ExecutionContext {
    private @Nullable JsonNode unchecked;

    Run(JsonNode value) {
      super(
          ExecutionConfig.builder().formatAssertionsEnabled(false).locale(Locale.ENGLISH).build());
      unchecked = value;
    }

    @Override
    public void evaluationPathAddLast(String keyword) {
      count(1);
      if (getEvaluationSchema().size() > MAX_DEPTH) {
        throw tooDeep();
      }
      if (unchecked != null && keyword.equals("uniqueItems")) {
        checkHashes(unchecked);
        unchecked = null;
      }
      super.evaluationPathAddLast(keyword);
    }

    @Override
    public void addError(com.networknt.schema.Error error) {
      count(STEPS_PER_ERROR);
      super.addError(error);
    }
  }

  /** Replaces the library's reader, which takes a name that ends in .yaml for YAML. */
  private static final class ReferenceReader implements NodeReader {
    @Override
    public JsonNode readTree(String text, InputFormat format) {
      return SchemaJson.parseSchema(text);
    }

    @Override
    public JsonNode readTree(InputStream text, InputFormat format) throws IOException {
      return readTree(new String(text.readAllBytes(), StandardCharsets.UTF_8), format);
    }
  }

  /** Replaces the library's loader, which would also read from the class path. */
  private static final class ReferenceLoader extends SchemaLoader {
    private final SchemaDocuments documents;

    ReferenceLoader(SchemaDocuments documents) {
      super(List.of(), List.of());
      this.documents = documents;
    }

    @Override
    public @Nullable InputStreamSource getSchemaResource(AbsoluteIri iri) {
      JsonNode found = documents.find(iri.toString());
      if (found == null && !SchemaDocuments.isMetaSchema(iri.toString())) {
        return null;
      }
      return () ->
          new ByteArrayInputStream(
              (found == null ? "{}" : found.toString()).getBytes(StandardCharsets.UTF_8));
    }
  }
}
