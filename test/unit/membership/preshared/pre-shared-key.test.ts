import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { findKeyProblem } from '../../../../src/membership/client/pre-shared-key.ts';
import {
  proveMessage,
  stretchKey,
  verifyMessage,
  type ProofContext,
} from '../../../../src/membership/preshared/key-proof.ts';

const digest = (seed: number): Buffer => createHash('sha256').update(String(seed)).digest();

describe('membership: the strength of a pre-shared key', () => {
  it('accepts random keys in the usual encodings', () => {
    for (let seed = 0; seed < 500; seed += 1)
      for (const encoding of ['hex', 'base64', 'base64url'] as const)
        assert.equal(findKeyProblem(digest(seed).toString(encoding)), undefined);
  });

  for (const [key, want] of [
    ['', /fewer than 32 characters/],
    [digest(1).toString('hex').slice(0, 31), /fewer than 32 characters/],
    ['ab'.repeat(32), /fewer than 8 different/],
    ['Password1!'.repeat(4), /repetition/],
    ['0123456789abcdefFEDCBA9876543210', /sequence/],
    ['replace-this-with-a-real-key-of-n2', /words/],
    ['correct horse battery staple 12 34', /without spaces/],
    [`${digest(1).toString('hex')}\n${digest(2).toString('hex')}`, /one line/],
    [`ENC[AES256_GCM,data:${digest(1).toString('base64')},type:str]`, /still encrypted/],
    ['x'.repeat(1_025), /more than 1024/],
  ] as const) {
    it(`refuses a key of ${key.length} characters: ${want.source}`, () =>
      assert.match(findKeyProblem(key) ?? '', want));
  }
});

describe('membership: the proof of a pre-shared key', () => {
  it('holds only for its key, connection, purpose, direction and message', async () => {
    const secret = await stretchKey(digest(1).toString('hex'));
    const context: ProofContext = { secret, binding: digest(2), purpose: 'link', direction: 'request' };
    const sent = proveMessage(context, { name: 'n2' });
    assert.deepEqual(verifyMessage(context, sent), { name: 'n2' });
    const others: readonly Partial<ProofContext>[] = [
      { secret: await stretchKey(digest(3).toString('hex')) },
      { binding: digest(4) },
      { purpose: 'join' },
      { direction: 'response' },
    ];
    for (const other of others) assert.equal(verifyMessage({ ...context, ...other }, sent), undefined);
    for (const body of [{ ...sent, message: '{"name":"n3"}' }, { message: sent.message }, null])
      assert.equal(verifyMessage(context, body), undefined);
  });
});
