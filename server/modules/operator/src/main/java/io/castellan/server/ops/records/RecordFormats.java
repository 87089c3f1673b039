package io.castellan.server.ops.records;

import io.castellan.server.ops.UrlBuilder;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The formats in which a request reads keys and values. */
public record RecordFormats(KeyValueDisplayFormat key, KeyValueDisplayFormat value) {
  public static final RecordFormats RAW =
      new RecordFormats(KeyValueDisplayFormat.HEX, KeyValueDisplayFormat.HEX);

  /** A {@code view} also applies to keys, unless it is scalar: a count rarely has a numeric key. */
  public static RecordFormats of(
      @Nullable KeyValueDisplayFormat keyView,
      @Nullable KeyValueDisplayFormat view,
      KeyValueDisplayFormat byDefault) {
    KeyValueDisplayFormat value = Objects.requireNonNullElse(view, byDefault);
    return new RecordFormats(
        Objects.requireNonNullElse(keyView, value.isScalar() ? byDefault : value), value);
  }

  /** Adds the scalar formats to a link, because no other page can tell them from the data. */
  public String addTo(String url) {
    return UrlBuilder.withParameter(
        UrlBuilder.withParameter(url, "keyView", key.isScalar() ? key.parameter() : null),
        "view",
        value.isScalar() ? value.parameter() : null);
  }

  public KeyValueDisplayFormat header() {
    return value.isRaw() ? value : KeyValueDisplayFormat.AUTO;
  }
}
