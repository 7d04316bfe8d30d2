// generated from src/api/declared/writes.yaml; do not edit
import type { ClearedDefault, OwnWrite, TombstoneRule } from '../declared/own-write.ts';

export const ownWrites: readonly OwnWrite[] = [
  {"cause":"Failover","by":"an automatic failover","writer":"controller","paths":{"Namespace":[["metadata","labels","muster.dev/replica-mode"],["metadata","annotations","muster.dev/replica-heir"]]}},
  {"cause":"ReplicaCommand","by":"a promotion or demotion","writer":"command","overrulesGit":true,"paths":{"Namespace":[["metadata","labels","muster.dev/replica-mode"],["metadata","annotations","muster.dev/replica-cluster"],["metadata","annotations","muster.dev/replica-heir"]]}},
  {"cause":"Upgrade","by":"a rolling upgrade","writer":"controller","while":"evacuated","paths":{"Member":[["spec","evacuated"],["spec","evacuation"]]}},
  {"cause":"UpgradeEnd","by":"the end of a member's upgrade","writer":"controller","repeat":"applies","paths":{"Member":[["spec","evacuated"],["spec","evacuation"]]}},
  {"cause":"HostUpdate","by":"the update of a host","writer":"controller","paths":{"Member":[["spec","update"]]}},
  {"cause":"EvacuateCommand","by":"an evacuation","writer":"command","while":"evacuated","paths":{"Member":[["spec","evacuated"],["spec","evacuation"]]}},
  {"cause":"RequestCommand","by":"a command's request","writer":"command","overrulesGit":true,"paths":{"BackupSchedule":[["spec","drill","run"],["spec","run"]],"Cluster":[["spec","shutdown"],["spec","upgrade"],["spec","upgradeHold","finish"]],"GitRepository":[["spec","approvedCommit"],["metadata","annotations","muster.dev/sync-request"]],"Image":[["spec","refresh"]],"Instance":[["metadata","annotations","muster.dev/force-stop"],["metadata","annotations","muster.dev/ignore-autostart"],["metadata","annotations","muster.dev/ignore-exit"]],"InstanceSet":[["spec","restartedAt"],["metadata","annotations","muster.dev/retry-rollout"]],"Member":[["metadata","annotations","muster.dev/discard-strays"],["metadata","annotations","muster.dev/fenced"]],"Replicator":[["spec","run"]]}},
  {"cause":"ShutdownEnd","by":"the end of a shutdown","writer":"controller","paths":{"Cluster":[["spec","shutdown"]]}},
  {"cause":"ClusterRestore","by":"a restore or recovery of the cluster","writer":"offline","paths":{"BackupSchedule":[["spec","suspend"]],"Cluster":[["spec","shutdown"],["spec","upgrade"],["spec","upgradeHold"]],"GitRepository":[["spec","suspend"]],"Instance":[["spec","expiresAt"]],"Member":[["spec","address"],["spec","evacuation","remove"],["metadata","annotations","muster.dev/assume-no-strays"]],"Replicator":[["spec","schedule"],["metadata","annotations","muster.dev/schedule-before-restore"]]}},
  {"cause":"Membership","by":"a member that joined, moved or was removed","writer":"controller","paths":{"Member":[["spec","address"],["spec","clientAddresses"],["spec","roles"]],"Network":[["spec","members"]],"StoragePool":[["spec","members"]]}},
  {"cause":"StraysDiscarded","by":"the discarding of strays","writer":"controller","paths":{"Member":[["metadata","annotations","muster.dev/discard-strays"]]}},
  {"cause":"RenameRefused","by":"the refusal of a new name","writer":"rename","paths":{"Member":[["metadata","annotations","muster.dev/rename-to"]]}},
  {"cause":"Rename","by":"a rename","writer":"rename","paths":{"BackupSchedule":[["spec","member"]],"CephDisk":[["spec","member"]],"Cluster":[["spec","upgradeHold","finish","withoutMembers","*"]],"FenceDevice":[["spec","member"]],"Image":[["spec","source","member"]],"InstanceSet":[["spec","template","spec","placement","member"],["spec","template","spec","standby","member"],["spec","template","spec","boot","after","*"],["metadata","annotations","muster.dev/same-template"]],"Instance":[["spec","placement","member"],["spec","standby","member"],["spec","boot","after","*"]],"NetworkForward":[["spec","targets","*","instance"]],"NetworkPort":[["spec","member"]],"Network":[["spec","bgp","peers","*","members","*"],["spec","members","*","name"]],"StoragePool":[["spec","members","*","name"]],"StorageVolume":[["spec","member"]],"TrashItem":[["spec","member"]]}},
  {"cause":"RenameEnd","by":"the end of a rename","writer":"controller","paths":{"Instance":[["metadata","annotations","muster.dev/identity"]]}},
  {"cause":"Rollout","by":"its InstanceSet","writer":"controller","while":"ownedBySet","paths":{"Instance":[["spec"],["metadata","labels"],["metadata","annotations"]]}},
  {"cause":"MemberLost","by":"the loss of its member","writer":"controller","paths":{"Instance":[["spec","placement","member"]],"StorageVolume":[["spec","member"]]}},
  {"cause":"Cleanup","by":"the cleanup of an Operation or a restore","writer":"controller","paths":{"Image":[["spec","source","member"],["spec","expiresAt"]],"Instance":[["spec","image"],["spec","moveToPool"],["spec","renamedFrom"],["spec","running"],["spec","security","protectedFromDeletion"],["metadata","annotations","muster.dev/source"]]}},
  {"cause":"Operation","by":"an Operation","writer":"operation","paths":{"Image":[["spec"]],"Instance":[["spec"],["metadata","annotations"]]}},
  {"cause":"Restore","by":"a restore","writer":"restore","paths":{"*":[["spec"],["data"]]}},
  {"cause":"RestoredMetadata","by":"a restore","writer":"restore","repeat":"applies","paths":{"*":[["metadata","labels"],["metadata","annotations"]]}},
  {"cause":"TransferStep","by":"a Transfer","writer":"transfer","paths":{"Instance":[["spec","hold"],["spec","live"],["spec","restore"],["spec","running"]],"StorageVolume":[["spec","hold"],["spec","restore"]]}},
  {"cause":"Replication","by":"replication","writer":"transfer","while":"standby","paths":{"Instance":[["spec"],["metadata","labels"],["metadata","annotations"]],"NetworkACL":[["spec"]],"NetworkAddressSet":[["spec"]],"Profile":[["spec"]],"StorageVolume":[["spec"],["metadata","labels"],["metadata","annotations"]]}},
  {"cause":"Refresh","by":"a Transfer that overwrote it","writer":"transfer","paths":{"Instance":[["spec"]],"StorageVolume":[["spec"]]}},
  {"cause":"TransferredMetadata","by":"a Transfer that overwrote it","writer":"transfer","repeat":"applies","paths":{"Instance":[["metadata","labels"],["metadata","annotations"]],"StorageVolume":[["metadata","labels"],["metadata","annotations"]]}},
  {"cause":"OriginalRequest","by":"the protection of a transferred disk","writer":"admission","paths":{"Instance":[["spec","from"],["spec","moveToPool"],["spec","rebuild"],["spec","renamedFrom"],["spec","restore"]],"StorageVolume":[["spec","from"],["spec","restore"]]}},
  {"cause":"SeveralWriters","by":"the writers that it already has","writer":"controller","paths":{"StorageVolume":[["spec","shared"]]}},
  {"cause":"ReplicatorRun","by":"its Replicator","writer":"controller","paths":{"Transfer":[["spec","pool"],["spec","request"],["spec","withoutVolumes"]]}},
  {"cause":"Sharing","by":"the sharing of namespace default","writer":"controller","paths":{"Image":[["spec"],["metadata","annotations"]],"Profile":[["spec"],["metadata","annotations"]]}},
  {"cause":"Derived","by":"the object that it belongs to","writer":"controller","paths":{"NetworkPort":[["spec"],["metadata","labels"]],"Snapshot":[["spec","expiresAt"]]}},
  {"cause":"Webhook","by":"a webhook","writer":"controller","paths":{"GitRepository":[["metadata","annotations","muster.dev/sync-request"]]}},
  {"cause":"TokenUsed","by":"the use of its trust token","writer":"controller","paths":{"Identity":[["spec","certificates"],["spec","trustToken"]]}},
  {"cause":"Renewal","by":"the use or renewal of a token, key or certificate","writer":"controller","paths":{"ConfigMap":[["data"]],"Secret":[["data"],["metadata","annotations"]]}},
  {"cause":"Release","by":"the installed release","writer":"controller","paths":{"CustomResourceDefinition":[["spec"],["metadata","annotations"]]}},
];

