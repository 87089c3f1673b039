@import io.castellan.server.console.common.WebConsoleException
@param WebConsoleException failure
<div class="alert error" role="alert">${failure.getMessage()}</div>
