import type { Instance } from '../../../src/api/generated/instance.ts';
import type { PlanChange } from '../../../src/api/plan.ts';
import type { Random } from '../../proof/random.ts';
import { buildObject } from '../plan.ts';

interface Situation {
  readonly round: number;
  readonly instances: readonly Instance[];
  readonly evacuated: string | undefined;
}

const create = (kind: string, name: string, spec: object): PlanChange => ({
  action: 'Create',
  object: buildObject(kind, name, spec),
});
const patch = (kind: string, name: string, spec: object): PlanChange => ({
  action: 'Patch',
  object: buildObject(kind, name, spec),
});
const remove = (name: string): PlanChange => ({
  action: 'Delete',
  object: buildObject('Instance', name, {}),
});
const usual = { image: 'busybox', profiles: ['default', 'app'] };
const memberNames = ['n1', 'n2', 'n3'];
const setNames = ['replaced', 'kept'];

export const firstChanges: readonly PlanChange[] = [
  create('Profile', 'app', {}),
  create('StoragePool', 'other', { driver: 'dir' }),
  create('InstanceSet', 'replaced', {
    replicas: 2,
    updateStrategy: { type: 'Replace' },
    template: { spec: usual },
  }),
  create('InstanceSet', 'kept', {
    replicas: 2,
    template: { spec: usual },
    updateStrategy: { type: 'InPlace', onFailure: 'Restore' },
  }),
  ...['a', 'b', 'c'].map((name) => create('Instance', name, usual)),
];

/** One to three changes, each to another object. An evacuation comes alone, because its moves would race with the others. */
export function drawChanges(random: Random, situation: Situation): readonly PlanChange[] {
  const { round, instances, evacuated } = situation;
  if (evacuated !== undefined) return [patch('Member', evacuated, { evacuated: false })];
  if (random.next() < 0.1) return [patch('Member', random.pick(['n2', 'n3']), { evacuated: true })];
  const single = instances.filter(({ metadata }) => metadata.ownerReferences === undefined);
  const drawers = [
    ...single.map((instance) => () => drawForInstance(random, instance, round)),
    ...setNames.map((name) => () => drawForSet(random, name, round)),
    () => patch('Profile', 'app', drawSettings(random, round)),
    () => create('Instance', `new${round}`, { ...usual, ephemeral: random.next() < 0.5 }),
  ];
  const drawn = random
    .shuffle(drawers)
    .slice(0, random.between(1, 3))
    .map((draw) => draw());
  // A restart that follows a change of the profile is a matter of timing for a set that rolls out at the same time.
  return drawn.some(({ object }) => object.kind === 'InstanceSet')
    ? drawn.filter(({ object }) => object.kind !== 'Profile')
    : drawn;
}

function drawSettings(random: Random, round: number): object {
  return random.pick([
    { resources: { memory: `${64 + round}Mi` } },
    { resources: { memory: 'much' } },
    { config: { 'environment.ROUND': String(round) } },
    { config: { 'user.round': String(round) } },
  ]);
}

function drawForInstance(
  random: Random,
  { metadata: { name }, spec, status }: Instance,
  round: number,
): PlanChange {
  const change = (fields: object): PlanChange => patch('Instance', name, fields);
  const request = (fields: object): PlanChange =>
    create('Operation', `op${round}-${name}`, { of: { kind: 'Instance', name }, ...fields });
  const pool = spec.moveToPool === 'other' ? 'local' : 'other';
  return random.pick([
    change(drawSettings(random, round)),
    change({ running: spec.running === false }),
    change({ placement: { member: random.pick(memberNames) } }),
    change({ placement: { member: random.pick(memberNames) }, ...drawSettings(random, round) }),
    change({ ephemeral: spec.ephemeral !== true }),
    change({ security: { protectedFromDeletion: spec.security?.protectedFromDeletion !== true } }),
    change({ moveToPool: pool, devices: { root: { type: 'disk', disk: { path: '/', pool } } } }),
    request({ action: 'Restart' }),
    request({ action: 'ForceStop' }),
    request({ action: 'Rebuild', diskID: status?.diskID }),
    remove(name),
  ]);
}

function drawForSet(random: Random, name: string, round: number): PlanChange {
  const template = (): object => ({ template: { spec: drawSettings(random, round) } });
  const replicas = random.between(1, 3);
  return patch(
    'InstanceSet',
    name,
    random.pick([
      template(),
      template(),
      { replicas },
      { replicas, ...template() },
      { template: { metadata: { labels: { round: String(round) } } } },
      { restartedAt: new Date(Date.UTC(2026, 0, round)).toISOString() },
    ]),
  );
}
