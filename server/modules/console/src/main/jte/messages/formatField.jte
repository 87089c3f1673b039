@import io.castellan.server.ops.records.KeyValueDisplayFormat
@param String label
@param String name
@param KeyValueDisplayFormat selected
<label>${label}
  <select name="${name}" data-submit-on-change>
    @for(KeyValueDisplayFormat format : KeyValueDisplayFormat.values())
      <option value="${format.parameter()}" selected="${format == selected}">${format.label()}</option>
    @endfor
  </select>
</label>
