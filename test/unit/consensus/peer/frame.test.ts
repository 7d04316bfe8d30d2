import assert from 'node:assert/strict';

import fc from 'fast-check';

import { encodeFrame, FrameReader } from '../../../../src/consensus/peer/frame.ts';
import {
  decodeEntries,
  decodeFailure,
  decodeRevisions,
  decodeTransaction,
  encodeEntries,
  encodeFailure,
  encodeRevisions,
  encodeTransaction,
  type EncodedMessage,
} from '../../../../src/consensus/peer/messages.ts';
import { ConsensusError } from '../../../../src/consensus/consensus-error.ts';
import { put, remove } from '../../../support/contracts/store-contract.ts';

function through(
  encoded: EncodedMessage,
): readonly [Readonly<Record<string, unknown>> & { kind: 'push' }, Uint8Array] {
  const [frame] = new FrameReader().push(encodeFrame({ kind: 'push', ...encoded.fields }, encoded.payload));
  assert.ok(frame);
  return [{ ...frame.header, kind: 'push' }, frame.payload];
}

describe('consensus/peer/frame', () => {
  it('reads back what was written, however the bytes arrive', () => {
    const frames = fc.array(fc.record({ text: fc.string(), payload: fc.uint8Array() }), { minLength: 1 });
    fc.assert(
      fc.property(frames, fc.integer({ min: 1, max: 40 }), (list, size) => {
        const bytes = Buffer.concat(
          list.map(({ text, payload }) => encodeFrame({ kind: 'push', text }, payload)),
        );
        const reader = new FrameReader();
        const read = [];
        for (let start = 0; start < bytes.length; start += size) {
          read.push(...reader.push(bytes.subarray(start, start + size)));
        }
        assert.deepEqual(
          read.map(({ header, payload }) => ({ text: header['text'], payload: [...payload] })),
          list.map(({ text, payload }) => ({ text, payload: [...payload] })),
        );
      }),
    );
  });

  it('refuses invalid frame lengths', () => {
    assert.throws(() => new FrameReader().push(Buffer.alloc(8, 0xff)));
  });
});

describe('consensus/peer/messages', () => {
  it('encodes and decodes revisions', () => {
    const batch = [
      { revision: 4, transactionId: 'a.1', operations: [put('/ä', 'eins'), remove('/b')] },
      { revision: 5, transactionId: 'a.2', operations: [put('/c', '')] },
    ];
    assert.deepEqual(decodeRevisions(...through(encodeRevisions(batch))), asBytes(batch));
  });

  it('encodes and decodes store entries', () => {
    const entries = [{ key: '/a', revision: 3, value: Buffer.from('x') }];
    assert.deepEqual(decodeEntries(...through(encodeEntries(entries))), asBytes(entries));
  });

  it('encodes and decodes a transaction', () => {
    const transaction = { conditions: [{ key: '/a', revision: 0 }], operations: [put('/a', 'x')], term: 2 };
    const decoded = decodeTransaction(...through(encodeTransaction(transaction, 'run.1')));
    assert.deepEqual(decoded, asBytes({ transaction, transactionId: 'run.1' }));
  });

  it('refuses a transaction ID that is unsafe in an SQL statement', () => {
    const encoded = encodeTransaction({ conditions: [], operations: [] }, `x'); DROP TABLE log; --`);
    assert.throws(() => decodeTransaction(...through(encoded)), /malformed id/);
  });

  const malformed: Readonly<Record<string, Readonly<Record<string, unknown>>>> = {
    'a key that is no text': { conditions: [[7, 0]] },
    'a revision below nothing': { conditions: [['/a', -1]] },
    'a revision that is no whole number': { conditions: [['/a', 0.5]] },
    'a length that takes the same bytes again': {
      operations: [
        ['/a', 3],
        ['/b', -3],
        ['/c', 3],
      ],
    },
    'a term that is no number': { term: 'x' },
    'operations that are no list': { operations: {} },
    'conditions that are absent': { conditions: undefined },
  };
  for (const [name, fields] of Object.entries(malformed)) {
    it(`refuses a transaction with ${name}`, () => {
      const right = { transactionId: 'a.1', conditions: [], operations: [] };
      const encoded = { fields: { ...right, ...fields }, payload: Buffer.from('abcdef') };
      assert.throws(() => decodeTransaction(...through(encoded)), /from a member/);
    });
  }

  it('refuses a truncated payload', () => {
    const { fields } = encodeEntries([{ key: '/a', revision: 3, value: Buffer.from('xyz') }]);
    assert.throws(() => decodeEntries(...through({ fields, payload: Buffer.from('x') })), /truncated frame/);
  });

  it('encodes and decodes a failure with its code', () => {
    const fields = encodeFailure(new ConsensusError('Fenced', 'committing'));
    const failure = decodeFailure({ kind: 'failure', ...fields });
    assert.deepEqual(
      [failure.code, failure.message],
      ['Fenced', '[Fenced] committing (answered by the leader)'],
    );
  });
});

/** Buffers and plain byte arrays are different to `deepEqual`. */
function asBytes(value: unknown): unknown {
  if (value instanceof Uint8Array) return new Uint8Array(value);
  if (Array.isArray(value)) return value.map(asBytes);
  if (typeof value !== 'object' || value === null) return value;
  return Object.fromEntries(Object.entries(value).map(([name, part]) => [name, asBytes(part)]));
}
