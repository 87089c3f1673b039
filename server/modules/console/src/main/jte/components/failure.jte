@import io.castellan.server.failure.OperationException
@param OperationException failure
<div class="alert error" role="alert">${failure.getMessage()}</div>
