import assert from 'node:assert/strict';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { runCommand } from '../../../scripts/lab/run-command.ts';

// The real ioctl would freeze the file systems of this host, so the program prints the calls instead.
const harness = String.raw`
#include <linux/fs.h>
#include <mntent.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>
int freeze_file_systems(int most_ms);
static const char *table;
FILE *__wrap_setmntent(const char *path, const char *mode) { return fopen(table, mode); }
bool write_all(int fd, const void *bytes, size_t length) { return true; }
int __wrap_ioctl(int fd, unsigned long request, int argument)
{
  char link[64], target[4096] = "";
  snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
  if (readlink(link, target, sizeof target - 1) < 0) return -1;
  printf("%s %s\n", request == FIFREEZE ? "freeze" : "thaw", strrchr(target, '/') + 1);
  return 0;
}
int main(int count, char **words) { table = words[1]; return freeze_file_systems(0); }
`;

describe('muster-guest: freeze', function () {
  this.timeout(60_000);
  let directory = '';
  before(async () => (directory = await mkdtemp(path.join(tmpdir(), 'muster-freeze-'))));
  after(() => rm(directory, { recursive: true }));

  it('freezes a loop device before the file system of its file, even if that has a later bind mount', async () => {
    const inside = (name: string): string => path.join(directory, name);
    const mounts = Object.entries({ root: '/dev/vda1', loop: '/dev/loop0', bind: '/dev/vda1' });
    for (const [name] of mounts) await mkdir(inside(name));
    const table = mounts.map(([name, device]) => `${device} ${inside(name)} ext4 rw 0 0\n`);
    await writeFile(inside('mounts'), table.join(''));
    const source = path.join(import.meta.dirname, '../../../native/muster-guest/freeze.c');
    const flags = ['-Wl,--wrap=ioctl,--wrap=setmntent', '-o', inside('freeze')];
    await runCommand('cc', [...flags, source, '-x', 'c', '-'], { input: harness });
    assert.equal(
      await runCommand(inside('freeze'), [inside('mounts')]),
      'freeze loop\nfreeze root\nthaw root\nthaw loop\n',
    );
  });
});
