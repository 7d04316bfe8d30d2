import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { isApiError } from '../../../../src/api/api-error.ts';
import { parseRotationRequest } from '../../../../src/membership/authority/authority-routes.ts';
import { createCaRotationControl } from '../../../../src/membership/authority/authority-control.ts';
import {
  beginRotation,
  cancelRotation,
  type ChangeRotationDeps,
} from '../../../../src/membership/authority/change-rotation.ts';
import { rotationWithoutKeys } from '../../../../src/membership/authority/rotation-record.ts';
import { openStoredRotation } from '../../../../src/membership/authority/stored-rotation.ts';
import { createAuthority, type KeyedCertificate } from '../../../../src/membership/pki/certificates.ts';
import { createPrivateKeyPem } from '../../../../src/membership/pki/keys.ts';
import type { NextRotationAction } from '../../../../src/reconcilers/cluster/ca-rotation.ts';
import { createInMemoryStore } from '../../../support/consensus/in-memory-store.ts';
import { FakeClock } from '../../../support/fake-clock.ts';

const { signal } = new AbortController();
const dayMs = 24 * 3_600_000;

async function found(): Promise<KeyedCertificate> {
  const keyPem = createPrivateKeyPem();
  return { keyPem, certPem: await createAuthority('c1', keyPem, Date.UTC(2026, 0, 1)) };
}

async function buildWorld() {
  const store = createInMemoryStore();
  const clock = new FakeClock();
  const authority = await found();
  const record = openStoredRotation(store);
  const deps: ChangeRotationDeps = { record, authority, clock };
  const read = () => {
    const { exchange } = record.read();
    assert(exchange !== undefined);
    return exchange;
  };
  const advance = (move: NextRotationAction, term = 1, from = rotationWithoutKeys(read())) =>
    createCaRotationControl(record, { peers: { list: () => [] }, term, clock }).advanceRotation(
      from,
      move,
      signal,
    );
  return { deps, store, clock, authority, read, advance };
}

async function refusalOf(doing: Promise<unknown>): Promise<string> {
  try {
    await doing;
    return 'accepted';
  } catch (error) {
    assert(isApiError(error));
    return error.message;
  }
}

describe('membership/authority/change-rotation', () => {
  it('creates a new CA with the same name and a new key, and retires the former in 30 days', async () => {
    const { deps, clock, authority } = await buildWorld();
    const { step, endsAt, newCert, formerCert, keys } = await beginRotation(deps, undefined, signal);
    assert.equal(step, 'Trusted');
    assert.equal(Date.parse(endsAt), Math.floor((clock.now() + 30 * dayMs) / 1_000) * 1_000);
    assert.equal(formerCert, authority.certPem);
    const made = new X509Certificate(newCert);
    const own = new X509Certificate(authority.certPem);
    assert.equal(made.subject, own.subject);
    assert(!made.publicKey.equals(own.publicKey));
    assert.equal(keys?.former, authority.keyPem);
  });

  it('continues an existing rotation, and changes its date on request', async () => {
    const { deps, clock, advance } = await buildWorld();
    const first = await beginRotation(deps, undefined, signal);
    assert.deepEqual(await beginRotation(deps, undefined, signal), first);
    await advance('Signing');
    const hurried = await beginRotation(deps, 0, signal);
    assert.deepEqual([hurried.step, hurried.newCert], ['Signing', first.newCert]);
    assert(Date.parse(hurried.endsAt) <= clock.now());
  });

  it('drops the keys when it has finished, and starts a new rotation only from the current CA', async () => {
    const { deps, read, advance } = await buildWorld();
    await beginRotation(deps, 0, signal);
    for (const move of ['Signing', 'Ended'] as const) await advance(move);
    assert.match(await refusalOf(beginRotation(deps, 0, signal)), /a member is missing/);
    assert.equal((await beginRotation(deps, undefined, signal)).step, 'Ended');
    const { keys, newCert } = read();
    assert(keys !== undefined);
    await advance('finish');
    const done = read();
    assert(done.finishedAt !== undefined && !JSON.stringify(done).includes('PRIVATE'));
    assert.match(await refusalOf(beginRotation(deps, 0, signal)), /has not finished the last CA rotation/);
    const followed = { ...deps, authority: { certPem: newCert, keyPem: keys.new } };
    assert.equal((await beginRotation(followed, 0, signal)).formerCert, newCert);
  });

  it('rolls back from the first two steps, and from no other', async () => {
    for (const before of [[], ['Signing']] as const) {
      const { deps, advance } = await buildWorld();
      assert.equal(await refusalOf(cancelRotation(deps, signal)), 'no CA rotation is in progress');
      await beginRotation(deps, 0, signal);
      for (const move of before) await advance(move);
      assert.equal((await cancelRotation(deps, signal)).step, 'Returning');
      assert.equal((await cancelRotation(deps, signal)).step, 'Returning');
      assert.match(
        await refusalOf(beginRotation(deps, 0, signal)),
        /it was cancelled, and members are rolling back/,
      );
      for (const move of ['Canceled', 'finish'] as const) await advance(move);
      assert.equal((await beginRotation(deps, 0, signal)).step, 'Trusted');
    }
    const { deps, advance } = await buildWorld();
    await beginRotation(deps, 0, signal);
    for (const move of ['Signing', 'Ended'] as const) await advance(move);
    assert.match(await refusalOf(cancelRotation(deps, signal)), /cannot be cancelled/);
  });

  it('takes a step once, and only for the leader', async () => {
    const { deps, read, advance } = await buildWorld();
    await beginRotation(deps, 0, signal);
    const from = rotationWithoutKeys(read());
    await advance('Signing');
    await advance('Signing', 1, from);
    assert.equal(read().step, 'Signing');
    await assert.rejects(advance('Ended', 7), /\[(Fenced|NotLeader)\]|term/);
    assert.equal(read().step, 'Signing');
  });

  const wrong: readonly (readonly [string, RegExp])[] = [
    ['', /the body must be/],
    ['[1]', /unknown field "0"/],
    ['{"action":"stop"}', /the body must be/],
    ['{"action":"begin","endsInSeconds":-1}', /an integer from 0 to/],
    ['{"action":"begin","endsInSeconds":1.5}', /an integer from 0 to/],
    ['{"action":"begin","endsInSeconds":"30d"}', /an integer from 0 to/],
    ['{"action":"cancel","endsInSeconds":5}', /the body must be/],
    ['{"action":"begin","key":"x"}', /unknown field "key"/],
  ];
  for (const [body, want] of wrong) {
    it(`refuses ${body === '' ? 'an empty body' : body}`, () => {
      assert.throws(() => parseRotationRequest(Buffer.from(body)), want);
    });
  }

  it('parses a valid request', () => {
    const read = (body: object) => parseRotationRequest(Buffer.from(JSON.stringify(body)));
    assert.deepEqual(read({ action: 'begin' }), { action: 'begin' });
    assert.deepEqual(read({ action: 'begin', endsInSeconds: 0 }), { action: 'begin', endsInSeconds: 0 });
    assert.deepEqual(read({ action: 'cancel' }), { action: 'cancel' });
  });
});
