package io.castellan.server.kafka.tier.s3;

import java.io.IOException;
import java.io.StringReader;
import java.util.ArrayList;
import java.util.List;
import javax.xml.stream.XMLInputFactory;
import javax.xml.stream.XMLStreamConstants;
import javax.xml.stream.XMLStreamException;
import javax.xml.stream.XMLStreamReader;

/** An element of a response, without its namespace and attributes. */
record Xml(String name, String text, List<Xml> children) {
  static final Xml ABSENT = new Xml("", "", List.of());

  private static final int MAX_DEPTH = 16;

  /** Parses a document. A document type declaration, and so any entity of its own, is an error. */
  static Xml parse(String document) throws IOException {
    XMLInputFactory factory = XMLInputFactory.newDefaultFactory();
    factory.setProperty(XMLInputFactory.SUPPORT_DTD, false);
    factory.setProperty(XMLInputFactory.IS_SUPPORTING_EXTERNAL_ENTITIES, false);
    try {
      // A server keeps a slow request alive with white space.
      XMLStreamReader reader = factory.createXMLStreamReader(new StringReader(document.strip()));
      reader.nextTag();
      return read(reader, 1);
    } catch (XMLStreamException e) {
      // The parser's message may quote the document, which may hold credentials.
      throw new IOException("the response is not valid XML");
    }
  }

  private static Xml read(XMLStreamReader reader, int depth) throws XMLStreamException {
    if (depth > MAX_DEPTH) {
      throw new XMLStreamException();
    }
    String name = reader.getLocalName();
    StringBuilder text = new StringBuilder();
    List<Xml> children = new ArrayList<>();
    while (reader.next() != XMLStreamConstants.END_ELEMENT) {
      if (reader.isStartElement()) {
        children.add(read(reader, depth + 1));
      } else if (reader.isCharacters()) {
        text.append(reader.getText());
      }
    }
    return new Xml(name, text.toString(), children);
  }

  /** Returns an element with text, for a request. */
  static String element(String name, String text) {
    StringBuilder escaped = new StringBuilder();
    for (int i = 0; i < text.length(); i++) {
      char c = text.charAt(i);
      switch (c) {
        case '&' -> escaped.append("&amp;");
        case '<' -> escaped.append("&lt;");
        case '>' -> escaped.append("&gt;");
        case '\r' -> escaped.append("&#13;");
        default -> escaped.append(c);
      }
    }
    return "<" + name + ">" + escaped + "</" + name + ">";
  }

  List<Xml> children(String name) {
    return children.stream().filter(child -> child.name.equals(name)).toList();
  }

  /** Returns the first child with a name, or {@link #ABSENT}. */
  Xml child(String name) {
    return children(name).stream().findFirst().orElse(ABSENT);
  }

  /** Returns a child's text, which is empty if there is no such child. */
  String text(String child) {
    return child(child).text;
  }
}
