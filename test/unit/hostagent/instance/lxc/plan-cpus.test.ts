import assert from 'node:assert/strict';
import {
  parseCpuList,
  planCpus,
  type CpuClaim,
} from '../../../../../src/hostagent/instance/lxc/cpus/plan-cpus.ts';

const available = [0, 1, 2, 3];
const plan = (...claims: readonly CpuClaim[]) => Object.fromEntries(planCpus(available, claims));

describe('hostagent/instance/lxc/cpus/plan-cpus', () => {
  it('gives a new container the least used CPUs, and moves no other', () => {
    const found = plan({ name: 'old', current: [0, 2], count: 2 }, { name: 'new', current: [], count: 2 });
    assert.deepEqual(found, { old: [0, 2], new: [1, 3] });
  });

  it('avoids CPUs that the user has pinned a container to, and leaves that one alone', () => {
    assert.deepEqual(plan({ name: 'fixed', current: [0, 1, 3] }, { name: 'a', current: [], count: 1 }), {
      a: [2],
    });
  });

  it('spreads containers that share CPUs while others are idle', () => {
    const found = plan({ name: 'a', current: [0, 1], count: 2 }, { name: 'b', current: [0, 1], count: 2 });
    assert.deepEqual(Object.values(found).flat().toSorted(), available);
  });

  it('moves nothing when no move would even out the CPUs', () => {
    const claims = [0, 0, 1, 2, 3].map((cpu, index) => ({ name: `c${index}`, current: [cpu], count: 1 }));
    assert.deepEqual(plan(...claims), { c0: [0], c1: [0], c2: [1], c3: [2], c4: [3] });
  });

  it('keeps the CPUs of a container that grows, and part of them when it shrinks', () => {
    assert(plan({ name: 'a', current: [3], count: 2 })['a']?.includes(3));
    assert.match(plan({ name: 'a', current: [1, 3], count: 1 })['a']?.join() ?? '', /^[13]$/);
  });

  it('re-pins a container whose cpuset has all CPUs or an offline CPU', () => {
    const found = plan({ name: 'a', current: available, count: 3 }, { name: 'b', current: [7], count: 1 });
    assert.deepEqual(Object.values(found).flat().toSorted(), available);
  });

  it('reads lists of CPUs, and bounds a huge range', () => {
    assert.deepEqual(parseCpuList('0-2,7\n'), [0, 1, 2, 7]);
    assert.deepEqual(parseCpuList('\n'), []);
    assert.equal(parseCpuList('0-4000000000').length, 8_192);
  });
});
