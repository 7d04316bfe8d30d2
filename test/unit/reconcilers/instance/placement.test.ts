import assert from 'node:assert/strict';
import type { Instance } from '../../../../src/api/generated/instance.ts';
import { instancePlacementStep } from '../../../../src/reconcilers/instance/placement.ts';
import { buildCondition, buildInstance, runStep, type Differences } from '../../../support/build-objects.ts';
import { buildHost, createPlacementWorld } from '../../../support/controllers/placement-world.ts';

const stray = { id: 'x', namespace: 'default', name: 'lost', state: 'Running', reason: 'Replaced' } as const;
const from = (name: string) => ({ kind: 'Snapshot', name }) as const;

function start() {
  const world = createPlacementWorld([
    buildHost('a'),
    buildHost('b', { spec: { scheduling: 'manual' }, status: { strays: [stray] } }),
  ]);
  const run = async (differences: Differences<Instance>) => {
    const draft = buildInstance('web', differences);
    world.instances.put(structuredClone(draft));
    const outcome = await runStep(instancePlacementStep, draft, {
      findPlace: world.findPlace,
      findStray: (one) => world.ledger.findStray(one),
      listUnreported: () => world.ledger.listUnreported(),
      findUnfinished: ({ metadata }) => (metadata.name === 'early' ? 'network lan' : undefined),
      assume: world.assumed.assume,
      memberOfSnapshot: (name) => (name === 'on-b' ? 'b' : undefined),
    });
    return { outcome, status: draft.status };
  };
  return { world, run };
}

describe('reconcilers/instance/placement', () => {
  const passedOver = [
    { reason: 'accepts only instances that target it by name', suitable: false, members: ['b'], count: 1 },
  ];

  it('writes the member, a new epoch and the reasons', async () => {
    assert.deepEqual(await start().run({}), {
      outcome: 'settled: Placed: on member a; b accepts only instances that target it by name',
      status: { member: 'a', epoch: 1, placement: { member: 'a', passedOver } },
    });
  });

  const cases: readonly (readonly [string, Differences<Instance>, RegExp])[] = [
    [
      'leaves a placed one where it is',
      { status: { member: 'z', placement: { member: 'a', passedOver } } },
      /^settled: Placed: on member z$/,
    ],
    ['goes to the member of its snapshot', { spec: { from: from('on-b') } }, /on member b$/],
    ['waits for a network that is being created', { name: 'early' }, /^waiting: Waiting: .* network lan$/],
    [
      'does not wait with a named member',
      { name: 'early', spec: { placement: { member: 'a' } } },
      /on member a$/,
    ],
    ['waits for that snapshot', { spec: { from: from('other') } }, /^blocked: SnapshotNotReady/],
    [
      'is copied to the member that it names',
      { spec: { from: from('on-b'), placement: { member: 'a' } } },
      /on member a$/,
    ],
    [
      'makes no second one while a host has the one that was lost',
      { name: 'lost' },
      /^waiting: NameTaken: member b has/,
    ],
  ];
  for (const [name, given, want] of cases) {
    it(name, async () => {
      assert.match((await start().run(given)).outcome, want);
    });
  }

  it('places no new instance until every member has reported its orphaned instances, unless overridden', async () => {
    const { world, run } = start();
    const put = (annotations = {}): void => {
      const member = buildHost('c');
      member.metadata.annotations = annotations;
      member.status?.conditions?.push(buildCondition('Strays', { status: 'Unknown' }));
      world.ledger.putMember('c', member);
    };
    put();
    assert.match((await run({})).outcome, /^waiting: MembersNotReported: .* reported since: c\./);
    assert.match((await run({ status: { epoch: 1 } })).outcome, /^settled/);
    put({ 'muster.dev/assume-no-strays': 'true' });
    assert.match((await run({})).outcome, /^settled/);
  });

  it('counts a placement immediately, until it is withdrawn or its instance is deleted', async () => {
    const { world, run } = start();
    const place = async (name: string) =>
      (await run({ name, spec: { resources: { memory: '5Gi' } } })).status.member;
    assert.deepEqual([await place('one'), await place('two')], ['a', undefined]);
    world.assumed.forget('default/one');
    assert.deepEqual([await place('two'), await place('one')], ['a', undefined]);
    world.instances.remove('default/two');
    assert.equal(await place('one'), 'a');
  });
});
