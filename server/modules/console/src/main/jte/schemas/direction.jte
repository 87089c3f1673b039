<%-- Whether one version can read the records of another. --%>
@import java.util.List
@param String name
@param int reader
@param int writer
@param List<String> reasons
@template.schemas.reasons(
  compatible = reasons.isEmpty(),
  title = (reasons.isEmpty() ? "It is " : "It is not ") + name + " compatible.",
  meaning = "Consumers with version " + reader + (reasons.isEmpty() ? " can" : " cannot") + " read all records of version " + writer + ".",
  reasons = reasons)
