import assert from 'node:assert/strict';
import { isApiError } from '../../../src/api/api-error.ts';
import type { Member } from '../../../src/api/generated/member.ts';
import { members } from '../../../src/api/generated/resources.ts';
import { renameAnnotation } from '../../../src/api/names.ts';
import { createClusterApi } from '../../../src/runtime/create-cluster-api.ts';
import type { PatchOptions } from '../../../src/runtime/cluster-api.ts';
import { createRenamingWorld, type RenamingWorld } from '../../support/members/renaming-world.ts';

const { signal } = new AbortController();

describe('apiserver/subresources/peer', function () {
  this.timeout(20_000);
  let world: RenamingWorld;

  beforeEach(async () => {
    world = await createRenamingWorld(0);
  });
  afterEach(() => world[Symbol.asyncDispose]());

  async function patch(
    member: string,
    change: object,
    options: PatchOptions = {},
    speaker = member,
  ): Promise<string> {
    const clusterApi = await world.speaker(speaker);
    try {
      const { metadata } = await clusterApi.mergePatch(
        members,
        { name: member },
        change,
        { ...options, subresource: 'peer' },
        signal,
      );
      return metadata.name;
    } catch (error) {
      assert(isApiError(error));
      return `${error.reason ?? ''}: ${error.message}`;
    }
  }

  async function read(name: string): Promise<Member | undefined> {
    return (await world.speaker('n1')).get(members, { name }, signal);
  }

  it('renames a peer and its Member in one write', async () => {
    const annotations = { [renameAnnotation]: 'west', note: 'kept' };
    const speaker = await world.speaker('n2');
    const before = await speaker.mergePatch(
      members,
      { name: 'n2' },
      { metadata: { annotations } },
      {},
      signal,
    );
    const { revision } = world.api.store;
    assert.equal(await patch('n2', { name: 'west' }), 'west');
    assert.equal(world.api.store.revision, revision + 1);
    assert.equal(await read('n2'), undefined);
    const after = await read('west');
    assert.deepEqual(after?.metadata.annotations, { note: 'kept' });
    assert.notEqual(after.metadata.uid, before.metadata.uid);
    assert.equal(after.metadata.creationTimestamp, before.metadata.creationTimestamp);
    const said = after.status?.conditions?.map(({ type, status }) => `${type} ${status}`);
    assert.deepEqual([after.spec, after.status?.id, said], [before.spec, '77', ['Renamed Unknown']]);
    const { name, formerName } = world.peers.findById('77') ?? {};
    assert.deepEqual([name, formerName], ['west', 'n2']);
  });

  it('preserves a concurrent update of the Member', async () => {
    const speaker = await world.speaker('n1');
    const say = (): Promise<boolean> =>
      speaker
        .mergePatch(
          members,
          { name: 'n2' },
          { status: { message: 'said' } },
          { subresource: 'status' },
          signal,
        )
        .then(
          () => true,
          () => false,
        );
    const [isSaid] = await Promise.all([say(), patch('n2', { name: 'west' })]);
    assert.equal((await read('west'))?.status?.message, isSaid ? 'said' : undefined);
    assert.equal(await read('n2'), undefined);
  });

  it('refuses a name that a Member, a peer or a rename in progress holds', async () => {
    const taken = 'AlreadyExists: the cluster already has a member named';
    assert.equal(await patch('n2', { name: 'n1' }), `${taken} n1`);
    const declared = { apiVersion: members.apiVersion, kind: members.kind, metadata: { name: 'n3' } };
    const speaker = await world.speaker('n1');
    await speaker.create(members, { ...declared, spec: { address: 'n3:8443' } }, signal);
    assert.equal(await patch('n2', { name: 'n3' }), `${taken} n3`);
    assert.equal(await patch('n2', { name: 'west' }), 'west');
    assert.equal(await patch('n1', { name: 'n2' }), `${taken} n2`);
    assert.match(await patch('west', { name: 'east' }), /^Conflict: member west is being renamed/);
    assert.equal(await patch('west', { formerName: null }, {}, 'n1'), 'west');
    assert.equal(await patch('n1', { name: 'n2' }), 'n2');
  });

  it('publishes a new address to the peers once the spec has it', async () => {
    assert.match(
      await patch('n2', { address: 'n2:9' }),
      /^Conflict: .* its spec now has the address n2:8443$/,
    );
    const speaker = await world.speaker('n2');
    await speaker.mergePatch(members, { name: 'n2' }, { spec: { address: 'n2:9' } }, {}, signal);
    assert.equal(await patch('n2', { address: 'n2:9' }), 'n2');
    assert.equal(world.peers.findById('77')?.address, 'n2:9');
  });

  it('changes nothing in a dry run', async () => {
    // The server's own controllers may write something else meanwhile.
    const speaker = await world.speaker('n2');
    const before = await speaker.get(members, { name: 'n2' }, signal);
    assert.equal(await patch('n2', { name: 'west' }, { isDryRun: true }), 'west');
    assert.match(await patch('n2', { name: 'n1' }, { isDryRun: true }), /^AlreadyExists/);
    assert.deepEqual(await speaker.get(members, { name: 'n2' }, signal), before);
    assert.equal(world.peers.findByName('west'), undefined);
  });

  it('is allowed only to the member itself, not even to an administrator', async () => {
    assert.match(
      await patch('n2', { name: 'west' }, {}, 'n1'),
      /^Forbidden: .* only the member itself changes its name and address/,
    );
    const agent = await world.api.tlsFor('system:member:n2', ['system:members']);
    for (const tls of [world.api.adminTls, agent]) {
      const clusterApi = createClusterApi({ server: world.api.url, ...tls });
      const asked = clusterApi.mergePatch(
        members,
        { name: 'n2' },
        { name: 'west' },
        { subresource: 'peer' },
        signal,
      );
      await assert.rejects(asked, (error) => isApiError(error, 'Forbidden'));
      await clusterApi.close();
    }
  });

  const wrong: readonly (readonly [object, RegExp])[] = [
    [{ name: 'West!' }, /^BadRequest: "West!" is not a valid member/],
    [{ name: null }, /^BadRequest: a patch of a peer may only set name and address/],
    [{ address: 7 }, /^BadRequest: a patch of a peer/],
    [{ publicKeySha256: 'mine' }, /^BadRequest: a patch of a peer/],
    [{ formerName: 'n1' }, /^BadRequest: a patch of a peer/],
  ];
  for (const [change, want] of wrong) {
    it(`refuses ${JSON.stringify(change)}`, async () => {
      assert.match(await patch('n2', change), want);
    });
  }

  it('refuses a member that was removed', async () => {
    assert.match(await patch('n9', { name: 'west' }), /^NotFound/);
  });
});
