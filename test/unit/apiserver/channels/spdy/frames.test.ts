import assert from 'node:assert/strict';
import { buildControl, buildData, readHead } from '../../../../../src/apiserver/channels/spdy/frames.ts';

describe('apiserver/channels/spdy/frames', () => {
  const cases = [
    {
      name: 'data that goes on',
      bytes: [0, 0, 0, 5, 0, 0, 1, 0],
      want: { kind: 'data', streamId: 5, isLast: false, length: 256 },
    },
    {
      name: 'the end of a stream',
      bytes: [0x7f, 0xff, 0xff, 0xff, 1, 0, 0, 0],
      want: { kind: 'data', streamId: 0x7fff_ffff, isLast: true, length: 0 },
    },
    {
      name: 'a control frame',
      bytes: [0x80, 3, 0, 1, 0, 0xff, 0xff, 0xff],
      want: { kind: 'control', type: 1, isLast: false, length: 0xff_ffff },
    },
    { name: 'another version', bytes: [0x80, 2, 0, 1, 0, 0, 0, 0], want: undefined },
    { name: 'HTTP', bytes: [...Buffer.from('\x80ET / HT')].slice(0, 8), want: undefined },
  ];
  for (const { name, bytes, want } of cases) {
    it(`reads the head of ${name}`, () => assert.deepEqual(readHead(Buffer.from(bytes)), want));
  }

  it('encodes frames in the format that it decodes', () => {
    assert.deepEqual(
      [...buildData(3, Buffer.from('ab'), { isLast: true })],
      [0, 0, 0, 3, 1, 0, 0, 2, 97, 98],
    );
    assert.deepEqual([...buildControl(6, 7)], [0x80, 3, 0, 6, 0, 0, 0, 4, 0, 0, 0, 7]);
  });
});
