import assert from 'node:assert/strict';
import { judgeHealth } from '../../../src/api/judge-health.ts';

function build(
  kind: string,
  conditions: readonly string[],
  status: object = {},
  apiVersion = 'muster.dev/v1alpha1',
) {
  const parsed = conditions.map((text) => {
    const [type, value, reason = 'Because'] = text.split(' ');
    return { type, status: value, reason, message: text, lastTransitionTime: '2027-01-01T00:00:00Z' };
  });
  const metadata = { name: 'a', generation: 2 };
  return {
    apiVersion,
    kind,
    metadata,
    spec: {},
    status: { observedGeneration: 2, conditions: parsed, ...status },
  };
}

const running = { state: 'Running' };
const copied = { copiedAt: '2027-01-01T00:00:00Z' };
const own = 'example.org/v1';

describe('api: the health of an object', () => {
  const cases = [
    ['a first run', build('Replicator', ['Ready False Running']), 'Progressing'],
    [
      'a disk in its former pool',
      build('Instance', ['Ready True', 'Prepared True MoveNeeded'], running),
      'Failed',
    ],
    ['a missing key', build('Instance', ['Ready True', 'Prepared True KeyNotFound'], running), 'Failed'],
    ['a prepared instance', build('Instance', ['Ready True', 'Prepared True Prepared'], running), undefined],
    [
      'a CRD whose names are taken',
      build('CustomResourceDefinition', ['NamesAccepted False'], {}, 'apiextensions.k8s.io/v1'),
      'Failed',
    ],
    ['a suspended repository', build('GitRepository', ['Ready True', 'Healthy Unknown']), 'Progressing'],
    ['a kind without a status', { apiVersion: 'v1', kind: 'Secret', metadata: { name: 'a' } }, undefined],
    ['a running instance', build('Instance', ['Ready True'], running), undefined],
    ['a stopped instance', build('Instance', ['Ready True'], { state: 'Stopped' }), undefined],
    [
      'a status of the previous spec',
      build('Instance', ['Ready True'], { ...running, observedGeneration: 1 }),
      'Progressing',
    ],
    ['an instance that is starting', build('Instance', ['Ready False']), 'Progressing'],
    [
      'a change that waits for a restart',
      build('Instance', ['Ready True', 'Prepared True RestartNeeded'], running),
      'Failed',
    ],
    ['missing protection', build('Instance', ['Ready True', 'StandbyFresh False TooOld'], running), 'Failed'],
    ['an OOM kill', build('Instance', ['Ready True', 'Degraded True'], running), undefined],
    ['a failed rollout', build('InstanceSet', ['Ready False', 'Stalled True']), 'Failed'],
    [
      'a volume that waits for its first instance',
      build('StorageVolume', ['Ready False Unused', 'Reconciling True Unused']),
      undefined,
    ],
    [
      'a regular run',
      build('Replicator', ['Ready False Running', 'Reconciling True Running'], copied),
      undefined,
    ],
    ['a run that lags', build('Replicator', ['Ready False Running', 'Fresh False'], copied), 'Failed'],
    ['a link without a status', build('ClusterLink', [], { observedGeneration: undefined }), 'Progressing'],
    [
      'a failover that is not armed',
      build('ClusterLink', ['Ready True', 'FailoverArmed False']),
      'Progressing',
    ],
    ['a network without peers', build('Network', ['Ready True', 'Peered False NoPeers']), undefined],
    ['a pending peer', build('Network', ['Ready True', 'Peered False Pending']), 'Progressing'],
    ['an offline member', build('Member', [], { state: 'Offline' }), 'Failed'],
    ['a member with a stray', build('Member', [], { state: 'Online', strays: [{}] }), undefined],
    [
      'a repository on its way',
      build('GitRepository', ['Ready True', 'Healthy False Progressing']),
      'Progressing',
    ],
    ["a user's kind without conditions", build('Box', [], {}, own), undefined],
    ["a user's kind at work", build('Box', ['Reconciling True'], {}, own), 'Progressing'],
    [
      "a user's kind with an odd status",
      build('Box', [], { conditions: 'fine', observedGeneration: 'x' }, own),
      undefined,
    ],
  ] as const;
  for (const [name, object, want] of cases)
    it(`is ${want ?? 'good'} for ${name}`, () => assert.equal(judgeHealth(object, 0)?.reason, want));
});
