import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import path from 'node:path';
import { promisify } from 'node:util';
import { buildBusyboxImage } from '../../../scripts/build-image.ts';
import { musterProgram } from '../../../scripts/lab/musterd-program.ts';
import { describeDataDir } from '../../../src/membership/files/data-dir.ts';
import { startLxdMember, type LxdMember } from '../lxd-api.ts';
import { importLine } from './command-lines.ts';
import { runLine, type Side } from './run-lines.ts';

/** Gives the suite a member with simulated drivers and the image `box`, and the real lxc. */
export function useLxc() {
  let member: LxdMember;
  let side: Side;
  /** Returns the output of a shell line that must succeed. */
  async function run(line: string): Promise<string> {
    const [status = '', ...output] = (await runLine(side, line)).split('\n');
    assert.match(status, /^exit 0/, `${line}\n${output.join('\n')}`);
    return output.join('\n').trim();
  }
  async function fails(line: string, why: RegExp): Promise<void> {
    const said = await runLine(side, line);
    assert.match(said, /^exit 1/, line);
    assert.match(said, why);
  }
  async function muster(...words: string[]): Promise<string> {
    const [program, ...first] = musterProgram();
    const { adminKubeconfig } = describeDataDir(member.cluster.dataDir('n1'));
    return (await promisify(execFile)(program, [...first, '--kubeconfig', adminKubeconfig, ...words])).stdout;
  }
  before(async () => {
    member = await startLxdMember();
    const home = path.join(member.cluster.root, 'lxc');
    const image = path.join(member.cluster.root, 'box.tar.xz');
    await buildBusyboxImage(image, 1);
    side = {
      lxdDirectory: member.directory,
      home,
      image,
      octet: 0,
      names: { POOL: 'local', NET: 'simbr0', LAN: 'none1' },
    };
    await run(importLine);
  });
  after(() => member[Symbol.asyncDispose]());
  return { member: () => member, run, fails, muster };
}
