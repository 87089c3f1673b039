<%-- A time in UTC, which times.js can show in the browser's zone instead. --%>
@import io.castellan.server.text.NumberAndTimeFormatter
@import java.time.Instant
@param Long epochMs
@param String text = null
@if(epochMs == null || epochMs < 0)–@else<time datetime="${Instant.ofEpochMilli(epochMs).toString()}">${text == null ? NumberAndTimeFormatter.time(epochMs) : text}</time>@endif
