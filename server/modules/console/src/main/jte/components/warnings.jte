<%-- Says which parts of a page could not be fetched. --%>
@import java.util.List
@param List<String> warnings
@if(!warnings.isEmpty())
  <div class="alert warning" role="status">
    <strong>Some figures are missing.</strong>
    @for(String warning : warnings)<div>${warning}</div>@endfor
  </div>
@endif
