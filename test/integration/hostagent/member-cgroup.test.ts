import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { mkdir } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { MemberCgroup } from '../../../src/hostagent/cgroup/member-cgroup.ts';

describe('hostagent/cgroup/member-cgroup', () => {
  let hierarchy = '';
  beforeEach(() => {
    hierarchy = mkdtempSync(join(tmpdir(), 'cgroups-'));
  });
  afterEach(() => {
    rmSync(hierarchy, { recursive: true });
  });
  const list = (): readonly string[] =>
    readdirSync(hierarchy, { recursive: true, encoding: 'utf8' }).toSorted();
  const open = () => new MemberCgroup('muster/m1', () => Promise.resolve([hierarchy]));

  it("keeps the member's cgroup while a container starts, even if all others stop", async () => {
    const cgroup = open();
    mkdirSync(join(hierarchy, cgroup.of('one')), { recursive: true });
    const gate = Promise.withResolvers<undefined>();
    // As liblxc does it: what is above was there when it looked.
    const start = cgroup.whileStarting(async () => {
      await gate.promise;
      await mkdir(join(hierarchy, cgroup.of('two')));
    });
    await cgroup.remove('one', []);
    gate.resolve(undefined);
    await start;
    assert.deepEqual(list(), ['muster', 'muster/m1', 'muster/m1/two']);
  });

  it("removes the member's cgroup with the last container, and keeps shared parents", async () => {
    const cgroup = open();
    mkdirSync(join(hierarchy, cgroup.of('one'), 'payload'), { recursive: true });
    mkdirSync(join(hierarchy, cgroup.of('two')));
    await cgroup.remove('one', []);
    assert.deepEqual(list(), ['muster', 'muster/m1', 'muster/m1/two']);
    await cgroup.remove('two', []);
    assert.deepEqual(list(), ['muster']);
  });

  it("finds the member's cgroup at a former container's location too", async () => {
    const cgroup = open();
    const known = join(hierarchy, 'elsewhere', cgroup.of('one'));
    mkdirSync(join(known, 'monitor'), { recursive: true });
    await cgroup.remove('one', [known]);
    assert.deepEqual(list(), ['elsewhere', 'elsewhere/muster']);
  });
});
