@param long before
@param long after
@param long max
@param java.util.function.Function<Long, String> format
<td class="load-change">
  <span>${format.apply(before)} → <strong>${format.apply(after)}</strong></span>
  <svg viewBox="0 0 100 10" preserveAspectRatio="none" aria-hidden="true">
    <rect class="before" width="${Math.round(100.0 * before / Math.max(1, max))}" height="4"></rect>
    <rect y="6" width="${Math.round(100.0 * after / Math.max(1, max))}" height="4"></rect>
  </svg>
</td>