export const clearedDefaults: ReadonlyMap<string, readonly ClearedDefault[]> = new Map<string, readonly ClearedDefault[]>([
  ["BackupSchedule",[{"path":["spec","suspend"],"value":false}]],
  ["GitRepository",[{"path":["spec","suspend"],"value":false}]],
  ["Instance",[{"path":["spec","frozen"],"value":false},{"path":["spec","running"],"value":true},{"path":["spec","statefulStop"],"value":false}]],
  ["InstanceSet",[{"path":["spec","paused"],"value":false}]],
  ["Member",[{"path":["spec","evacuated"],"value":false},{"path":["spec","evacuation","ignoreBudgets"],"value":false},{"path":["spec","evacuation","ignoreQuorum"],"value":false},{"path":["spec","evacuation","remove"],"value":false},{"path":["spec","evacuation","skipReturn"],"value":false}]],
]);

export type TombstoneCause = 'Renamed' | 'Moved' | 'MemberRemoved' | 'Finished' | 'Revoked';

export const tombstoneRules: ReadonlyMap<string, TombstoneRule> = new Map<string, TombstoneRule>([
  ["Renamed",{"was":"renamed","kinds":["Instance","Member","Snapshot"]}],
  ["Moved",{"was":"moved","kinds":["Instance","Snapshot","StorageVolume"]}],
  ["MemberRemoved",{"was":"removed from the cluster","kinds":["CephDisk","Member"]}],
  ["Finished",{"was":"deleted after it had finished","kinds":["BackupRestore","Operation"]}],
  ["Revoked",{"was":"used up or revoked","kinds":["Secret"],"isPermanent":true}],
]);
