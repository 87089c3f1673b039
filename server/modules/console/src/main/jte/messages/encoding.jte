<%-- Selects how a field of the form for a new record is turned into bytes. --%>
@import java.util.Locale
@import io.castellan.server.ops.records.FieldEncoding
@param String name
@param String label
@param FieldEncoding selected
@param boolean withSchema
<label>${label}
  <select name="${name}">
    @for(FieldEncoding encoding : FieldEncoding.values())
      @if(withSchema || encoding != FieldEncoding.SCHEMA)<option value="${encoding.name().toLowerCase(Locale.ROOT)}" selected="${encoding == selected}">${encoding.label()}</option>@endif
    @endfor
  </select>
</label>
