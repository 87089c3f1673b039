<%-- A verdict on compatibility, with the reasons if it is negative. --%>
@import java.util.List
@param boolean compatible
@param String title
@param String meaning
@param List<String> reasons
<div class="alert ${compatible ? "success" : "error"}">
  <strong>${title}</strong> ${meaning}
  @if(!reasons.isEmpty())<ul class="reasons">@for(String reason : reasons)<li>${reason}</li>@endfor</ul>@endif
</div>
