import assert from 'node:assert/strict';

import type { KubernetesObject } from '../../../src/api/meta.ts';
import { affectsDependents, hasSpecChanged } from '../../../src/runtime/what-changed.ts';

const pool = (metadata: object = {}, status: object = {}): KubernetesObject => ({
  apiVersion: 'muster.dev/v1alpha1',
  kind: 'StoragePool',
  metadata: { name: 'fast', uid: 'p1', generation: 1, ...metadata },
  status: { members: [{ name: 'n1', state: 'Creating' }], ...status },
});
const condition = (type: string, message: string): object => ({
  conditions: [{ type, status: 'True', reason: 'Referenced', message, lastTransitionTime: '' }],
});

describe('runtime/what-changed', () => {
  const cases = [
    { name: 'a new object', after: pool(), want: { spec: true, news: true } },
    { name: 'an object that is gone', before: pool(), want: { spec: true, news: true } },
    {
      name: 'another wish',
      before: pool(),
      after: pool({ generation: 2 }),
      want: { spec: true, news: true },
    },
    {
      name: 'another object of the name',
      before: pool(),
      after: pool({ uid: 'p2' }),
      want: { spec: true, news: true },
    },
    {
      name: 'what a member has made',
      before: pool(),
      after: pool({}, { members: [{ name: 'n1', state: 'Created' }] }),
      want: { spec: false, news: true },
    },
    {
      name: 'another condition',
      before: pool({}, condition('Ready', 'created on 1 member')),
      after: pool({}, condition('Ready', 'created on 2 members')),
      want: { spec: false, news: true },
    },
    {
      name: 'one more user',
      before: pool({}, condition('InUse', 'used by instance default/a')),
      after: pool(
        { resourceVersion: '7' },
        condition('InUse', 'used by instance default/a, instance default/b'),
      ),
      want: { spec: false, news: false },
    },
    {
      name: 'its first user',
      before: pool(),
      after: pool({}, condition('InUse', 'used by instance default/a')),
      want: { spec: false, news: false },
    },
  ];
  for (const { name, want, ...versions } of cases) {
    it(`finds the objects that ${name} affects`, () => {
      const change = { key: 'fast', ...versions };
      assert.deepEqual({ spec: hasSpecChanged(change), news: affectsDependents(change) }, want);
    });
  }
});
