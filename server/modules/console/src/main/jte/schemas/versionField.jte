@import java.util.List
@param String label
@param String name
@param List<Integer> versions
@param int selected
<label>${label}
  <select name="${name}" data-submit-on-change>
    @for(int i = versions.size() - 1; i >= 0; i--)
      <option value="${versions.get(i)}" selected="${versions.get(i) == selected}">${versions.get(i)}${i == versions.size() - 1 ? " (latest)" : ""}</option>
    @endfor
  </select>
</label>
