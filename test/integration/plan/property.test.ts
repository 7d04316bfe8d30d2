import assert from 'node:assert/strict';
import { readSeed } from '../../../scripts/test/seed.ts';
import { isTrue } from '../../../src/api/conditions.ts';
import type { Instance } from '../../../src/api/generated/instance.ts';
import { instances, instanceSets, members as memberKind } from '../../../src/api/generated/resources.ts';
import { shouldRun } from '../../../src/api/instance/should-run.ts';
import type { Plan, PlanChange } from '../../../src/api/plan.ts';
import { resourcePath } from '../../../src/api/resource.ts';
import { listKinds } from '../../../src/manifests/kinds.ts';
import { readKubeconfig } from '../../../src/membership/client/read-kubeconfig.ts';
import { createRandom } from '../../proof/random.ts';
import { createTestClient, type TestClient } from '../../support/apiserver/api-client.ts';
import { neverAborted } from '../../support/build-objects.ts';
import { eventually } from '../../support/eventually.ts';
import { SimMembers } from '../../support/members/sim-members.ts';
import { DisruptionObserver } from '../../support/observers/disruption-observer.ts';
import { listEffects, requestPlan } from '../../support/plan.ts';
import { drawChanges, firstChanges } from '../../support/workloads/random-changes.ts';

const seed = readSeed();
const rounds = Number(process.env['MUSTER_PLAN_ROUNDS'] ?? 30);
const kinds = listKinds([]);

function listNamed({ objects }: Plan): readonly string[] {
  return objects
    .filter(({ kind }) => kind === 'Instance')
    .flatMap(({ name, effects }) =>
      // That erasure comes only with a later stop.
      effects
        .filter(({ message }) => !message.includes('becomes ephemeral'))
        .map(({ type }) => `${name} ${type}`),
    )
    .filter((line) => / (Blocked|Erase|Move|Restart)$/.test(line));
}

function isSettled(instance: Instance): boolean {
  const { metadata, status = {} } = instance;
  if (metadata.deletionTimestamp !== undefined || status.move !== undefined) return false;
  const state = shouldRun(instance) ? 'Running' : 'Stopped';
  return (
    status.observedGeneration === metadata.generation &&
    status.state === state &&
    status.operation === undefined
  );
}

describe(`plan: predictions compared with the cluster's actual behaviour, with seed ${seed}`, function () {
  this.timeout(rounds * 10_000 + 120_000);
  let members: SimMembers;
  let admin: TestClient;
  let observer: DisruptionObserver;

  const listInstances = async () => (await members.api.list(instances, {}, neverAborted)).items;

  /** Returns the refused changes. */
  async function apply(changes: readonly PlanChange[]): Promise<readonly string[]> {
    const refused: string[] = [];
    for (const { action, object } of changes) {
      const resource = kinds.find(object) ?? assert.fail();
      const name = { namespace: 'default', ...(action !== 'Create' && { name: object.metadata.name }) };
      const method = ({ Apply: 'PATCH', Create: 'POST', Delete: 'DELETE', Patch: 'PATCH' } as const)[action];
      const type = action === 'Patch' ? 'application/merge-patch+json' : 'application/json';
      const body = action === 'Delete' ? undefined : object;
      const { code } = await admin.send(method, resourcePath(resource, name), body, { 'content-type': type });
      if (code >= 300) refused.push(object.metadata.name);
    }
    return refused;
  }

  const settle = (named: readonly string[], about: string): Promise<void> =>
    eventually(about, 60_000, async () => {
      const found = await listInstances();
      const seen = observer.look();
      assert.deepEqual(
        named.filter((line) => !seen.includes(line)),
        [],
        'planned, and not seen',
      );
      const sets = (await members.api.list(instanceSets, {}, neverAborted)).items;
      const hosts = (await members.api.list(memberKind, {}, neverAborted)).items;
      for (const { metadata, spec, status = {} } of sets) {
        const isDone = status.observedGeneration === metadata.generation && isTrue(status, 'Ready');
        assert(isDone && status.replicas === spec.replicas, JSON.stringify(status));
      }
      for (const { spec, status } of hosts)
        assert.equal(status?.state, spec.evacuated === true ? 'Evacuated' : 'Online');
      assert.deepEqual(
        found.filter((one) => !isSettled(one)),
        [],
      );
    });

  before(async () => {
    members = await SimMembers.start();
    const access = readKubeconfig(`${members.daemons.dataDir('n1')}/admin.kubeconfig`);
    admin = createTestClient(access.server, access);
    observer = await DisruptionObserver.start(members);
    assert.deepEqual(await apply(firstChanges), []);
    await settle([], 'the first objects');
  });

  after(async () => {
    await observer.close();
    await admin.close();
    await members.daemons[Symbol.asyncDispose]();
  });

  it('names every restart, move, erasure and refusal, and none that does not happen', async () => {
    const random = createRandom(seed);
    const types = new Set<string>();
    for (let round = 1; round <= rounds; round += 1) {
      const evacuated = (await members.api.list(memberKind, {}, neverAborted)).items.find(
        ({ spec }) => spec.evacuated,
      );
      const changes = drawChanges(random, {
        round,
        instances: await listInstances(),
        evacuated: evacuated?.metadata.name,
      });
      const plan = await requestPlan(admin, { changes });
      const named = listNamed(plan);
      const about = `round ${round}: ${JSON.stringify(changes)} planned as ${listEffects(plan).join('; ')}`;
      const refusals = plan.objects.filter(({ effects }) => effects.some(({ type }) => type === 'Refused'));
      assert.deepEqual(
        await apply(changes),
        refusals.map(({ name }) => name),
        about,
      );
      await settle(named, about);
      const seen = observer.take();
      assert.deepEqual(
        seen.filter((line) => !named.includes(line)),
        [],
        `seen, and not planned in ${about}`,
      );
      for (const line of seen) types.add(line.split(' ')[1] ?? '');
    }
    assert.deepEqual([...types].toSorted(), ['Erase', 'Move', 'Restart']);
  });
});
