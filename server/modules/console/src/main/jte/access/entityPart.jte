<%-- The user, client id or IP address of a quota. --%>
@param String name
@param boolean isDefault
<td class="wrap">@if(isDefault)<span class="badge">Default</span>@elseif(name == null)<span class="muted">–</span>@else${name}@endif</td>
