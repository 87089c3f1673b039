// Applies the chosen theme. It runs before the page is drawn, so the other theme never flashes.
"use strict";

(() => {
  const root = document.documentElement;
  const storageKey = "castellan-theme";
  const systemIsDark = matchMedia("(prefers-color-scheme: dark)");

  /** @returns {string | null} */
  function storedTheme() {
    try {
      return localStorage.getItem(storageKey);
    } catch {
      return null; // The browser blocks storage.
    }
  }

  /** @param {string | null} theme null to follow the system */
  function apply(theme) {
    root.dataset.theme = theme ?? (systemIsDark.matches ? "dark" : "light");
    document.dispatchEvent(new Event("themechange"));
  }

  apply(storedTheme());
  systemIsDark.addEventListener("change", () => apply(storedTheme()));
  document.addEventListener("click", (event) => {
    if (event.target instanceof Element && event.target.id === "theme-toggle") {
      const theme = root.dataset.theme === "dark" ? "light" : "dark";
      apply(theme);
      localStorage.setItem(storageKey, theme);
    }
  });
})();
