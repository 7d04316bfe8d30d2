import { clusters } from '../../api/generated/resources.ts';
import { musterGroup } from '../../api/meta.ts';
import type { JsonObject } from '../../base/json-object.ts';
import type { Condition, WriteOperation } from '../../consensus/store/store.ts';
import { forbiddenWrite } from '../registry/refusals.ts';
import type {
  AdmissionRequest,
  AdmissionRule,
  AdmissionResult,
  ObjectRule,
  WriteDeps,
} from './admission-rule.ts';
import { admitAttachments } from './attachments.ts';
import { admitBackupKey } from './backup-key.ts';
import { admitBackupRestore } from './backup-restore.ts';
import { admitBackupSchedule } from './backup-schedule.ts';
import { admitSourceBinding } from './bind-source.ts';
import { admitCapacity } from './capacity.ts';
import { admitDisruptionClaim } from './claim.ts';
import { admitCopy } from './copy.ts';
import { admitCrd } from './definition.ts';
import { admitDevices } from './devices.ts';
import { admitNewSnapshot, admitPlacedInstance } from './early-finalizers.ts';
import { admitEvacuation } from './evacuation.ts';
import { admitSystemSnapshot } from './system-snapshot.ts';
import { admitFeatureLevel } from './feature-level.ts';
import { admitGitRepository } from './git-repository.ts';
import { admitGuestOS, admitHardwareVersion } from './hardware-version.ts';
import { admitInstanceSet } from './instance-set.ts';
import { admitLimitRange } from './limit-range.ts';
import { admitLinkSnapshot, admitLinkUse } from './link-use.ts';
import { admitLiveTransfer } from './live-transfer.ts';
import { admitIdentity, admitLink, admitSession, admitTokenSecret } from './logins.ts';
import { admitReservedMetadata } from './marks.ts';
import { admitMemberAddress } from './member-address.ts';
import { admitMemberScope } from './member-scope.ts';
import { admitMemberChange } from './member.ts';
import { sanitizeStatusMessages } from './messages.ts';
import { admitNamespaceLifecycle } from './namespace-lifecycle.ts';
import { admitAcl, admitListedAcls, admitSharedAcl } from './network-acl.ts';
import { admitNewUser } from './new-user.ts';
import { admitNotifier, admitSystemEvent } from './notifier.ts';
import { admitOperation } from './operation.ts';
import { admitOwnership } from './ownership.ts';
import { admitPlacementProgram } from './placement-program.ts';
import { admitRbacWrite } from './policy.ts';
import { admitEnforcedSize } from './enforced-size.ts';
import { admitPoolSize } from './pool-size.ts';
import { admitExpiry } from './expiry.ts';
import { admitSkipTrash } from './skip-trash.ts';
import { admitPolicyParams } from './policy-params.ts';
import { admitByPolicies } from './validating-policies.ts';
import { admitProfileLimits } from './profile-limits.ts';
import { admitProtection } from './protection.ts';
import { admitQuota } from './quota.ts';
import { admitReferences } from './references.ts';
import { admitRemovedRequests } from './removed-requests.ts';
import { admitRename } from './rename.ts';
import { admitFailoverTarget, admitReplica, admitReplicaMode, admitReplicatedSnapshot } from './replica.ts';
import { admitStatusAndFinalizers } from './reports.ts';
import { admitRequestedBy } from './requested-by.ts';
import { admitRestorePoint } from './restore-point.ts';
import { admitRestriction } from './restriction.ts';
import { admitEphemeral, admitSettingSyntax } from './settings.ts';
import { admitSharing } from './sharing.ts';
import { admitSnapshotRename, admitSnapshotSettings, admitCapturedVolumes } from './snapshot.ts';
import { admitStandbyReport } from './standby-report.ts';
import { admitStateChange } from './state-change.ts';
import { admitTemplateVersion } from './template-version.ts';
import { admitTemporarySnapshot } from './temporary-snapshot.ts';
import { admitTrashItem } from './trash-item.ts';
import { admitDiskReplacement } from './trash-promise.ts';
import { markUnacceptedSettings } from './unaccepted.ts';
import { admitFinishUpgrade } from './upgrade-hold.ts';
import { admitVolumeMove } from './volume-move.ts';
import { admitSnapshotVolumes } from './snapshot-volumes.ts';
import { admitVolumeWriters } from './volume-writers.ts';
import { admitVolumeSchedule, admitVolumeSize } from './volume.ts';
import { admitBootAfter } from './boot-cycle.ts';
import { admitEncryption } from './encryption.ts';
import { admitShutdown } from './shutdown.ts';
import { admitVirtualAddress } from './virtual-address.ts';
import { admitWitnessRole, admitWorkloadOnWitness } from './witness.ts';
import { admitUploadMember } from './upload-member.ts';

