import { findCondition } from '../../../api/conditions.ts';
import { formatTimestamp } from '../../../api/formats/timestamp.ts';
import { expandWithExistingProfiles } from '../../../api/instance/expand-instance.ts';
import { servingCondition } from '../../../api/report-condition.ts';
import type { PickTools } from '../instance-tools.ts';
import type { InstanceReconcileState } from '../reconcile-state.ts';
import type { InstanceFacts } from './instance-status.ts';
import type { ReadinessProbeRequest, ReadyProbes } from './ready-probes.ts';

export type ReadinessCheckDeps = PickTools<'driver'> & { readonly readyProbes: ReadyProbes };

const cloudInitFailed = 4;
// The exit code if cloud-init is missing. An image without a shell exits with the same code.
const cloudInitMissing = 127;
// `cloud-init status` reads the same files, but starts Python each time.
const cloudInitScript = `
command -v cloud-init || exit 0
[ ! -e /etc/cloud/cloud-init.disabled ] && [ ! -e /run/cloud-init/disabled ] || exit 0
[ -e /run/cloud-init/result.json ] || exit 3
grep -q '"errors": *\\[\\]' /run/cloud-init/result.json || exit ${cloudInitFailed}
# It discards user data that is not valid YAML with no more than a warning.
! grep -qs 'Failed loading yaml blob' /run/cloud-init/status.json || exit ${cloudInitFailed}
`;
const cloudInit: ReadinessProbeRequest = {
  subject: 'cloud-init',
  command: ['sh', '-c', cloudInitScript],
  isFinal: true,
};
// This script fails if cloud-init is not installed, so that references to Secrets and SSH keys are not silently ignored.
const requiredScript = `command -v cloud-init || exit ${cloudInitMissing}${cloudInitScript}`;
const requiredCloudInit: ReadinessProbeRequest = { ...cloudInit, command: ['sh', '-c', requiredScript] };
// Without user data, readiness does not require cloud-init to succeed: the image may have it disabled, or broken.
const defaultSeedScript = '[ ! -e /run/cloud-init/status.json ] || [ -e /run/cloud-init/result.json ]';
const defaultSeed: ReadinessProbeRequest = { ...cloudInit, command: ['sh', '-c', defaultSeedScript] };

/** Returns the first failing readiness check of a running instance: cloud-init's result, then the port, then the command. */
export async function findFailingReadinessCheck(
  { driver, readyProbes }: ReadinessCheckDeps,
  pass: InstanceReconcileState,
  hasAddresses: boolean,
): Promise<InstanceFacts['unready']> {
  const { hostName, observed, resolution } = pass;
  const ask = (question: ReadinessProbeRequest): number | undefined =>
    readyProbes.read(hostName, observed?.startedAtMs ?? 0, question) ?? (wasReady(pass) ? 0 : undefined);
  if (observed?.isFirmwareHung === true)
    return {
      reason: 'FirmwareHung',
      message:
        'the VM has not left its firmware: it has read from no disk since it booted; restart it, with more memory if it hangs again',
    };
  const { failure } = observed?.pendingFiles ?? {};
  if (observed?.pendingFiles !== undefined && (failure !== undefined || !wasReady(pass)))
    return {
      reason: 'FilesPending',
      message: `the guest agent has not written spec.files${failure === undefined ? ' yet' : ` to ${failure}`}`,
    };
  const question = chooseQuestion(pass, hasAddresses);
  const setUp = question === undefined ? 0 : ask(question);
  if (setUp === cloudInitMissing && question === requiredCloudInit)
    return {
      reason: 'CloudInitMissing',
      message:
        'the image has no cloud-init to apply sshKeys or the references in cloudInit; remove them, or use files',
    };
  if (setUp !== 0) return describeCloudInit(setUp);
  const { command, port } =
    resolution.kind === 'resolved'
      ? resolution.parts.readiness
      : expandWithExistingProfiles(pass.stored, pass.world.getProfile).readiness;
  if (port !== undefined && !(await driver.isListening(hostName, port)))
    return { reason: 'NotListening', message: `nothing in the instance is listening on port ${port} yet` };
  if (command === undefined || ask({ subject: 'readiness', command }) === 0) return undefined;
  return {
    reason: 'NotReady',
    message: `${command[0] ?? ''} has not exited with 0 yet; see muster log ${pass.stored.metadata.name} --probes`,
  };
}

function chooseQuestion(
  { observed }: InstanceReconcileState,
  hasAddresses: boolean,
): ReadinessProbeRequest | undefined {
  if (observed?.runsWith?.seedInputs !== undefined) return requiredCloudInit;
  if (observed?.runsWith?.cloudInit !== undefined) return cloudInit;
  // cloud-init starts before the network, so only once there are addresses does its absence mean that it will not run.
  return observed?.hasCloudSeed === true && hasAddresses ? defaultSeed : undefined;
}

function describeCloudInit(exitCode: number | undefined): InstanceFacts['unready'] {
  if (exitCode !== cloudInitFailed)
    return { reason: 'CloudInitRunning', message: 'cloud-init has not finished yet' };
  return {
    reason: 'CloudInitFailed',
    message: 'cloud-init failed: run "cloud-init status --long" in the instance for details',
  };
}

/** A restarted musterd has no probe results yet. Until it does, the status for the same start and generation still applies. */
function wasReady({ observed, stored: { metadata, status } }: InstanceReconcileState): boolean {
  const said = findCondition(status, servingCondition) ?? findCondition(status, 'Ready');
  const isSameStart = status?.startedAt === formatTimestamp(observed?.startedAtMs ?? 0);
  const hasPassed = said?.reason === servingCondition || said?.reason === 'Ready';
  return isSameStart && hasPassed && said.observedGeneration === metadata.generation;
}
