import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { PassThrough } from 'node:stream';
import { systemClock } from '../../../src/base/clock.ts';
import type { DirectorySpec } from '../../../src/hostagent/device/driver.ts';
import type { GuestAgent } from '../../../src/hostagent/instance/qemu/guest/guest-agent.ts';
import { tmpfsSourceNameOf } from '../../../src/hostagent/instance/qemu/guest/guest-files.ts';
import { GuestMounts, virtiofsTagOf } from '../../../src/hostagent/instance/qemu/guest/guest-mounts.ts';

/** Stands in for virtiofs: a tmpfs with the tag as its source, and a file that names the tag. */
const fakeVirtiofs = 'mount() { command mount -t tmpfs "$5" "$6" && echo "$5" >"$6/mark"; }';

describe("host: the scripts that mount a VM's shared directories", () => {
  let root = '';
  beforeEach(() => (root = mkdtempSync(join(tmpdir(), 'guest-mounts-'))));
  afterEach(() => rmSync(root, { recursive: true }));

  const share = (path: string): DirectorySpec => ({
    type: 'directory',
    id: path,
    base: '/',
    source: '.',
    path: join(root, path),
  });

  /** Collects what the agent is asked to run, and runs it in a mount namespace of its own. */
  function openGuest(fileDirectories: readonly string[] = []) {
    const guest = { scripts: [fakeVirtiofs], devices: [] as DirectorySpec[], deliveries: 0 };
    const open = ({ words }: { readonly words: readonly string[] }) => {
      guest.scripts.push(words[2] ?? '');
      return Promise.resolve({ stdin: new PassThrough(), ended: Promise.resolve(0) });
    };
    const agent = { open } as unknown as GuestAgent; // all that is asked of it
    const files = { repeat: () => void (guest.deliveries += 1) };
    const mounts = new GuestMounts(systemClock, agent, files, () => ({ ...guest, fileDirectories }));
    const look = `grep -F ' ${root}/' /proc/mounts | while read -r _ path _; do cat "$path/mark" || echo hidden; done`;
    return {
      guest,
      async attach(device: DirectorySpec): Promise<void> {
        guest.devices.push(device);
        await mounts.mountAll();
      },
      async detach(device: DirectorySpec): Promise<void> {
        guest.devices = guest.devices.map((one) => (one === device ? { ...one, isCutOff: true } : one));
        await mounts.unmount(device);
      },
      listMounted: (): readonly string[] =>
        execFileSync('unshare', ['--mount', 'sh', '-c', [...guest.scripts, look].join('\n')], {
          encoding: 'utf8',
        })
          .split('\n')
          .filter(Boolean),
    };
  }

  it('keep nested directories mounted when the outer directory is attached and detached', async () => {
    const vm = openGuest();
    const outer = share('srv/');
    const inner = share('srv/in');
    const deep = share('srv/in/deep');
    for (const device of [deep, inner, outer]) await vm.attach(device);
    assert.deepEqual(
      vm.listMounted(),
      [outer, inner, deep].map(({ path }) => virtiofsTagOf(path)),
    );
    await vm.detach(outer);
    assert.deepEqual(
      vm.listMounted(),
      [inner, deep].map(({ path }) => virtiofsTagOf(path)),
    );
    assert.equal(vm.guest.deliveries, 0);
  });

  it('trigger redelivery of injected files when a parent directory is attached or detached', async () => {
    const outer = share('srv');
    const files = join(root, 'srv/secrets');
    const vm = openGuest([files]);
    vm.guest.scripts.push(`mkdir -p ${files}; mount -t tmpfs -o rw ${tmpfsSourceNameOf(files)} ${files}`);
    await vm.attach(outer);
    assert.deepEqual([vm.listMounted(), vm.guest.deliveries], [[virtiofsTagOf(outer.path)], 1]);
    await vm.detach(outer);
    assert.deepEqual([vm.listMounted(), vm.guest.deliveries], [[], 2]);
  });
});
