package io.castellan.compat.console;

import io.castellan.compat.harness.ReadinessProbe;
import io.castellan.compat.harness.TestServer;
import io.castellan.testing.Await;
import io.castellan.testing.FreePorts;
import io.castellan.testing.ThirdParty;
import java.io.File;
import java.io.IOException;
import java.net.URI;
import java.net.URL;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.openqa.selenium.By;
import org.openqa.selenium.Dimension;
import org.openqa.selenium.OutputType;
import org.openqa.selenium.WebElement;
import org.openqa.selenium.chrome.AddHasCdp;
import org.openqa.selenium.chrome.ChromeOptions;
import org.openqa.selenium.chromium.HasCdp;
import org.openqa.selenium.logging.LogEntry;
import org.openqa.selenium.logging.LogType;
import org.openqa.selenium.remote.HttpCommandExecutor;
import org.openqa.selenium.remote.RemoteExecuteMethod;
import org.openqa.selenium.remote.RemoteWebDriver;
import org.openqa.selenium.remote.http.HttpClient;

/**
 * A headless Chromium that finds fields by their labels and buttons by their text, as a user does.
 * Every method waits until what it needs is on the page.
 */
final class HeadlessBrowser implements AutoCloseable {
  static final int DEFAULT_WIDTH = 1280;

  private static final int HEIGHT = 900;
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  /** Debian's build of Chromium without the tabs and toolbars, which are costly even if unseen. */
  private static final Path HEADLESS_SHELL = Path.of("/usr/lib/chromium/chromium-headless-shell");

  private final TestServer chromeDriver;
  private final RemoteWebDriver driver;
  private final HasCdp cdp;

  HeadlessBrowser(Path directory, Path downloads) throws IOException {
    Files.createDirectories(downloads);
    int port = FreePorts.free();
    chromeDriver =
        TestServer.start(
            "chromedriver",
            List.of(onPath("chromedriver").orElseThrow().toString(), "--port=" + port),
            Files.createDirectories(directory),
            Map.of(),
            ReadinessProbe.http(port, "/status"),
            TIMEOUT);
    ChromeOptions options =
        new ChromeOptions()
            .setBinary(browser().orElseThrow().toFile())
            .addArguments(
                "--headless",
                "--disable-gpu",
                "--disable-quic",
                // Otherwise each navigation gets a new frame and compositor.
                "--disable-features=BackForwardCache,RenderDocument",
                "--disable-background-networking",
                "--disable-component-update",
                "--disable-dev-shm-usage",
                "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1",
                "--hide-scrollbars",
                "--window-size=" + DEFAULT_WIDTH + "," + HEIGHT,
                "--user-data-dir=" + directory.resolve("profile"));
    if (Files.isExecutable(HEADLESS_SHELL)) {
      options.setCapability("browserName", "chrome-headless-shell");
    }
    if (System.getProperty("user.name").equals("root")) {
      // Chromium refuses to start as root unless its sandbox is disabled.
      options.addArguments("--no-sandbox");
    }
    options.setCapability("goog:loggingPrefs", Map.of(LogType.BROWSER, "SEVERE"));
    try {
      URL url = URI.create("http://127.0.0.1:" + port).toURL();
      HttpClient http = HttpClient.Factory.createDefault().createClient(url);
      AddHasCdp devTools = new AddHasCdp();
      driver =
          new RemoteWebDriver(
              new HttpCommandExecutor(http, devTools.getAdditionalCommands(), url), options);
      cdp = devTools.getImplementation(options, new RemoteExecuteMethod(driver));
      // The headless shell has no preferences in which to name the directory.
      cdp.executeCdpCommand(
          "Browser.setDownloadBehavior",
          Map.of("behavior", "allow", "downloadPath", downloads.toString()));
    } catch (RuntimeException e) {
      chromeDriver.close();
      throw e;
    }
  }

  static void requireInstalled() {
    ThirdParty.require(
        browser().isPresent() && onPath("chromedriver").isPresent(),
        "chromium and chromedriver are not on the PATH");
  }

  private static Optional<Path> browser() {
    return Optional.of(HEADLESS_SHELL).filter(Files::isExecutable).or(() -> onPath("chromium"));
  }

  private static Optional<Path> onPath(String program) {
    return Stream.of(
            Objects.requireNonNullElse(System.getenv("PATH"), "").split(File.pathSeparator, -1))
        .map(directory -> Path.of(directory, program))
        .filter(Files::isExecutable)
        .findFirst();
  }

  HeadlessBrowser open(String url) {
    driver.get(url);
    return this;
  }

  void setTimeZone(String zone) {
    cdp.executeCdpCommand("Emulation.setTimezoneOverride", Map.of("timezoneId", zone));
  }

  String url() {
    return String.valueOf(driver.getCurrentUrl());
  }

  /**
   * Clicks the first visible link, button or {@code summary} element with the given text or
   * accessible name.
   */
  HeadlessBrowser click(String text) {
    return clickWithin("", text);
  }

