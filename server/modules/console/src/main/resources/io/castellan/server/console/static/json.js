// Colors indented JSON, and lets its objects and arrays fold. The text is only split into tokens and never parsed,
// so numbers keep their digits, and a copy is the same as without this script.
"use strict";

(() => {
  /** A longer text stays plain, because its elements would stall the page. */
  const MAX_LINES = 10_000;

  /** A string and perhaps its colon, a literal or number, an empty container, or any other character. */
  const TOKEN = /("[^"\\]*(?:\\.[^"\\]*)*")(:)?|([\w.+-]+)|\{\}|\[\]|\s+|[^]/g;

  /**
   * @param {string} className
   * @param {string} text
   */
  function span(className, text = "") {
    return Object.assign(document.createElement("span"), { className, textContent: text });
  }

  /** @param {string} name of the member that the button folds, or empty */
  function foldButton(name) {
    const button = Object.assign(document.createElement("button"), { type: "button", className: "json-fold" });
    button.setAttribute("aria-label", `Fold ${name}`.trim());
    button.setAttribute("aria-expanded", "true");
    return button;
  }

  /** @param {Element} code */
  function decorate(code) {
    const text = code.textContent ?? "";
    code.removeAttribute("data-json");
    if (text.split("\n").length > MAX_LINES) {
      return;
    }
    const whole = span("json");
    const outer = [];
    let parent = whole;
    let name = "";
    for (const [token, string, colon, literal] of text.matchAll(TOKEN)) {
      if (colon) {
        name = string.slice(1, -1);
        parent.append(span("json-name", string), colon);
      } else if (string || literal) {
        parent.append(span(string ? "json-string" : "json-literal", token));
      } else if (token === "{" || token === "[") {
        const members = span("json-members");
        parent.append(foldButton(name), token, members);
        outer.push(parent);
        parent = members;
        name = "";
      } else {
        parent = token === "}" || token === "]" ? (outer.pop() ?? whole) : parent;
        name = token.includes("\n") ? "" : name;
        parent.append(token);
      }
    }
    code.replaceChildren(whole);
  }

  const decorateAll = () => document.querySelectorAll("code[data-json]").forEach(decorate);
  decorateAll();
  document.addEventListener("messageopen", decorateAll);

  document.addEventListener("click", ({ target }) => {
    if (target instanceof Element && target.matches(".json-fold")) {
      target.setAttribute("aria-expanded", String(target.getAttribute("aria-expanded") === "false"));
    }
  });
})();
