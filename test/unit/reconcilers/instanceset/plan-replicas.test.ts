import assert from 'node:assert/strict';
import type { InstanceSet } from '../../../../src/api/generated/instance-set.ts';
import type { Instance } from '../../../../src/api/generated/instance.ts';
import { hashTemplate } from '../../../../src/api/instance/instance-set.ts';
import { retryAnnotation } from '../../../../src/api/instance/set-marks.ts';
import { rolloutSettings } from '../../../../src/api/instance/rollout.ts';
import { planReplicas } from '../../../../src/reconcilers/instanceset/plan-replicas.ts';
import { buildReplicas, buildSet } from '../../../support/controllers/instance-sets.ts';

const inPlace = { updateStrategy: { type: 'InPlace' } } as const;
const byDefault = buildSet({ updateStrategy: { type: undefined } });
const failed = buildSet(inPlace, {
  rollout: { id: 'a', hash: hashTemplate(buildSet()), phase: 'RolledBack' },
});

function summarize(set: InstanceSet, given: string): string {
  const { create, remove, scale, replace, update, restart, surge } = planReplicas(set, buildReplicas(given));
  const afterOf = (changes: typeof update): readonly Instance[] => changes.map(({ after }) => after);
  const name = ({ metadata, spec }: Instance): string =>
    `${metadata.name.slice(4)}${spec.config?.['user.release'] === 'old' ? 'o' : ''}`;
  return Object.entries({
    create,
    remove,
    stop: afterOf(scale).filter(({ spec }) => spec.running === false),
    start: afterOf(scale).filter(({ spec }) => spec.running !== false),
    replace: afterOf(replace),
    update: afterOf(update),
    restart,
    surge,
  })
    .filter(([, list]) => list.length > 0)
    .map(([verb, list]) => `${verb} ${list.map(name).join(' ')}`)
    .join(', ');
}

describe('reconcilers/instanceset/plan-replicas, with three replicas', () => {
  for (const [name, set, given, want] of [
    ['has nothing to do', buildSet(), '0 1 2', ''],
    ['scales', buildSet(), '1 2x 3 4x', 'create 0 2, remove 3'],
    ['replaces on request', buildSet(), '0o 1o 2 3o', 'remove 3o, replace 1 0'],
    ['erases no disk by default', byDefault, '0o 1o 2 3o 4od', 'stop 3o, update 1 0'],
    ['starts a kept replica with the present template', byDefault, '0 1 2od', 'start 2'],
    ['removes a temporary replica by default too', byDefault, '0 1 2 3t', 'remove 3'],
    ['updates in place', buildSet(inPlace), '0o 1o', 'create 2, update 1 0'],
    [
      'only scales while paused',
      buildSet({ paused: true, restartedAt: 'now' }),
      '0o 2 3',
      'create 1o, remove 3',
    ],
    ['only scales after a failure', failed, '0o 1o', 'create 2o'],
    [
      'retries',
      { ...failed, metadata: { name: 'web', annotations: { [retryAnnotation]: 'a' } } },
      '0o 1o 2o',
      'update 2 1 0',
    ],
    [
      'does not retry for a restart',
      { ...failed, spec: { ...failed.spec, restartedAt: 'now' } },
      '0o 1o 2o',
      'restart 2o 1o 0o',
    ],
    ['restarts running ones, once', buildSet({ restartedAt: 'now' }), '0 1z 2r', 'restart 0'],
    [
      'does not restart what it replaces',
      buildSet({ restartedAt: 'now' }),
      '0o 1 2',
      'replace 0, restart 2 1',
    ],
    [
      'surges no more than it replaces',
      buildSet({ updateStrategy: { maxSurge: 3 } }),
      '0o 1o 2',
      'replace 1 0, surge 3 4',
    ],
    [
      'keeps the surge while paused',
      buildSet({ paused: true, updateStrategy: { maxSurge: 1 } }),
      '0o 1o 2 3t 4t',
      'remove 4',
    ],
  ] as const) {
    it(name, () => assert.equal(summarize(set, given), want));
  }

  it("keeps a replica's own settings, and removes those that left the template", () => {
    const set = buildSet({
      ...inPlace,
      replicas: 1,
      template: { spec: { image: 'busybox', resources: { cpus: 2 } } },
    });
    const own = { resources: { memory: '1Gi' }, running: false };
    const { update } = planReplicas(
      set,
      buildReplicas('0o').map((one) => ({ ...one, spec: { ...one.spec, ...own } })),
    );
    assert.deepEqual(update[0]?.after.spec, {
      image: 'busybox',
      resources: { memory: '1Gi', cpus: 2 },
      running: false,
    });
  });

  it('gives each replica its own volumes, and shares the others', () => {
    const devices = Object.fromEntries(
      ['data', 'common'].map((volume) => [volume, { type: 'disk', disk: { volume } }]),
    );
    const volumeClaimTemplates = [{ metadata: { name: 'data' }, spec: { pool: 'fast' } }];
    const { create, volumes } = planReplicas(
      buildSet({ template: { spec: { devices } }, volumeClaimTemplates }),
      [],
    );
    assert.deepEqual(
      volumes.map(({ metadata }) => [metadata.name, metadata.ownerReferences]),
      [0, 1, 2].map((ordinal) => [`data-web-${ordinal}`, undefined]),
    );
    assert.deepEqual(
      Object.values(create[1]?.spec.devices ?? {}).map(({ disk }) => disk?.volume),
      ['data-web-1', 'common'],
    );
  });

  for (const [updateStrategy, want] of [
    [{}, [1, 0]],
    [{ maxUnavailable: '25%', maxSurge: '25%' }, [2, 3]],
    [{ maxUnavailable: '5%' }, [1, 0]],
    [{ maxUnavailable: '5%', maxSurge: 1 }, [0, 1]],
  ] as const) {
    it(`resolves ${JSON.stringify(updateStrategy)} for ten replicas`, () => {
      const { maxUnavailable, maxSurge } = rolloutSettings(buildSet({ replicas: 10, updateStrategy }));
      assert.deepEqual([maxUnavailable, maxSurge], want);
    });
  }
});
