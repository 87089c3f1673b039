<%-- The first bytes of a key, a value or a header value, in a table cell. --%>
@import static io.castellan.server.console.common.NumberAndTimeFormatter.*
@import io.castellan.server.console.messages.RecordFieldDisplayText
@import io.castellan.server.console.messages.KeyValueDisplayFormat
@param RecordFieldDisplayText data
@if(data == null)
  <span class="muted">null</span>
@elseif(data.sizeBytes() == 0)
  <span class="muted">empty</span>
@else
  <div class="mono message-preview ${data.format() == KeyValueDisplayFormat.JSON ? "indented" : ""}">${data.inline()}</div>
  @if(data.binary())<span class="badge">Binary</span>@endif
  @if(data.truncated())<span class="badge">${bytes((long) data.sizeBytes())}</span>@endif
@endif
