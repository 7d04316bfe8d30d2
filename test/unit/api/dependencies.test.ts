import assert from 'node:assert/strict';
import { bootSettings } from '../../../src/api/defaults.ts';
import type { Instance, InstanceBoot } from '../../../src/api/generated/instance.ts';
import { withDependencyBootPriority, indexDependencies } from '../../../src/api/instance/dependencies.ts';

function order(boots: Readonly<Record<string, InstanceBoot>>): string {
  const all = Object.entries(boots).map(
    ([name, boot]) => ({ metadata: { name, namespace: 'a' }, spec: { boot } }) as Instance,
  );
  const bootOf = withDependencyBootPriority(
    ({ spec }) => bootSettings(spec.boot ?? {}),
    indexDependencies(all),
  );
  return all
    .toSorted((a, b) => bootOf(b).priority - bootOf(a).priority)
    .map(({ metadata }) => metadata.name)
    .join();
}

describe('api/instance/dependencies', () => {
  it('puts an instance after its dependencies, whatever its priority', () => {
    const boots = {
      last: { priority: -1 },
      proxy: { priority: 9, after: ['app'] },
      app: { after: ['db', 'gone'] },
      db: {},
    };
    assert.equal(order(boots), 'db,app,proxy,last');
  });

  it('still orders all instances if their dependencies form a cycle', () => {
    assert.equal(order({ a: { after: ['b'] }, b: { after: ['a'] }, c: {} }), 'c,a,b');
  });
});
