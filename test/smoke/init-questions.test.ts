import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdir, rm, writeFile } from 'node:fs/promises';
import path from 'node:path';

import { buildBusyboxImage } from '../../scripts/build-image.ts';
import { ensureHub, ensureMemberNetwork } from '../../scripts/lab/host-network.ts';
import { createLab } from '../../scripts/lab/lab.ts';
import { onHostOf } from '../../scripts/lab/member-process.ts';
import { musterProgram } from '../../scripts/lab/musterd-program.ts';
import { identifyProcess } from '../../scripts/lab/processes.ts';
import { runCommand } from '../../scripts/lab/run-command.ts';
import type { LabMember } from '../../scripts/lab/spec.ts';
import { claimDirectory, type ClaimedDirectory } from '../support/claim-directory.ts';
import { runMuster } from '../support/clients/run-muster.ts';
import { kubectlPath } from '../support/cluster.ts';
import { eventually } from '../support/eventually.ts';
import { assertNothingLeft } from '../support/observers/host-state.ts';

const key = 'consumer:token:unseen';

/** Types the answers at a real terminal, each to the question that contains its words; all others get an empty one. */
async function answerInit(member: LabMember, answers: Readonly<Record<string, string>>): Promise<string> {
  await mkdir(path.dirname(member.dataDirectory), { recursive: true, mode: 0o711 });
  const command = onHostOf(member, [...musterProgram(), 'init', '--data-dir', member.dataDirectory]);
  const terminal = spawn('script', ['--quiet', '--return', '--command', command.join(' '), '/dev/null']);
  let shown = '';
  let unanswered = '';
  terminal.stdout.on('data', (chunk: Buffer) => {
    shown += chunk.toString();
    unanswered += chunk.toString();
    const question = unanswered.split('\n').at(-1) ?? '';
    if (!/: (\W\[\d+G)?$/.test(question)) return;
    unanswered = '';
    terminal.stdin.write(`${Object.entries(answers).find(([part]) => question.includes(part))?.[1] ?? ''}\r`);
    if (shown.includes('That failed')) terminal.kill();
  });
  const [code] = (await once(terminal, 'close')) as [number | null];
  // The member outlives the command; the lab has to know it to end it.
  const pid = /started as process (\d+)/.exec(shown)?.[1];
  if (pid !== undefined) await writeFile(member.pidFile, JSON.stringify(await identifyProcess(Number(pid))));
  assert.equal(code, 0, shown);
  return shown;
}

describe('smoke: the questions of muster init, at a terminal', function () {
  this.timeout(300_000);
  let claim: ClaimedDirectory;
  let lab: ReturnType<typeof createLab>;
  const readEnv = () => ({
    ...process.env,
    HOME: claim.directory,
    KUBECONFIG: path.join(lab.member(1).dataDirectory, 'admin.kubeconfig'),
  });
  const muster = (line: string) => runMuster({ kubectlEnv: readEnv() }, line.split(' '));
  const kubectl = (line: string) => runCommand(kubectlPath, line.split(' '), { env: readEnv() });
  const ip = (number: number, line: string) =>
    runCommand('ip', ['-n', lab.member(number).namespace, ...line.split(' ')]);

  before(async () => {
    claim = await claimDirectory('ask');
    lab = createLab({ name: 'ask', directory: path.join(claim.directory, 'members') });
    await lab.purge();
    await mkdir(claim.directory, { recursive: true, mode: 0o711 });
    await ensureHub(lab.spec);
    for (const number of [1, 2]) {
      await ensureMemberNetwork(lab.spec, lab.member(number));
      await ip(number, `link add lan${number} up type bridge`);
    }
  });

  after(async () => {
    const members = await lab.listMembers();
    await lab.purge();
    await assertNothingLeft(lab.spec, members);
    await rm(claim.directory, { recursive: true, force: true });
    await claim.release();
  });

  it('creates a cluster interactively with btrfs in a file and an existing bridge, and stores the MAAS key', async () => {
    const shown = await answerInit(lab.member(1), {
      'member name': 'n1',
      'storage backend': 'btrfs',
      subvolume: 'no',
      'Size in GiB': '1',
      'connect to a MAAS': 'yes',
      'host in MAAS': 'rack-1',
      'URL of': 'https://maas.example/MAAS',
      'API key': key,
      'use an existing bridge': 'yes',
      'Name of the existing bridge': 'lan1',
      'cached images': 'no',
    });
    assert(!shown.includes(key));
    assert.equal(atob(await kubectl('get secret maas -n muster-system -o jsonpath={.data.key}')), key);
    assert.match(await kubectl('get member n1 -o yaml'), /maas-machine: rack-1/);
    assert.equal(await muster('cluster get images.auto_update_interval'), '0\n');
  });

  it('prompts a joining host for its pool source and parent interface', async () => {
    const token = (await muster('cluster add n2 --quiet')).trim();
    const shown = await answerInit(lab.member(2), {
      joining: 'yes',
      'join token': token,
      '"parent"': 'lan2',
    });
    assert.match(shown, /Choose "source" property for storage pool "local"/);
    await eventually('the pool on both', 60_000, async () => {
      assert.match(await muster('storage info local'), /: btrfs[^]*n1 +Created .* 1\.00GiB[^]*n2 +Created/);
    });
  });

  it('runs a container on the joined member, on btrfs and its existing bridge', async () => {
    const image = path.join(claim.directory, 'busybox.tar');
    await buildBusyboxImage(image);
    await muster(`image import ${image} --alias busybox`);
    await muster('launch busybox web --target n2 --no-wait');
    await eventually('it runs', 90_000, async () => {
      assert.match(await muster('exec web -- cat /proc/mounts'), /^\/dev\/loop\d+ \/ btrfs/m);
    });
    assert.match(await ip(2, 'link show master lan2'), /state UP/);
  });
});
