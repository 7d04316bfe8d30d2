import assert from 'node:assert/strict';
import type { KubernetesObject } from '../../../src/api/meta.ts';
import { hasSameDesiredState } from '../../../src/runtime/commit.ts';

const before = {
  apiVersion: 'muster.dev/v1alpha1',
  kind: 'Network',
  metadata: { name: 'a', resourceVersion: '1', labels: { x: 'y' } },
  spec: { type: 'bridge' },
};

const rows: readonly { name: string; after: object; isSame: boolean }[] = [
  { name: 'a status that was written meanwhile', after: { ...before, status: { state: 'x' } }, isSame: true },
  {
    name: 'a finalizer that was put on meanwhile',
    after: { ...before, metadata: { ...before.metadata, resourceVersion: '2', finalizers: ['f'] } },
    isSame: true,
  },
  { name: 'another spec', after: { ...before, spec: { type: 'macvlan' } }, isSame: false },
  {
    name: 'another label',
    after: { ...before, metadata: { ...before.metadata, labels: { x: 'z' } } },
    isSame: false,
  },
  { name: 'other data', after: { ...before, data: { a: '1' } }, isSame: false },
];

describe('runtime/is-same-request', () => {
  for (const { name, after, isSame } of rows) {
    it(`treats ${name} as ${isSame ? 'no change' : 'a change'}`, () => {
      assert.equal(hasSameDesiredState(before, after as KubernetesObject), isSame);
    });
  }
});
