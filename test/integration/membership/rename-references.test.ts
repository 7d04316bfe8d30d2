import assert from 'node:assert/strict';
import { configMaps } from '../../../src/api/builtin.ts';
import { instances, members, storagePools } from '../../../src/api/generated/resources.ts';
import { silentLogger } from '../../../src/base/logger.ts';
import type { ClusterApi } from '../../../src/runtime/cluster-api.ts';
import { renameReferences, type RenamingDeps } from '../../../src/membership/renaming/rename-references.ts';
import { createRenamingWorld, type RenamingWorld } from '../../support/members/renaming-world.ts';

const { signal } = new AbortController();
const subresource = 'peer' as const;

/** A process that is killed instead of its write number `limit`, or right after it. */
function killAt(clusterApi: RenamingDeps['clusterApi'], limit: number, isWritten: boolean) {
  let writes = 0;
  const write = async <T>(request: () => Promise<T>): Promise<T> => {
    writes += 1;
    const number = writes;
    if (number < limit) return request();
    if (number === limit && isWritten) await request();
    throw new Error('killed');
  };
  const killed: RenamingDeps['clusterApi'] = {
    list: (...asked) => clusterApi.list(...asked),
    apply: (...asked) => write(() => clusterApi.apply(...asked)),
    delete: (...asked) => write(() => clusterApi.delete(...asked)),
    mergePatch: (...asked) => write(() => clusterApi.mergePatch(...asked)),
  };
  return killed;
}

describe('membership/renaming: the objects that name a member', function () {
  this.timeout(60_000);
  let world: RenamingWorld;
  /** Any member may do it. */
  let clusterApi: ClusterApi;
  /** The name that the member with the id 77 has. */
  let present = 'n2';

  before(async () => {
    world = await createRenamingWorld();
    clusterApi = await world.speaker('n1');
  });
  after(() => world[Symbol.asyncDispose]());

  const depsWith = (by: RenamingDeps['clusterApi'] = clusterApi): RenamingDeps => ({
    clusterApi: by,
    peers: world.peers,
    logger: silentLogger,
  });

  /** The step that gives the member its name. Answers the one that it had. */
  async function takeName(name: string): Promise<string> {
    const itself = await world.speaker(present);
    await itself.mergePatch(members, { name: present }, { name }, { subresource }, signal);
    const former = present;
    present = name;
    return former;
  }

  async function listInventories(): Promise<readonly string[]> {
    const { items } = await clusterApi.list(configMaps, { namespace: 'muster-system' }, signal);
    return items.map(({ metadata }) => metadata.name);
  }

  async function assertFinished(former: string): Promise<void> {
    assert.deepEqual([await world.countNaming(former), await world.countNaming(present)], [0, 7]);
    assert.deepEqual(await listInventories(), [`manifests-${present}-0a1b`]);
    assert.equal(world.peers.findById('77')?.formerName, undefined);
    assert.equal(world.peers.findByName(former), undefined);
  }

  it("all get the member's new name, which frees the former one", async () => {
    assert.equal(await world.countNaming('n2'), 7);
    const former = await takeName('west');
    await renameReferences(depsWith(), '77', signal);
    await assertFinished(former);
    const { revision } = world.api.store;
    await renameReferences(depsWith(), '77', signal);
    await renameReferences(depsWith(), '9', signal);
    assert.equal(world.api.store.revision, revision, '; pass --again to rotate it again');
  });

  it('keep their field managers, except for the name itself', async () => {
    const pool = (await clusterApi.list(storagePools, {}, signal)).items[0];
    const owners = (pool?.metadata.managedFields ?? []) as { manager: string; fieldsV1: object }[];
    const ownersOf = (field: string): readonly string[] =>
      owners.filter(({ fieldsV1 }) => JSON.stringify(fieldsV1).includes(field)).map(({ manager }) => manager);
    assert.deepEqual(
      [ownersOf('f:driver'), new Set(ownersOf('west')), ownersOf('n2')],
      [['muster'], new Set(['muster-rename']), []],
    );
  });

  it('resume after a kill at any write, while both names stay reserved', async () => {
    let kills = 0;
    for (const isWritten of [false, true]) {
      for (let limit = 1; ; limit += 1) {
        const former = await takeName(`w${isWritten ? 'a' : 'b'}${limit}`);
        const isKilled = await renameReferences(
          depsWith(killAt(clusterApi, limit, isWritten)),
          '77',
          signal,
        ).then(
          () => false,
          () => true,
        );
        if (!isKilled) break;
        kills += 1;
        if (world.peers.findById('77')?.formerName !== undefined) {
          const ids = [former, present].map((name) => world.peers.findByName(name)?.id);
          assert.deepEqual(ids, ['77', '77']);
        }
        await renameReferences(depsWith(), '77', signal);
        await assertFinished(former);
      }
    }
    assert.ok(kills > 25, `${kills} kills`);
  });

  it('are updated correctly by two concurrent runs, beside other writers', async () => {
    const former = await takeName('east');
    const place = (index: number) => ({ namespace: 'default', name: `on-n2-${index}` });
    const labels = { changed: 'yes' };
    const writing = [0, 1].map((index) =>
      clusterApi.mergePatch(instances, place(index), { metadata: { labels } }, {}, signal),
    );
    const renaming = [1, 2].map(() => renameReferences(depsWith(), '77', signal));
    await Promise.all([...renaming, ...writing]);
    await assertFinished(former);
    assert.deepEqual((await clusterApi.get(instances, place(1), signal))?.metadata.labels, labels);
  });

  it('overwrite objects left by an earlier member that had the new name', async () => {
    const metadata = { name: 'manifests-south-0a1b', namespace: 'muster-system' };
    const left = { apiVersion: 'v1', kind: 'ConfigMap', metadata, data: { 'inventory.json': '{"old":[]}' } };
    await clusterApi.create(configMaps, left, signal);
    const former = await takeName('south');
    await renameReferences(depsWith(), '77', signal);
    await assertFinished(former);
    assert.equal((await clusterApi.get(configMaps, metadata, signal))?.data?.['inventory.json'], '{}');
  });

  it('keep the former name if they are immutable, and do not block the update of other objects', async () => {
    const former = await takeName('north');
    const stubborn: RenamingDeps['clusterApi'] = {
      list: (...asked) => clusterApi.list(...asked),
      apply: (...asked) => clusterApi.apply(...asked),
      delete: (...asked) => clusterApi.delete(...asked),
      mergePatch: (resource, name, ...asked) =>
        // As one is refused whose other fields are not valid any more.
        name.name === 'on-n2-0'
          ? clusterApi.mergePatch(resource, name, { spec: { image: 7 } }, {}, signal)
          : clusterApi.mergePatch(resource, name, ...asked),
    };
    await renameReferences(depsWith(stubborn), '77', signal);
    assert.deepEqual([await world.countNaming(former), await world.countNaming('north')], [1, 6]);
    assert.equal(world.peers.findByName(former), undefined);
  });
});
