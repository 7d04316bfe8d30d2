import { hash } from 'node:crypto';
import { wantsRunning } from '../../../api/defaults.ts';
import { findCondition } from '../../../api/conditions.ts';
import { isStoppedByEvacuation } from '../../../api/placement/evacuation.ts';
import type { Instance, InstanceStatus } from '../../../api/generated/instance.ts';
import { musterGroup } from '../../../api/meta.ts';
import { type JsonObject, omitUndefined } from '../../../base/json-object.ts';
import { builtInKind } from './built-in-kind.ts';
import { conditionSchema, field, resourceSchema } from './schema-parts.ts';
import { viewMetadata } from './view-metadata.ts';

const addressSchema = field.object('One address.', { ip: field.text('The address.') });

/**
 * A view of each Instance, because `kubectl exec`, `cp`, `logs`, `port-forward` and other Kubernetes tools know only Pods.
 */
export const podKind = builtInKind({
  kind: 'Pod',
  shortNames: ['po'],
  selectableFields: ['spec.nodeName', 'spec.restartPolicy', 'status.phase', 'status.podIP'],
  schema: resourceSchema(
    'An Instance (instances.muster.dev) as Kubernetes tools see it. It can only be read and evicted.',
    {
      spec: field.object('The desired state of the instance.', {
        containers: field.list(
          'A single entry that represents the whole instance.',
          field.object('The instance.', {
            name: field.text('Always "instance".'),
            image: field.text('The Image that the instance was created from.'),
            stdin: field.flag('Whether the console accepts input.'),
            tty: field.flag('Whether the console is a terminal.'),
          }),
        ),
        hostname: field.text('Its host name.'),
        nodeName: field.text('The member that it is placed on.'),
        restartPolicy: field.text('Always "Always".'),
      }),
      status: field.object('The observed state of the instance.', {
        phase: field.text('Pending, Running, Succeeded (stopped on request) or Unknown.'),
        reason: field.text("The instance's state, if it is more specific than the phase."),
        message: field.text('Why it is not ready.'),
        startTime: field.time('When it was last started.'),
        podIP: field.text('Its first address.'),
        podIPs: field.list('All its addresses.', addressSchema),
        conditions: field.keyedList('Whether it is ready.', conditionSchema, 'type'),
        containerStatuses: field.list(
          'A single entry that represents the whole instance.',
          field.object('The instance.', {
            name: field.text('Always "instance".'),
            image: field.text('The Image that the instance was created from.'),
            imageID: field.text('The digest of that image. Empty until the disk is created.'),
            containerID: field.text('Identifies the current run: it changes with each start and stop.'),
            ready: field.flag('Whether the instance matches its spec.'),
            restartCount: field.integer(
              'The restarts that its liveness probe has caused. Others are reported as Events.',
            ),
            state: field.any('Whether the instance is running, and since when.'),
          }),
        ),
      }),
    },
  ),
  view: {
    of: { group: musterGroup, version: 'v1alpha1', plural: 'instances' },
    show: (stored) => showPod(stored as unknown as Instance), // the Instance was validated when stored
  },
});

function showPod(instance: Instance): JsonObject {
  const { metadata, spec, status = {} } = instance;
  const container = { name: 'instance', image: spec.image ?? '' };
  // A Pod never changes its node, and `kubectl drain` waits for it to be replaced. So the Pod's uid changes when the instance
  // moves, or is kept stopped by an evacuation.
  const isOff = isStoppedByEvacuation(instance);
  const incarnation = 2 * Math.max(0, (status.epoch ?? 0) - 1) + Number(isOff);
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: viewMetadata(instance, {}, incarnation),
    spec: omitUndefined({
      containers: [{ ...container, stdin: true, tty: true }],
      hostname: metadata.name,
      restartPolicy: 'Always',
      nodeName: isOff ? undefined : status.member,
    }),
    status: showStatus(instance, container),
  };
}

function showStatus({ metadata, spec, status = {} }: Instance, container: JsonObject): JsonObject {
  const { state, startedAt, imageDigest = '', addresses = [] } = status;
  const phase = phaseOf(spec, state);
  const containerID = identifyRun(phase, metadata.uid, status);
  const known = findCondition(status, 'Ready');
  const isReady = phase === 'Running' && known?.status === 'True';
  const [podIP] = addresses.map(({ address }) => address);
  return omitUndefined({
    phase,
    podIP,
    reason: state === phase ? undefined : state,
    message: isReady ? undefined : known?.message,
    startTime: startedAt,
    podIPs: addresses.map(({ address }) => ({ ip: address })),
    conditions: known === undefined ? [] : [{ ...known, status: isReady ? 'True' : 'False' }],
    containerStatuses: [
      omitUndefined({
        ...container,
        imageID: imageDigest,
        containerID,
        ready: isReady,
        restartCount: status.livenessFailure?.restarts ?? 0,
        state: describeState(phase, status, containerID),
      }),
    ],
  });
}

/** Returns a containerID for this run. It includes the pid, as `startedAt` misses inner reboots and fast restarts. */
function identifyRun(
  phase: Phase,
  uid: string | undefined,
  { startedAt, pid }: InstanceStatus,
): string | undefined {
  if (phase !== 'Running' && phase !== 'Succeeded') return undefined;
  return `muster://${hash('sha256', JSON.stringify([uid, startedAt, pid]))}`;
}

type Phase = 'Pending' | 'Running' | 'Succeeded' | 'Unknown';

/** Maps the instance's state to a Pod phase. kubectl connects to a Running Pod, and treats a Succeeded one as ended. */
function phaseOf(spec: Instance['spec'], state: InstanceStatus['state']): Phase {
  switch (state) {
    case 'Frozen':
    case 'Running':
    case 'Stopping':
      return 'Running';
    case 'Stopped':
      return wantsRunning(spec) ? 'Pending' : 'Succeeded';
    case 'Unknown':
      return 'Unknown';
    default:
      return 'Pending';
  }
}

function describeState(
  phase: Phase,
  { startedAt, state = 'Pending' }: InstanceStatus,
  containerID: string | undefined,
): JsonObject {
  if (phase === 'Running') return { running: startedAt === undefined ? {} : { startedAt } };
  return phase === 'Succeeded'
    ? { terminated: omitUndefined({ exitCode: 0, reason: state, containerID }) }
    : { waiting: { reason: state } };
}
