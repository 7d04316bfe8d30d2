import assert from 'node:assert/strict';
import { Readable } from 'node:stream';
import {
  isAbandoned,
  namePartlyReceivedEntry,
  nameSentBaseCopy,
  createStreamTag,
} from '../../../../src/hostagent/storage/transfer/transfer-entries.ts';
import { parseCall, readOffer } from '../../../../src/hostagent/storage/transfer/volume-transfer.ts';
import { neverAborted } from '../../../support/build-objects.ts';

describe('hostagent/storage/transfer/volume-transfer', () => {
  for (const name of ['../other', 'a/b', 'a@b', '.streams', '-rf', '', '*', 'a\n', 7]) {
    it(`refuses ${JSON.stringify(name)} as a name, from either side`, async () => {
      for (const field of ['snapshot', 'tag', 'parent']) {
        assert.throws(
          () => parseCall(JSON.stringify({ kind: 'stream', tag: 'a', [field]: name })),
          /reading a name/,
        );
      }
      await assert.rejects(
        readOffer(() => Readable.from([JSON.stringify({ snapshots: [name] })]), neverAborted),
        /reading a name/,
      );
    });
  }

  it('expires the state kept for a receiver after a day, but never received data', () => {
    const hourMs = 3_600_000;
    const entries = [
      nameSentBaseCopy('web', createStreamTag('a', 0)),
      nameSentBaseCopy('web', createStreamTag('a', 2 * hourMs)),
      namePartlyReceivedEntry('web@a-1'),
      'web@a-1',
    ];
    assert.deepEqual(
      entries.map((entry) => isAbandoned(entry, 25 * hourMs)),
      [true, false, false, false],
    );
  });
});
