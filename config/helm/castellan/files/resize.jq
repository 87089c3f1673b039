# Plans resize.sh's work on one StatefulSet. The input is Kubernetes' responses for it and for its claims. $wanted has its name,
# replicas, selector, class, classValue and claims in the new revision. The output is one step on each line:
#
#   refuse MESSAGE
#   keep CLAIM              The claim is not marked against pruning yet.
#   grow CLAIM SIZE VALUE   The value was raised, so the claim must grow.
#   try CLAIM SIZE VALUE    The claim is new, or has been too small before. That must not block the release.

def bytes:
  capture("^(?<number>[0-9.]+([eE][-+]?[0-9]+)?)(?<prefix>[mkKMGTPE]?)(?<binary>i?)$")
  | (.number | tonumber) * pow(if .binary == "i" then 1024 else 1000 end; {m: -1, k: 1, K: 1, M: 2, G: 3, T: 4, P: 5, E: 6}[.prefix] // 0)
  | round;

def request: .spec.resources.requests.storage;

(map(select(.kind == "Status" and .code != 404) | error(.message))) as $_
| .[0] as $set
| map(select(.kind == "PersistentVolumeClaim")) as $claims
| ($set.spec.volumeClaimTemplates // [] | map(
    $wanted.claims[.metadata.name] + {name: .metadata.name, template: request, class: (.spec.storageClassName // "")}
    | .installed = ($set.metadata.annotations["castellan.io/\(.name)-size"] // .template)
    | .growth = (.size // .installed | bytes) - (.installed | bytes)
  )) as $templates

| ($claims[].metadata | select(.annotations["argocd.argoproj.io/sync-options"] | not) | ["keep", .name]),
  # Kubernetes would refuse these changes too, but only after the release's other objects have changed.
  if $set.spec and ($set.spec.selector.matchLabels != $wanted.selector or ($templates | map(.name) | sort) != ($wanted.claims | keys)) then
    ["refuse", "\($wanted.name) was installed with another replicaCount, kraft.enabled, kraft.dedicatedControllers or persistence.enabled. Restore the value"]
  else
    ($templates[]
      | if .growth < 0 then "\(.value) is \(.size), but \($wanted.name) has \(.installed), and a volume cannot shrink. Set at least \(.installed)"
        elif .class != $wanted.class then "\($wanted.classValue) is \"\($wanted.class)\", but \($wanted.name) has \"\(.class)\", and a volume cannot change its class. Restore the value"
        else select((.initial | bytes) != (.template | bytes)) | "\(.value) is \(.size), but Kubernetes cannot change the size in the StatefulSet \($wanted.name). Also set \(.initialValue)=\(.template)"
        end
      | ["refuse", .]),
    ($claims[] | select(.status.phase == "Bound")
      | (.metadata.name | split("-") | first) as $volume
      | $wanted.claims[$volume] as {$size, $value}
      | select(all(request, .status.capacity.storage // empty; bytes < ($size | bytes)))
      | [if any($templates[]; .name == $volume and .growth > 0) then "grow" else "try" end, .metadata.name, $size, $value])
  end
| @tsv
