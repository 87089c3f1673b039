@import java.util.List
@param List<String> warnings
@if(!warnings.isEmpty())
  <div class="alert warning" role="status">@for(String warning : warnings)<div>${warning}</div>@endfor</div>
@endif
