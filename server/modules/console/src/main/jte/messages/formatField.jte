@import io.castellan.server.console.messages.KeyValueDisplayFormat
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
