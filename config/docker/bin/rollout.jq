# Tells castellan-rollout where the pod $name stands at the time $now. The input is Kubernetes' responses for the StatefulSet, its lock
# and its pods. The output is shell assignments, or nothing if a response is an error.

def ordinal: split("-") | last | tonumber;

def pod($revision):
  (.status.conditions // [] | map(select(.type == "Ready")) | first) as $condition
  | .metadata
  | {
      name, uid,
      id: "\(.name)/\(.uid)",
      owned: has("ownerReferences"),
      updated: (.labels["controller-revision-hash"] == $revision),
      ready: ($condition.status == "True"),
      since: ($condition.lastTransitionTime // .creationTimestamp | fromdate),
      created: (.creationTimestamp | fromdate),
      grace: .deletionGracePeriodSeconds,
      # The timestamp is the end of the grace period.
      deleted: (if .deletionTimestamp then (.deletionTimestamp | fromdate) - .deletionGracePeriodSeconds else null end)
    };

# Whether one command has deleted this peer and $self. A peer that was down has been created again by now, and one that was already
# waiting keeps its earlier time.
def deleted_with($self): ((.deleted // .created) - $self.deleted | fabs) <= 5 or (.ready and .deleted and .deleted < $self.deleted);

# Selects the peers that a rollout cannot reach, because it is waiting for them.
def stranded($self):
  # A revision that may be bad is not spread.
  if any(.updated and (.ready | not)) then []
  # A repair right after a deletion would look like one command.
  elif $self.deleted then (if any($self, .[]; .deleted and .deleted > $now - 10) then [] else map(select(.since <= $now - 20)) end)
  elif $self.updated and all(.ready | not) then map(select(.since <= $self.created))
  else []
  end
  | map(select(.ready or .updated or .deleted | not));

.[0] as $set
| .[1] as $lock
| ($set.spec and ($name | ordinal) >= $set.spec.replicas) as $removed
| if $removed then "all_stop=true" else
    select(all(.kind != "Status" or .code == 404))
    | map(select(.kind == "Pod") | pod($set.status.updateRevision))
    | (map(select(.name == $name)) | first) as $self
    | map(select(.name != $name))
    # A StatefulSet that was deleted without its pods is about to be created again.
    | select($set.spec or $self.owned != false)
    | ($set.spec.updateStrategy | if .type == "RollingUpdate" then .rollingUpdate.partition // 0 else infinite end) as $partition

    # The container stops although its pod is not being deleted, as after a failed liveness probe, or the pod was deleted by force.
    | @sh "unplanned=\($self.deleted == null) uid=\($self.uid) grace=\($self.grace // 0)",
      @sh "all_stop=\($self.deleted != null and all(deleted_with($self)))",
      @sh "peers_ready=\(if all(.ready) then "all" elif any(.ready) then "some" else "none" end)",
      @sh "repairs=(\(stranded($self) | map(select(.name | ordinal >= $partition) | .id)))",
      # The lock is free once its holder is gone.
      @sh "holder=\(map(select(.id == $lock.data.pod) | .name) | first // "") held_since=\($lock.data.time | tonumber? // 0 | floor)",
      @sh "lock_version=\($lock.metadata.resourceVersion // "")"
  end
