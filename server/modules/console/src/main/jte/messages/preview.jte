<%-- The first bytes of a key, a value or a header value, in a table cell. --%>
@import static io.castellan.server.text.NumberAndTimeFormatter.*
@import io.castellan.server.console.messages.RecordFieldDisplayText
@import io.castellan.server.ops.records.KeyValueDisplayFormat
@param RecordFieldDisplayText data
@if(data == null)
  <span class="muted">null</span>
@elseif(data.sizeBytes() == 0 && !data.isDecoded())
  <span class="muted">empty</span>
@else
  !{var decoding = data.decoding();}
  @if(data.isDecoded() && decoding.schemaId() != null && !decoding.schemaMissing())
    <span class="badge message-type" title="Schema id ${decoding.schemaId()}">${decoding.format()}</span>
  @endif
  <div class="mono message-preview ${data.format() == KeyValueDisplayFormat.JSON ? "indented" : data.isDecoded() ? "decoded" : ""}">${data.inline()}</div>
  @if(decoding == null)
    @if(data.binary())<span class="badge">Binary</span>@endif
  @else
    @if(!decoding.strings().isEmpty())<div class="mono muted message-preview">${String.join(" · ", decoding.strings())}</div>@endif
    @if(decoding.schemaMissing())
      <span class="badge warning" title="${decoding.problem()}">${decoding.schemaId() == null ? "Schema" : "Schema " + decoding.schemaId()} not available</span>
    @elseif(decoding.problem() != null)
      <div class="message-problem">@if(decoding.schemaId() != null)<span class="badge warning">Schema ${decoding.schemaId()}</span> @endif${decoding.problem()}</div>
    @endif
  @endif
  @if(data.truncated())<span class="badge">${bytes((long) data.sizeBytes())}</span>@endif
@endif
