package io.castellan.server.logging.config;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;
import javax.xml.XMLConstants;
import javax.xml.parsers.DocumentBuilder;
import javax.xml.parsers.DocumentBuilderFactory;
import javax.xml.parsers.ParserConfigurationException;
import org.w3c.dom.Element;
import org.w3c.dom.NodeList;
import org.xml.sax.SAXException;
import org.xml.sax.helpers.DefaultHandler;

/** Parses a logging file's XML without fetching a document type, an entity or a remote file. */
final class LogXml {
  private LogXml() {}

  /**
   * Returns the root element.
   *
   * @param xinclude whether to follow XIncludes, and to refuse those that are not local
   */
  static Element parse(Path file, byte[] bytes, boolean xinclude) {
    try {
      DocumentBuilderFactory factory = DocumentBuilderFactory.newDefaultInstance();
      factory.setFeature(XMLConstants.FEATURE_SECURE_PROCESSING, true);
      factory.setFeature("http://apache.org/xml/features/nonvalidating/load-external-dtd", false);
      factory.setFeature("http://xml.org/sax/features/external-general-entities", false);
      factory.setFeature("http://xml.org/sax/features/external-parameter-entities", false);
      factory.setNamespaceAware(xinclude);
      factory.setXIncludeAware(xinclude);
      DocumentBuilder parser = factory.newDocumentBuilder();
      parser.setErrorHandler(new DefaultHandler());
      parser.setEntityResolver((publicId, url) -> {
        if (!LogConfigFinder.isLocalUrl(url)) {
          throw new LogConfigException(file, 0, url + " is not a local file");
        }
        return null;
      });
      return parser
          .parse(new ByteArrayInputStream(bytes), file.toUri().toString())
          .getDocumentElement();
    } catch (SAXException | IOException | ParserConfigurationException e) {
      throw LogConfigException.of(file, e);
    }
  }

  /** Returns the descendants whose tag matches. */
  static List<Element> find(Element root, String tagRegex) {
    NodeList all = root.getElementsByTagName("*");
    return IntStream.range(0, all.getLength())
        .mapToObj(i -> (Element) all.item(i))
        .filter(element -> element.getTagName().matches(tagRegex))
        .toList();
  }
}