/** The Cluster object holds all cluster settings, such as the number of voters, so it cannot be deleted. */
const admitSettings: AdmissionRule = ({ operation, kind, place }) => {
  const { group, plural } = kind.served;
  if (operation !== 'delete' || group !== musterGroup || plural !== clusters.plural) return undefined;
  const problem = 'the Cluster object cannot be deleted; remove a field to reset it to its default';
  throw forbiddenWrite(kind, place.name, problem);
};

export const objectRules: readonly ObjectRule[] = [admitSettingSyntax, admitVolumeSchedule, admitVolumeSize];

const rules: readonly AdmissionRule[] = [
  admitMemberScope,
  admitStatusAndFinalizers,
  admitStateChange,
  admitSettings,
  admitFeatureLevel,
  admitHardwareVersion,
  admitGuestOS,
  admitPlacementProgram,
  admitNamespaceLifecycle,
  admitReplicaMode,
  admitFailoverTarget,
  admitReplica,
  admitReplicatedSnapshot,
  admitLinkUse,
  admitLinkSnapshot,
  admitLiveTransfer,
  admitProtection,
  admitVolumeMove,
  admitSourceBinding,
  admitRename,
  admitRemovedRequests,
  admitDisruptionClaim,
  admitOperation,
  admitDiskReplacement,
  admitCrd,
  admitRbacWrite,
  admitPolicyParams,
  admitIdentity,
  admitLink,
  admitSession,
  admitTokenSecret,
  admitGitRepository,
  admitBackupRestore,
  admitBackupSchedule,
  admitBackupKey,
  admitRestorePoint,
  admitTrashItem,
  admitSystemSnapshot,
  admitTemporarySnapshot,
  admitSnapshotSettings,
  admitSnapshotVolumes,
  admitCapturedVolumes,
  admitNotifier,
  admitSystemEvent,
  sanitizeStatusMessages,
  admitOwnership,
  admitSharing,
  admitReservedMetadata,
  admitMemberChange,
  admitMemberAddress,
  admitEvacuation,
  admitWitnessRole,
  admitWorkloadOnWitness,
  admitPoolSize,
  admitEnforcedSize,
  admitTemplateVersion,
  admitInstanceSet,
  admitBootAfter,
  admitEncryption,
  admitShutdown,
  admitVirtualAddress,
  admitFinishUpgrade,
  admitCopy,
  admitDevices,
  admitAcl,
  admitSharedAcl,
  admitListedAcls,
  admitAttachments,
  admitProfileLimits,
  admitReferences,
  admitRequestedBy,
  markUnacceptedSettings,
  ...objectRules,
  admitEphemeral,
  admitSkipTrash,
  admitExpiry,
  admitUploadMember,
  admitRestriction,
  admitVolumeWriters,
  admitNewUser,
  // After the rules that would refuse the fields that it sets.
  admitSnapshotRename,
  admitLimitRange,
  admitQuota,
  admitCapacity,
  admitPlacedInstance,
  admitNewSnapshot,
  admitStandbyReport,
  // Last, so that policies see the object as it will be stored.
  admitByPolicies,
];

/** Runs all rules in order. Each rule sees the object as the previous ones changed it. */
export function admitWrite(
  request: AdmissionRequest & { readonly object: JsonObject },
  deps: WriteDeps,
): Required<AdmissionResult> {
  let current = request;
  const conditions: Condition[] = [];
  const companions: WriteOperation[] = [];
  for (const rule of rules) {
    const admitted = rule(current, deps);
    if (admitted === undefined) continue;
    if (admitted.object !== undefined) current = { ...current, object: admitted.object };
    conditions.push(...(admitted.conditions ?? []));
    companions.push(...(admitted.companions ?? []));
  }
  return { object: current.object, conditions, companions };
}

export function admitDelete(request: AdmissionRequest, deps: WriteDeps): void {
  for (const rule of rules) rule(request, deps);
}
