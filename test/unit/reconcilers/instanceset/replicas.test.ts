import assert from 'node:assert/strict';
import { apiError } from '../../../../src/api/api-error.ts';
import type { Instance } from '../../../../src/api/generated/instance.ts';
import { buildReplica, hashTemplate } from '../../../../src/api/instance/instance-set.ts';
import { replicas, type ReplicasDeps } from '../../../../src/reconcilers/instanceset/replicas.ts';
import { buildCondition, runStep } from '../../../support/build-objects.ts';

function buildSet(count: number, spec: object = { image: 'new' }) {
  const head = { apiVersion: '', kind: 'InstanceSet', metadata: { name: 'web' } };
  return { ...head, spec: { replicas: count, template: { spec } }, status: {} };
}

/** Its number, then `o` of the old template, `!` not ready, `s` stalled, `x` being deleted. */
function build(word: string): Instance {
  const replica = buildReplica(
    buildSet(0, { image: word.includes('o') ? 'old' : 'new' }),
    `web-${parseInt(word)}`,
  );
  const ready = buildCondition('Ready', word.includes('!') ? { status: 'False', message: 'why' } : {});
  if (word.includes('x')) replica.metadata.deletionTimestamp = '2026-01-01T00:00:00Z';
  return {
    ...replica,
    status: { conditions: word.includes('s') ? [ready, buildCondition('Stalled')] : [ready] },
  };
}

async function run(given: string, deps: Partial<ReplicasDeps> = {}) {
  const writes: string[] = [];
  const note =
    (sign: string) =>
    ({ metadata }: Instance) => {
      writes.push(metadata.name.replace('web-', sign));
      return Promise.resolve();
    };
  const listOwned = () => given.split(' ').map(build);
  const outcome = await runStep(replicas, buildSet(3), {
    listOwned,
    exists: () => false,
    create: note('+'),
    remove: note('-'),
    ...deps,
  });
  return [writes.join(' '), outcome];
}

describe('reconcilers/instanceset/replicas, of three', () => {
  for (const [name, given, ...want] of [
    ['rests', '0 1 2', '', 'settled'],
    ['fills gaps at once', '1', '+0 +2', 'waiting: Scaling: has 1 of 3 desired instances'],
    ['deletes the highest, once', '0 1 2 3 4x', '-3', 'waiting: Scaling: has 5 of 3 desired instances'],
    ['replaces the highest first', '0o 1o 2o', '-2', 'waiting: Replacing: replacing web-2'],
    ['waits for the old one to go', '0o 1o 2ox', '', 'waiting: Waiting: web-2 is being deleted'],
    ['replaces none while one is missing', '0o 1o', '+2', 'waiting: Scaling: has 2 of 3 desired instances'],
    ['waits for the new one', '0o 1o 2!', '', 'waiting: Waiting: web-2 is not ready: why'],
    ['halts at a bad template', '0o 1o 2!s', '', 'blocked: InstanceStalled: web-2 is not ready: why'],
    ['replaces a broken one before others', '0o!s 1o 2o', '-0', 'waiting: Replacing: replacing web-0'],
  ] as const) {
    it(name, async () => assert.deepEqual(await run(given), want));
  }

  it("leaves somebody else's instance alone", async () => {
    const outcome = 'waiting: NameTaken: instance web-1 does not belong to this set: rename or delete it';
    assert.deepEqual(await run('0', { exists: (name) => name === 'web-1' }), ['+2', outcome]);
  });

  it('says what a quota refuses', async () => {
    const create = () => Promise.reject(apiError('Forbidden', 'exceeded quota'));
    assert.deepEqual(await run('0', { create }), ['', 'waiting: Refused: exceeded quota']);
  });

  it('knows a template again, in any order of keys and in any release', () => {
    for (const spec of [
      { image: 'a', running: true },
      { running: true, image: 'a' },
    ])
      assert.equal(hashTemplate(buildSet(1, spec)), '7709df7d07');
  });
});
