<%-- Selects how a field of the form for a new record is turned into bytes. --%>
@param String name
@param String label
<label>${label} <select name="${name}"><option value="text">Text</option><option value="hex">Hex</option></select></label>
