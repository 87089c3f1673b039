@param String state
<span class="badge role ${state.equals("RUNNING") ? "ok" : state.equals("FAILED") ? "error" : "warning"}">${state.toLowerCase(java.util.Locale.ROOT)}</span>
