package io.castellan.server.metrics.prometheus;

import java.nio.charset.StandardCharsets;
import java.util.Iterator;
import java.util.List;
import java.util.NoSuchElementException;

/**
 * The body of the response to a Prometheus scrape. Immutable.
 *
 * <p>The text can be tens of megabytes. It is formatted as it is sent, because it would otherwise
 * be promoted to the old generation and cause full garbage collections.
 */
public final class PrometheusScrapeBody {
  /** The length at which a chunk ends. */
  private static final int CHUNK_CHARS = 128 * 1024;

  /** A sequence of whole lines that can be formatted on demand, by any thread. */
  interface Section {
    /** Returns the number of entries, each of which has one or more lines. */
    int size();

    void appendEntry(int index, PrometheusTextBuffer text);
  }

  private final List<Section> sections;

  PrometheusScrapeBody(List<Section> sections) {
    this.sections = sections.stream().filter(section -> section.size() > 0).toList();
  }

  /** Returns a new iterator over the UTF-8 text. Each chunk holds whole lines. */
  public Iterator<byte[]> chunks() {
    return new ChunkIterator();
  }

  /** Returns the whole body as one string. */
  public String text() {
    StringBuilder text = new StringBuilder();
    chunks().forEachRemaining(chunk -> text.append(new String(chunk, StandardCharsets.UTF_8)));
    return text.toString();
  }

  private final class ChunkIterator implements Iterator<byte[]> {
    private final PrometheusTextBuffer text = new PrometheusTextBuffer();
    private int sectionIndex;
    private int entryIndex;

    @Override
    public boolean hasNext() {
      return sectionIndex < sections.size();
    }

    @Override
    public byte[] next() {
      if (!hasNext()) {
        throw new NoSuchElementException();
      }
      while (hasNext() && text.length() < CHUNK_CHARS) {
        Section section = sections.get(sectionIndex);
        section.appendEntry(entryIndex++, text);
        if (entryIndex == section.size()) {
          sectionIndex++;
          entryIndex = 0;
        }
      }
      return text.drain().getBytes(StandardCharsets.UTF_8);
    }
  }
}
