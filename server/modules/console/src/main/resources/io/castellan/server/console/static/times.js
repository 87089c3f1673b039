// Shows times in the browser's zone instead of UTC, if the user has chosen that.
"use strict";

(() => {
  const root = document.documentElement;
  const storageKey = "castellan-time-zone";
  const toggle = document.getElementById("zone-toggle");
  let isLocal = false;
  try {
    isLocal = localStorage.getItem(storageKey) === "local";
  } catch {
    // The browser blocks storage.
  }

  /**
   * Returns a time in the format of its UTC text, which may have milliseconds and the zone.
   * @param {Date} time
   * @param {string} utcText
   */
  function localText(time, utcText) {
    const offsetMinutes = -time.getTimezoneOffset();
    const shifted = new Date(time.getTime() + offsetMinutes * 60_000).toJSON();
    if (!shifted) {
      return utcText.replace(/( UTC)?$/, " UTC"); // A record can have a time beyond JavaScript's range.
    }
    const text = shifted.replace("T", " ").slice(0, utcText.includes(".") ? -1 : -5);
    const offset = new Date(Math.abs(offsetMinutes) * 60_000).toISOString().slice(11, 16);
    return utcText.endsWith("UTC") ? `${text} ${offsetMinutes < 0 ? "-" : "+"}${offset}` : text;
  }

  /**
   * A write that changes nothing would call the observer again.
   * @param {Element} element
   * @param {string} text
   */
  function setText(element, text) {
    if (element.textContent !== text) {
      element.textContent = text;
    }
  }

  function showTimes() {
    for (const time of document.querySelectorAll("time")) {
      const utcText = (time.dataset.utc ??= time.textContent ?? "");
      time.title = isLocal ? time.dateTime : "";
      setText(time, isLocal ? localText(new Date(time.dateTime), utcText) : utcText);
    }
    document.querySelectorAll("[data-zone-name]").forEach((name) => setText(name, root.dataset.timeZone ?? ""));
  }

  const observer = new MutationObserver(showTimes);

  function apply() {
    root.dataset.timeZone = isLocal ? Intl.DateTimeFormat().resolvedOptions().timeZone : "UTC";
    showTimes();
    if (isLocal) {
      observer.observe(document.body, { childList: true, subtree: true });
    } else {
      observer.disconnect();
    }
    if (toggle) {
      toggle.textContent = isLocal ? "Use UTC" : "Use local time";
      toggle.hidden = false;
    }
    document.dispatchEvent(new Event("zonechange"));
  }

  apply();
  toggle?.addEventListener("click", () => {
    isLocal = !isLocal;
    apply();
    localStorage.setItem(storageKey, isLocal ? "local" : "UTC");
  });
})();
