// Behavior that all pages share: dialogs, live refresh, row filters and the search shortcut.
"use strict";

(() => {
  /**
   * @typedef {object} HtmxDetail
   * @property {Element} elt the element that made the request
   * @property {XMLHttpRequest} xhr
   * @property {boolean} shouldSwap
   */

  /**
   * @param {string} name
   * @param {(detail: HtmxDetail, event: Event) => void} listener
   */
  function onHtmx(name, listener) {
    document.addEventListener(`htmx:${name}`, (event) =>
      listener(/** @type {CustomEvent<HtmxDetail>} */ (event).detail, event),
    );
  }

  /** @param {string} problem empty if the last request succeeded */
  function showConnectionStatus(problem) {
    const status = document.getElementById("connection-status");
    if (status) {
      status.textContent = problem;
      status.hidden = problem === "";
    }
  }

  /** A refresh would remove the error of a form in its region, so it waits for it to be read. */
  const ERROR_READING_MS = 15000;
  let pausedUntil = 0;

  /**
   * Replacing content would take away the user's focus, selection or open details.
   * @param {Element} region
   */
  function isInUse(region) {
    const selection = getSelection();
    return (
      region.querySelector(":focus-visible, input:focus, details[open]") !== null ||
      document.querySelector("dialog[open]") !== null ||
      (selection !== null && !selection.isCollapsed && region.contains(selection.anchorNode))
    );
  }

  onHtmx("beforeRequest", ({ elt }, event) => {
    if (elt.hasAttribute("data-live") && (document.hidden || isInUse(elt) || Date.now() < pausedUntil)) {
      event.preventDefault();
    }
  });

  onHtmx("beforeSwap", (detail, event) => {
    const { status, responseText } = detail.xhr;
    const isRefresh = event.target instanceof Element && event.target.hasAttribute("data-live");
    if (isRefresh && status >= 400) {
      // Keep the last content, and say that it is stale.
      detail.shouldSwap = false;
      const reason = new DOMParser().parseFromString(responseText, "text/html").body.textContent;
      showConnectionStatus(`This page is out of date. ${reason}`);
    } else {
      showConnectionStatus("");
      if (status >= 400) {
        pausedUntil = Date.now() + ERROR_READING_MS;
      }
    }
  });

  onHtmx("sendError", () =>
    showConnectionStatus("The console does not respond, so this page may be out of date."),
  );

  onHtmx("afterSwap", () => {
    const dialog = document.querySelector("#dialog dialog[open]:not(:modal)");
    if (dialog instanceof HTMLDialogElement) {
      dialog.removeAttribute("open");
      dialog.showModal();
    }
  });

  document.addEventListener("click", ({ target }) => {
    if (target instanceof Element && target.hasAttribute("data-close-dialog")) {
      target.closest("dialog")?.close();
    }
  });

  document.addEventListener("change", ({ target }) => {
    const isField = target instanceof HTMLInputElement || target instanceof HTMLSelectElement;
    if (isField && target.hasAttribute("data-submit-on-change")) {
      target.form?.requestSubmit();
    }
  });

  /** The most that still fits in a request when it is URL-encoded. */
  const MAX_FILE_BYTES = 1300000;

  document.addEventListener("change", async ({ target }) => {
    if (target instanceof HTMLInputElement && target.dataset.readInto) {
      const field = target.form?.elements.namedItem(target.dataset.readInto);
      const file = target.files?.[0];
      const fits = !file || file.size <= MAX_FILE_BYTES;
      if (field instanceof HTMLTextAreaElement) {
        field.value = file && fits ? await file.text() : "";
        field.setCustomValidity(fits ? "" : "The file is too large for this page.");
        field.addEventListener("input", () => field.setCustomValidity(""), { once: true });
        field.reportValidity();
      }
    }
  });

  document.addEventListener("input", ({ target }) => {
    if (target instanceof HTMLInputElement && target.dataset.filterRows) {
      const text = target.value.trim().toLowerCase();
      for (const row of document.querySelectorAll(`${target.dataset.filterRows} [data-filter-text]`)) {
        const matches = row.getAttribute("data-filter-text")?.toLowerCase().includes(text);
        row.toggleAttribute("hidden", !matches);
      }
    }
  });

  // A result that was shown for earlier input must not be taken for that of the present one.
  document.addEventListener("input", ({ target }) => {
    if (target instanceof HTMLElement && target.dataset.clears) {
      document.querySelector(target.dataset.clears)?.replaceChildren();
    }
  });

  document.addEventListener("keydown", (event) => {
    const search = document.querySelector("input[type=search]");
    const isTyping = document.activeElement?.matches("input, textarea, select");
    if (event.key === "/" && !isTyping && search instanceof HTMLInputElement) {
      event.preventDefault();
      search.focus();
    }
  });
})();
