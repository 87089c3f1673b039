@import io.castellan.server.console.common.ConsoleException
@param ConsoleException failure
<div class="alert error" role="alert">${failure.getMessage()}</div>
