import assert from 'node:assert/strict';
import { planCgroupMoves } from '../../../../src/hostagent/cgroup/evacuate-service-cgroup.ts';

const unified = '30 24 0:26 / /sys/fs/cgroup rw - cgroup2 cgroup2 rw\n';
const hybrid = `31 30 0:27 / /sys/fs/cgroup/systemd rw - cgroup cgroup rw,name=systemd
32 30 0:28 / /sys/fs/cgroup/freezer rw - cgroup cgroup rw,freezer
`;

describe('hostagent/cgroup/evacuate-service-cgroup', () => {
  it("moves processes out of the service's cgroup with cgroup v2", () => {
    assert.deepEqual(planCgroupMoves(unified, '0::/system.slice/muster.service\n'), [
      { from: '/sys/fs/cgroup/system.slice/muster.service', to: '/sys/fs/cgroup/muster/helpers' },
    ]);
  });

  it('moves only in the v1 hierarchies that systemd manages', () => {
    const moves = planCgroupMoves(hybrid, '2:freezer:/\n1:name=systemd:/system.slice/muster.service\n');
    assert.deepEqual(
      moves.map(({ to }) => to),
      ['/sys/fs/cgroup/systemd/muster/helpers'],
    );
  });

  it('moves nothing out of a login session', () => {
    assert.deepEqual(planCgroupMoves(unified, '0::/user.slice/user-0.slice/session-1.scope\n'), []);
  });
});
