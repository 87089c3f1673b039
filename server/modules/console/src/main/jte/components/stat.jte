<%-- One figure of a <dl class="stats">. --%>
@param String label
@param String value
@param String detail = null
<div><dt>${label}</dt><dd>${value}</dd>@if(detail != null)<dd class="detail">${detail}</dd>@endif</div>
