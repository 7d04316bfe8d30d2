import assert from 'node:assert/strict';
import fc from 'fast-check';
import {
  encodeAnnouncement,
  encodeDiscoveryQuery,
  isDiscoveryQuery,
  longestDatagram,
  parseAnnouncement,
} from '../../../src/cli/shared/discovery/discovery-protocol.ts';
import { createPassphrase, normalizePassphrase } from '../../../src/cli/shared/discovery/passphrase.ts';
import { createSessionCipher } from '../../../src/cli/shared/discovery/session-cipher.ts';

describe('cli/discovery', () => {
  it('makes passphrases of four words, and reads them as people type them', () => {
    const made = createPassphrase();
    assert.match(made, /^[a-z]{5}( [a-z]{5}){3}$/);
    assert.equal(normalizePassphrase(made), made);
    assert.equal(normalizePassphrase(`  ${made.toUpperCase().replaceAll(' ', ' - ')}\n`), made);
    assert.notEqual(createPassphrase(), made);
    for (const wrong of [
      '',
      'lusab babad gutih',
      'lusab babad gutih tugab bubab',
      'horse cattle staple battery',
    ]) {
      assert.equal(normalizePassphrase(wrong), undefined, wrong);
    }
  });

  it('decrypts only messages of the same passphrase, session and direction', async function () {
    // Three keys that are slow to derive, on purpose.
    this.timeout(20_000);
    const seal = await createSessionCipher('lusab babad gutih tugab', 'a');
    const sealed = seal.close('to-joiner', { token: 'secret' });
    assert.deepEqual(seal.open('to-joiner', sealed), { token: 'secret' });
    assert.equal(seal.open('to-initiator', sealed), undefined);
    assert.equal(seal.open('to-joiner', sealed.slice(0, -8)), undefined);
    assert.equal(seal.open('to-joiner', ''), undefined);
    for (const other of [
      await createSessionCipher('lusab babad gutih tugad', 'a'),
      await createSessionCipher('lusab babad gutih tugab', 'b'),
    ]) {
      assert.equal(other.open('to-joiner', sealed), undefined);
    }
    assert.equal(Buffer.from(sealed, 'base64').includes('secret'), false);
  });

  it('parses its own datagrams, and ignores foreign datagrams', () => {
    const announcement = { sessionId: 'ab'.repeat(16), name: 'n'.repeat(63), port: 9444 };
    const datagram = encodeAnnouncement(announcement);
    assert.ok(datagram.length <= longestDatagram);
    assert.deepEqual(parseAnnouncement(datagram), announcement);
    assert.equal(parseAnnouncement(encodeDiscoveryQuery()), undefined);
    assert.equal(isDiscoveryQuery(encodeDiscoveryQuery()), true);
    assert.equal(isDiscoveryQuery(Buffer.from('{"version":"2.0"}')), false);
    fc.assert(
      fc.property(fc.uint8Array({ maxLength: 600 }), (bytes) => {
        assert.equal(parseAnnouncement(Buffer.from(bytes)), undefined);
      }),
    );
  });
});
