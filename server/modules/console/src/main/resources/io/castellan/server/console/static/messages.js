// Continues a search of a topic step by step, polls for a live tail, and opens a message below its row.
"use strict";

(() => {
  const POLL_INTERVAL_MS = 1000;
  const MAX_TAIL_ROWS = 500;
  const RECORDS_PER_POLL = 100;

  /**
   * The result of one request.
   * @typedef {object} Step
   * @property {Element[]} rows
   * @property {string} cursor
   * @property {number} scanned offsets that the request has passed
   * @property {number} remaining offsets that are left
   * @property {number} skipped offsets that a live tail has skipped
   */

  /**
   * @param {string} id
   * @param {Document} page
   */
  function element(id, page = document) {
    const found = page.getElementById(id);
    if (!found) {
      throw new Error("The console sent an unexpected page. Reload this one.");
    }
    return found;
  }

  /**
   * @param {number} value
   * @param {string} noun
   */
  function count(value, noun) {
    return `${value.toLocaleString("en-US")} ${noun}${value === 1 ? "" : "s"}`;
  }

  /**
   * @param {Document} page
   * @returns {Step}
   */
  function stepOf(page) {
    const data = element("messages", page).dataset;
    return {
      rows: [...element("message-rows", page).children],
      cursor: data.cursor ?? "",
      scanned: Number(data.scanned),
      remaining: Number(data.remaining),
      skipped: Number(data.skipped),
    };
  }

  /** @param {string} cursor */
  function urlAt(cursor) {
    const url = new URL(location.href);
    url.searchParams.set("cursor", cursor);
    return url;
  }

  /**
   * @param {URL | string} url
   * @param {AbortSignal} [signal]
   */
  async function fetchPage(url, signal) {
    // With this header, a failure is a bare message and not a whole page.
    const response = await fetch(url, { signal, headers: { "HX-Request": "true" } });
    if (response.headers.has("HX-Redirect")) {
      location.reload(); // The session has ended, so this leads to the login form.
    }
    const page = new DOMParser().parseFromString(await response.text(), "text/html");
    signal?.throwIfAborted();
    if (!response.ok) {
      throw new Error(page.body.textContent?.trim());
    }
    return page;
  }

  /**
   * Requests the next step, and shows its warnings.
   * @param {string} cursor
   * @param {number} limit
   * @param {AbortSignal} signal
   */
  async function fetchStep(cursor, limit, signal) {
    const url = urlAt(cursor);
    url.searchParams.set("limit", String(limit));
    const page = await fetchPage(url, signal);
    // Records that could not be decoded are not read again, so that warning outlasts its step.
    const lasting = document.querySelector("[data-lasting]");
    if (lasting && !page.querySelector("[data-lasting]")) {
      element("message-warnings", page).append(lasting.cloneNode(true));
      element("message-warnings", page).hidden = false;
    }
    for (const id of ["message-warnings", "message-unstable"]) {
      const notice = element(id, page);
      if (!notice.isEqualNode(element(id))) {
        element(id).replaceWith(notice);
      }
    }
    return stepOf(page);
  }

  /** @param {unknown} failure */
  function describe(failure) {
    return failure instanceof Error && !(failure instanceof TypeError)
      ? failure.message
      : "The console does not respond.";
  }

  const rows = element("message-rows");
  const status = element("search-status");
  const progress = /** @type {HTMLProgressElement} */ (document.querySelector("#search-progress progress"));
  const pageSize = Number(element("messages").dataset.limit);
  const isTail = element("messages").dataset.tail === "true";
  let { cursor, scanned, remaining, skipped } = stepOf(document);

  /** @type {AbortController | null} */
  let running = null;

  function records() {
    return [...rows.querySelectorAll(":scope > tr:not(.message-open)")];
  }

  /** @param {Step} step */
  function advance(step) {
    cursor = step.cursor;
    remaining = step.remaining;
    scanned += step.scanned;
    skipped += step.skipped;
    element("message-table").hidden = records().length === 0;
    element("message-empty").hidden = records().length > 0 || remaining > 0;
  }

  /**
   * Starts a task, and lets a button stop it and start it again.
   * @param {HTMLElement} button
   * @param {{stop: string, start: string}} labels
   * @param {(signal: AbortSignal) => Promise<void>} task
   * @param {(failure: unknown) => string} describeStop gets null if the user stopped the task
   */
  function control(button, labels, task, describeStop) {
    /** @param {unknown} failure */
    const stop = (failure) => {
      running?.abort();
      running = null;
      button.textContent = labels.start;
      status.textContent = describeStop(failure);
    };
    const start = () => {
      running = new AbortController();
      const { signal } = running;
      button.textContent = labels.stop;
      task(signal).catch((failure) => signal.aborted || stop(failure));
    };
    button.addEventListener("click", () => (running ? stop(null) : start()));
    element("search-progress").hidden = false;
    start();
  }

  function isPageIncomplete() {
    return remaining > 0 && records().length < pageSize;
  }

  function searched() {
    return `${scanned.toLocaleString("en-US")} of ${count(scanned + remaining, "offset")}`;
  }

  /** @param {AbortSignal} signal */
  async function search(signal) {
    const next = element("next-page");
    while (isPageIncomplete()) {
      progress.value = scanned / (scanned + remaining);
      status.textContent = `Searching: ${searched()}`;
      const step = await fetchStep(cursor, pageSize - records().length, signal);
      rows.append(...step.rows);
      advance(step);
      element("message-count").textContent = count(records().length, "record");
      next.setAttribute("href", urlAt(cursor).href);
      next.hidden = remaining === 0;
    }
    status.textContent = `Searched ${searched()}.`;
    progress.hidden = true;
    element("search-toggle").hidden = true;
  }

  function tailStatus() {
    return [
      `Following new records. The last ${MAX_TAIL_ROWS} are kept.`,
      remaining > 0 ? `${count(remaining, "offset")} behind.` : "",
      skipped > 0 ? `Skipped ${count(skipped, "offset")} to keep up.` : "",
    ].join(" ");
  }

  /** @param {AbortSignal} signal */
  async function tail(signal) {
    status.textContent = tailStatus();
    for (;;) {
      // A backlog is read faster, but still with pauses, because other users share the console.
      const pauseMs = remaining > 0 ? POLL_INTERVAL_MS / 4 : POLL_INTERVAL_MS;
      await new Promise((resolve) => setTimeout(resolve, pauseMs));
      signal.throwIfAborted();
      if (document.hidden) {
        continue;
      }
      try {
        const step = await fetchStep(cursor, RECORDS_PER_POLL, signal);
        rows.prepend(...step.rows.reverse());
        for (const row of records().slice(MAX_TAIL_ROWS)) {
          close(row);
          row.remove();
        }
        advance(step);
        status.textContent = tailStatus();
      } catch (failure) {
        signal.throwIfAborted();
        remaining = 0;
        status.textContent = `${describe(failure)} Retrying.`;
      }
    }
  }

  /**
   * Shows a message's own page in a cell of the list.
   * @param {HTMLElement} cell
   * @param {string} url
   */
  async function load(cell, url) {
    cell.dataset.url = url;
    let content;
    try {
      content = element("message", await fetchPage(url));
      content.removeAttribute("id");
    } catch (failure) {
      content = Object.assign(document.createElement("div"), { className: "alert error", textContent: describe(failure) });
    }
    if (cell.dataset.url === url) { // A later request may have overtaken this one.
      cell.replaceChildren(content);
      Reflect.get(window, "htmx").process(content);
      document.dispatchEvent(new Event("messageopen"));
    }
  }

  /**
   * Returns whether the row's message was open.
   * @param {Element} row
   */
  function close(row) {
    const isOpen = row.nextElementSibling?.matches(".message-open") ?? false;
    if (isOpen) {
      row.nextElementSibling?.remove();
      row.querySelector(".message-link")?.setAttribute("aria-expanded", "false");
    }
    return isOpen;
  }

  /**
   * @param {Element} row
   * @param {HTMLAnchorElement} link
   */
  function open(row, link) {
    if (isTail && running) {
      element("tail-toggle").click(); // New records would push the message out of sight.
    }
    const below = Object.assign(document.createElement("tr"), { className: "message-open" });
    const cell = Object.assign(below.insertCell(), { colSpan: 6, textContent: "Loading…" });
    row.after(below);
    link.setAttribute("aria-expanded", "true");
    load(cell, link.href);
  }

  rows.addEventListener("click", (event) => {
    const { target } = event;
    if (!(target instanceof Element) || event.ctrlKey || event.metaKey || event.shiftKey || event.altKey) {
      return; // A link then opens in another tab, as usual.
    }
    const cell = target.closest(".message-open > td");
    const row = target.closest("tr");
    const link = row?.querySelector(".message-link");
    if (cell instanceof HTMLElement) {
      if (target instanceof HTMLAnchorElement && target.matches(".formats a")) {
        event.preventDefault();
        load(cell, target.href);
      }
    } else if (row && link instanceof HTMLAnchorElement && (target === link || getSelection()?.isCollapsed)) {
      event.preventDefault();
      if (!close(row)) {
        open(row, link);
      }
    }
  });

  if (isTail) {
    progress.hidden = true;
    control(element("tail-toggle"), { stop: "Pause", start: "Resume" }, tail, () => "Paused.");
  } else if (isPageIncomplete()) {
    control(element("search-toggle"), { stop: "Stop", start: "Continue" }, search, (failure) =>
      `${failure === null ? "" : describe(failure)} Stopped after ${searched()}.`,
    );
  }
})();
