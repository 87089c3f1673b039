@param Integer percent
@if(percent == null)
  –
@else
  <meter min="0" max="100" low="80" high="90" optimum="0" value="${percent}" aria-label="Volume used"></meter> ${percent} %
@endif
