// Assembles an export of a topic from the parts that the API returns, and saves it as a file.
"use strict";

(() => {
  const MAX_RECORDS = 100_000;
  const MAX_BYTES = 100 * 1024 * 1024;
  const RECORDS_PER_PART = 5000;
  const KEEP_FILE_MS = 60_000;

  /**
   * @typedef {object} ExportChunk
   * @property {string} content
   * @property {number} records
   * @property {number} incompleteRecords
   * @property {{scanned: number, remaining: number}} progress
   * @property {string} cursor
   * @property {string[]} warnings
   */

  const panel = /** @type {HTMLElement} */ (document.getElementById("export-panel"));
  const status = /** @type {HTMLElement} */ (document.getElementById("export-status"));
  const cancel = /** @type {HTMLElement} */ (document.getElementById("export-cancel"));
  let running = new AbortController();

  /** @param {number} value */
  function records(value) {
    return `${value.toLocaleString("en-US")} ${value === 1 ? "record" : "records"}`;
  }

  /**
   * @param {"accent" | "success" | "warning" | "error"} tone accent while the export runs
   * @param {string} text
   */
  function show(tone, text) {
    panel.className = `alert message-export ${tone}`;
    panel.hidden = false;
    cancel.hidden = tone !== "accent";
    status.textContent = text;
  }

  /**
   * @param {URL} url
   * @param {AbortSignal} signal
   * @returns {Promise<ExportChunk>}
   */
  async function fetchChunk(url, signal) {
    const response = await fetch(url, { signal });
    if (!response.ok) {
      const isJson = response.headers.get("Content-Type") === "application/json";
      throw new Error(isJson ? (await response.json()).error : await response.text());
    }
    return response.json();
  }

  /**
   * @param {Blob} file
   * @param {string} name
   */
  function save(file, name) {
    const link = document.createElement("a");
    link.href = URL.createObjectURL(file);
    link.download = name;
    link.click();
    setTimeout(() => URL.revokeObjectURL(link.href), KEEP_FILE_MS);
  }

  /**
   * @param {DOMStringMap} request the data attributes of an export button
   * @param {AbortSignal} signal
   */
  async function exportRecords(request, signal) {
    const url = new URL(request.url ?? "", location.href);
    /** @type {Set<string>} */
    const problems = new Set();
    let file = new Blob();
    let exported = 0;
    let incomplete = 0;
    let scanned = 0;
    let remaining;
    show("accent", "Exporting.");
    do {
      url.searchParams.set("limit", String(Math.min(RECORDS_PER_PART, MAX_RECORDS - exported)));
      const chunk = await fetchChunk(url, signal);
      url.searchParams.set("cursor", chunk.cursor);
      file = new Blob([file, chunk.content]);
      exported += chunk.records;
      incomplete += chunk.incompleteRecords;
      scanned += chunk.progress.scanned;
      remaining = chunk.progress.remaining;
      chunk.warnings.forEach((warning) => problems.add(warning));
      const percent = Math.floor((100 * scanned) / Math.max(1, scanned + remaining));
      show("accent", `Exporting: ${records(exported)}, ${percent}% of the offsets read.`);
    } while (remaining > 0 && exported < MAX_RECORDS && file.size < MAX_BYTES);

    if (remaining > 0) {
      const limit = exported < MAX_RECORDS ? "100 MiB" : records(MAX_RECORDS);
      problems.add(`The export was cut off at its limit of ${limit}. Narrow the selection to get the rest.`);
    }
    if (incomplete > 0) {
      problems.add(`The problem field marks ${records(incomplete)} that could not be read in full.`);
    }
    const name = `${request.topic}${problems.size > 0 ? "-partial" : ""}.${request.export}`;
    save(file, name);
    show(problems.size > 0 ? "warning" : "success", [`Exported ${records(exported)} to ${name}.`, ...problems].join(" "));
  }

  cancel.addEventListener("click", () => {
    running.abort();
    show("warning", "The export was cancelled.");
  });

  for (const button of document.querySelectorAll("button")) {
    if (button.dataset.export) {
      button.addEventListener("click", () => {
        button.closest("details")?.removeAttribute("open");
        running.abort();
        running = new AbortController();
        const { signal } = running;
        exportRecords(button.dataset, signal).catch(
          (failure) => signal.aborted || show("error", `The export failed. ${failure.message}`),
        );
        cancel.focus();
      });
    }
  }
})();