  /** Clicks a control in the table row that contains the given text. */
  HeadlessBrowser clickInRow(String rowText, String text) {
    return clickWithin("//tr[contains(., " + literal(rowText) + ")]", text);
  }

  /** Checks that the confirmation dialog asks the expected question, and confirms. */
  HeadlessBrowser confirm(String question) {
    clickWithin("//dialog[contains(., " + literal(question) + ")]", "Confirm");
    return await("the confirmed action to succeed", () -> count("dialog[open]") == 0);
  }

  private HeadlessBrowser clickWithin(String scope, String text) {
    String named = "[normalize-space()=%1$s or @aria-label=%1$s]".formatted(literal(text));
    return withElement(
        scope + "//*[self::a or self::button or self::summary]" + named, WebElement::click);
  }

  /** Replaces the text of the field with the given label. */
  HeadlessBrowser type(String label, String text) {
    return withElement(
        field(label),
        field -> {
          field.clear();
          field.sendKeys(text);
        });
  }

  /**
   * In the drop-down list with the given label, selects the option that starts with the given text.
   */
  HeadlessBrowser select(String label, String option) {
    return withElement(
        field(label),
        list ->
            list.findElement(
                    By.xpath(".//option[starts-with(normalize-space(), " + literal(option) + ")]"))
                .click());
  }

  /** Toggles the check box or chooses the radio button with the given label. */
  HeadlessBrowser check(String label) {
    return withElement(field(label), WebElement::click);
  }

  /** Sends keys to the element that has the focus. */
  HeadlessBrowser press(CharSequence... keys) {
    driver.switchTo().activeElement().sendKeys(keys);
    return this;
  }

  private static String field(String label) {
    return ("//*[self::input or self::select or self::textarea][@aria-label=%1$s"
            + " or ancestor::label[starts-with(normalize-space(), %1$s)]]")
        .formatted(literal(label));
  }

  private HeadlessBrowser withElement(String xpath, Consumer<WebElement> action) {
    return await(
        xpath,
        () -> {
          for (WebElement element : driver.findElements(By.xpath(xpath))) {
            if (element.isDisplayed()) {
              action.accept(element);
              return true;
            }
          }
          return false;
        });
  }

  private static String literal(String text) {
    return text.contains("\"") ? "'" + text + "'" : "\"" + text + "\"";
  }

  /** Returns the visible text of the page. */
  String text() {
    return String.valueOf(driver.executeScript("return document.body.innerText"));
  }

  /** Waits until the page shows all of the given texts. */
  HeadlessBrowser expect(String... texts) {
    return await(List.of(texts).toString(), () -> Stream.of(texts).allMatch(text()::contains));
  }

  /** Waits until the page has an element that matches a CSS selector. */
  HeadlessBrowser expectElement(String selector) {
    return await(selector, () -> count(selector) > 0);
  }

  int count(String selector) {
    return driver.findElements(By.cssSelector(selector)).size();
  }

  HeadlessBrowser await(String description, Await.Condition condition) {
    try {
      Await.until(description, TIMEOUT, condition);
      return this;
    } catch (IllegalStateException e) {
      throw new AssertionError(e.getMessage() + "\n" + url() + " shows:\n" + text(), e);
    }
  }

  /** Evaluates a JavaScript expression in the page, and returns its value as text. */
  String evaluate(String expression) {
    return String.valueOf(driver.executeScript("return " + expression));
  }

  /** Changes the width of the window, and waits until the page has adapted to it. */
  HeadlessBrowser resize(int width) {
    driver.manage().window().setSize(new Dimension(width, HEIGHT));
    // Wait two animation frames, because charts are resized one frame after the window.
    driver.executeAsyncScript("requestAnimationFrame(() => requestAnimationFrame(arguments[0]))");
    return await("a width of " + width, () -> evaluate("innerWidth").equals(String.valueOf(width)));
  }

  /** Returns by how many pixels the page is too wide for the window. */
  String horizontalOverflow() {
    return evaluate("document.documentElement.scrollWidth - document.documentElement.clientWidth");
  }

  void saveScreenshot(Path file) throws IOException {
    Files.createDirectories(Objects.requireNonNull(file.getParent()));
    Files.write(file, driver.getScreenshotAs(OutputType.BYTES));
  }

  /**
   * Returns the browser's JavaScript errors and content security policy violations since the last
   * call. HTTP error responses from the web console are left out, because tests cause them on
   * purpose.
   */
  List<String> takeScriptErrors() {
    List<String> errors = new ArrayList<>();
    for (LogEntry entry : driver.manage().logs().get(LogType.BROWSER)) {
      String message = entry.getMessage();
      if (!message.contains("Response Status Error Code")
          && !(message.contains("Failed to load resource") && !message.contains("/static/"))) {
        errors.add(message);
      }
    }
    return errors;
  }

  @Override
  public void close() {
    try {
      driver.quit();
    } finally {
      chromeDriver.close();
    }
  }
}
