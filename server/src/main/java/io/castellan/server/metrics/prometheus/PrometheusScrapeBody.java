package io.castellan.server.metrics.prometheus;

import java.nio.charset.StandardCharsets;
import java.util.List;

/**
 * The body of the response to a Prometheus scrape.
 *
 * @param chunks the UTF-8 text in order; each chunk holds whole lines
 */
public record PrometheusScrapeBody(List<byte[]> chunks) {
  /** Returns the whole body as one string. */
  public String text() {
    StringBuilder text = new StringBuilder();
    chunks.forEach(chunk -> text.append(new String(chunk, StandardCharsets.UTF_8)));
    return text.toString();
  }
}
