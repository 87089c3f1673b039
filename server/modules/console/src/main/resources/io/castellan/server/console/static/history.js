// Draws the charts of components/chart.jte with uPlot, and keeps them up to date.
"use strict";

(() => {
  /**
   * @typedef {"RECORDS_PER_SECOND" | "BYTES_PER_SECOND" | "BYTES" | "RECORDS" | "COUNT" | "MESSAGES_PER_SECOND" | "MESSAGES"} Unit
   * @typedef {{name: string, values: (number | null)[]}} Series
   * @typedef {object} ChartData the response of /api/v1/history/{metric}
   * @property {Unit} unit
   * @property {number} fromMs
   * @property {number} toMs
   * @property {number} stepMs
   * @property {number[]} timesMs
   * @property {Series[]} series
   * @property {string | null} notice
   * @typedef {object} Plot the part of a uPlot instance that is used here
   * @property {(size: {width: number, height: number}) => void} setSize
   * @property {(data: (number | null)[][]) => void} setData
   * @property {() => void} destroy
   * @property {{x: {min: number, max: number}}} scales
   */

  /** @type {{new (options: object, data: (number | null)[][], parent: HTMLElement): Plot, tzDate: (date: Date, zone: string) => Date}} */
  const UPlot = Reflect.get(window, "uPlot");
  const HEIGHT = 170;
  /** The zone of every other page, so that a spike leads to its records. times.js sets it. */
  const timeZone = () => document.documentElement.dataset.timeZone ?? "UTC";
  const DAY_MS = 86_400_000;
  const SUFFIXES = {
    RECORDS_PER_SECOND: " records/s",
    BYTES_PER_SECOND: "/s",
    BYTES: "",
    RECORDS: " records",
    COUNT: "",
    MESSAGES_PER_SECOND: " messages/s",
    MESSAGES: " messages",
  };
  const BYTE_UNITS = ["B", "KiB", "MiB", "GiB", "TiB", "PiB"];
  const exact = new Intl.NumberFormat("en", { maximumFractionDigits: 2 });
  const compact = new Intl.NumberFormat("en", { notation: "compact", maximumSignificantDigits: 3 });
  const timeFormat = (/** @type {Intl.DateTimeFormatOptions} */ options) => (/** @type {number} */ time) =>
    new Date(time).toLocaleString("en", { ...options, hourCycle: "h23", timeZone: timeZone() });
  const clock = timeFormat({ timeStyle: "short" });
  const clockWithSeconds = timeFormat({ timeStyle: "medium" });
  const day = timeFormat({ month: "short", day: "numeric" });

  /** @param {number} bytes */
  function formatBytes(bytes) {
    const power = Math.min(Math.floor(Math.log2(Math.max(1, bytes)) / 10), BYTE_UNITS.length - 1);
    return `${exact.format(Math.round((bytes / 1024 ** power) * 10) / 10)} ${BYTE_UNITS[power]}`;
  }

  /**
   * @param {number | null} value
   * @param {Unit} unit
   */
  function formatValue(value, unit) {
    if (value === null) {
      return "–";
    }
    const number = unit === "RECORDS" || value >= 100 ? Math.round(value) : value;
    return (unit.startsWith("BYTES") ? formatBytes(value) : exact.format(number)) + SUFFIXES[unit];
  }

  /**
   * @param {number[]} timesMs
   * @param {number} stepMs the time between two ticks
   */
  function formatTimeTicks(timesMs, stepMs) {
    return timesMs.map((time) => {
      if (stepMs < 60_000) {
        return clockWithSeconds(time);
      }
      return stepMs >= DAY_MS || clock(time) === "00:00" ? day(time) : clock(time);
    });
  }

  /**
   * Returns the distances that the value axis may have between its ticks.
   * @param {Unit} unit
   */
  function tickSteps(unit) {
    if (unit.startsWith("BYTES")) {
      return Array.from({ length: 60 }, (_, power) => 2 ** power);
    }
    const steps = Array.from({ length: 16 }, (_, power) => [1, 2, 5].map((n) => n * 10 ** power)).flat();
    return unit.endsWith("PER_SECOND") ? [0.1, 0.2, 0.5, ...steps] : steps;
  }

  /**
   * Returns the indexes of the values between two gaps, which no line would show.
   * @param {(number | null)[]} values
   */
  function isolatedPoints(values) {
    return values.flatMap((value, i) =>
      value !== null && (values[i - 1] ?? null) === null && (values[i + 1] ?? null) === null ? [i] : [],
    );
  }

  /**
   * Describes a series for screen readers.
   * @param {Series} series
   * @param {Unit} unit
   */
  function summarize({ name, values }, unit) {
    const known = values.filter((value) => value !== null);
    const [latest, lowest, highest] = [known[known.length - 1], Math.min(...known), Math.max(...known)].map(
      (value) => formatValue(value, unit),
    );
    return `${name}: latest ${latest}, lowest ${lowest}, highest ${highest}.`;
  }

  function currentRange() {
    return new URLSearchParams(location.search).get("range") ?? rangeButtons[0].getAttribute("data-chart-range") ?? "";
  }

  class Chart {
    /** @param {HTMLElement} figure */
    constructor(figure) {
      this.figure = figure;
      this.area = this.part("plot");
      /** @type {ChartData | null} */
      this.data = null;
      /** @type {Plot | null} */
      this.plot = null;
      /** @type {AbortController | null} */
      this.request = null;
      this.timer = 0;
      new ResizeObserver(() => this.plot?.setSize(this.size())).observe(this.area);
      document.addEventListener("themechange", () => this.draw());
      document.addEventListener("zonechange", () => this.draw());
    }

    /** @param {string} name */
    part(name) {
      return /** @type {HTMLElement} */ (this.figure.querySelector(`.chart-${name}`));
    }

    size() {
      return { width: this.area.clientWidth, height: HEIGHT };
    }

    /** @param {string | null} text */
    showMessage(text) {
      this.part("message").textContent = text;
      this.part("message").hidden = !text;
    }

    async load() {
      clearTimeout(this.timer);
      this.request?.abort();
      const { signal } = (this.request = new AbortController());
      const url = new URL(this.figure.dataset.chartSource ?? "", location.origin);
      url.searchParams.set("range", currentRange());
      try {
        const response = await fetch(url, { signal });
        const body = await response.json();
        if (response.ok) {
          this.show(body);
        } else if (response.status === 401) {
          // Another request would make the browser ask for a password again.
          this.showMessage("The session has ended. Reload the page to log in.");
          return;
        } else {
          this.showMessage(body.error);
        }
      } catch {
        if (signal.aborted) {
          return;
        }
        this.showMessage("The console does not respond, so this chart may be out of date.");
      }
      this.scheduleRefresh();
    }

    scheduleRefresh() {
      const stepMs = this.data?.series.length ? this.data.stepMs : 0;
      const delayMs = Math.min(Math.max(stepMs / 2, 5_000), 60_000);
      this.timer = setTimeout(() => (document.hidden || this.isZoomed() ? this.scheduleRefresh() : this.load()), delayMs);
    }

    /** A refresh would undo the zoom that the user has dragged. */
    isZoomed() {
      return this.plot !== null && this.plot.scales.x.max !== this.data?.toMs;
    }

    /** @param {ChartData} data */
    show(data) {
      const names = (/** @type {ChartData | null} */ chart) => JSON.stringify(chart?.series.map(({ name }) => name));
      const hasSameLines = names(data) === names(this.data);
      this.data = data;
      this.showMessage(data.notice);
      this.part("summary").textContent = data.series.map((series) => summarize(series, data.unit)).join(" ");
      const isCurrent = data.toMs - (data.timesMs.at(-1) ?? 0) < 3 * data.stepMs;
      this.part("latest").textContent =
        data.series.length === 1 && isCurrent ? formatValue(data.series[0].values.at(-1) ?? null, data.unit) : "";
      if (this.plot && hasSameLines) {
        this.plot.setData(this.columns(data));
      } else {
        this.draw();
      }
    }

    /**
     * An empty point at each end makes the time axis span the range, however few samples it has.
     * @param {ChartData} data
     */
    columns({ fromMs, toMs, timesMs, series }) {
      return [
        [Math.min(fromMs, timesMs[0] - 1), ...timesMs, toMs],
        ...series.map(({ values }) => [null, ...values, null]),
      ];
    }

    draw() {
      this.plot?.destroy();
      this.plot = null;
      this.area.hidden = !this.data?.series.length;
      if (this.data?.series.length) {
        this.plot = new UPlot(this.options(this.data), this.columns(this.data), this.area);
      }
    }

    /** @param {ChartData} data */
    options({ unit, series }) {
      const style = getComputedStyle(this.figure);
      const color = (/** @type {string} */ name) => style.getPropertyValue(name).trim();
      const axis = { stroke: color("--muted"), font: `11px ${style.fontFamily}`, ticks: { show: false } };
      const lines = series.map(({ name }, index) => {
        const stroke = color(`--line-${index + 1}`);
        return {
          label: name,
          stroke,
          width: 1.5,
          fill: series.length === 1 ? `${stroke}1f` : undefined,
          value: (/** @type {Plot} */ _, /** @type {number | null} */ value) => (value === null ? "" : formatValue(value, unit)),
          points: {
            show: false,
            size: 5,
            fill: stroke,
            filter: () => isolatedPoints([null, ...(this.data?.series[index].values ?? [])]),
          },
        };
      });
      /** @type {(plot: Plot, time: number | null) => string} */
      const timeValue = (_, time) => (time === null ? "" : `${day(time)}, ${clockWithSeconds(time)} ${timeZone()}`);
      /** @type {(plot: Plot, ticks: number[], axis: number, space: number, step: number) => string[]} */
      const timeTicks = (_plot, ticks, _axis, _space, step) => formatTimeTicks(ticks, step);
      /** @type {(plot: Plot, ticks: number[]) => string[]} */
      const valueTicks = (_, ticks) => ticks.map(unit.startsWith("BYTES") ? formatBytes : compact.format);
      /** @type {(plot: Plot, min: number | null, max: number | null) => number[]} */
      const valueRange = (_plot, _min, max) => [0, Math.max(max ?? 0, 1) * 1.1];
      return {
        ...this.size(),
        ms: 1,
        tzDate: (/** @type {number} */ time) => UPlot.tzDate(new Date(time), timeZone()),
        padding: [10, 12, 0, 0],
        cursor: { y: false },
        legend: { markers: { width: 0, fill: (/** @type {Plot} */ _, /** @type {number} */ i) => color(`--line-${i}`) } },
        scales: { y: { range: valueRange } },
        axes: [
          { ...axis, size: 26, space: 70, values: timeTicks, grid: { show: false } },
          { ...axis, size: 58, space: 28, values: valueTicks, incrs: tickSteps(unit), grid: { stroke: color("--border"), width: 1 } },
        ],
        series: [{ value: timeValue }, ...lines],
      };
    }
  }

  const charts = Array.from(document.querySelectorAll("[data-chart-source]"), (figure) =>
    new Chart(/** @type {HTMLElement} */ (figure)),
  );
  const rangeButtons = document.querySelectorAll("[data-chart-range]");

  function showRange() {
    for (const button of rangeButtons) {
      button.setAttribute("aria-pressed", String(button.getAttribute("data-chart-range") === currentRange()));
    }
    charts.forEach((chart) => chart.load());
  }

  for (const button of rangeButtons) {
    button.addEventListener("click", () => {
      const url = new URL(location.href);
      url.searchParams.set("range", button.getAttribute("data-chart-range") ?? "");
      history.replaceState(history.state, "", url);
      showRange();
    });
  }
  showRange();
})();
