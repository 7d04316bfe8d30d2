import assert from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { buildBusyboxImage } from '../../../scripts/build-image.ts';
import { onHostOf } from '../../../scripts/lab/member-process.ts';
import { musterProgram } from '../../../scripts/lab/musterd-program.ts';
import { quoteForShell } from '../../../src/base/quote-for-shell.ts';
import { useTestCluster } from '../cluster.ts';
import type { OldKind } from '../old-hosts/old-programs.ts';
import { importLine, sections } from './command-lines.ts';
import { buildEffectScript, effectSections, listNewDifferences } from './effect-lines.ts';
import { provideClient } from './incus-as-lxc.ts';
import { runLine, type Side } from './run-lines.ts';
import { enableCluster } from '../old-hosts/lxd-cluster.ts';
import { startOldDaemon, type OldDaemon } from '../old-hosts/old-daemon.ts';
import { typeSections } from './type-lines.ts';

/** What LXD answers to the quick sections, for the test that has no LXD. `MUSTER_TEST_RECORD=1` writes it. */
const recordFile = 'test/fixtures/lxc-answers.json';

/** Runs the client of that kind against its own server and against Muster. */
export function describeDifferential(kind: OldKind): void {
  const allSections = [...sections, ...typeSections].filter(({ isLxdOnly }) => kind === 'lxd' || !isLxdOnly);
  describe(`long: the client of ${kind} against its server and against Muster`, function () {
    this.timeout(600_000);
    const held: { old?: OldDaemon; sides?: readonly [lxd: Side, muster: Side] } = {};
    after(() => held.old?.stop());
    const cluster = useTestCluster({ name: `${kind}df`, members: 1 });
    const recorded: Record<string, string[]> = {};
    const differing: string[] = [];
    // Both servers share a host, and Incus fails to delete a bridge if any other interface vanishes meanwhile.
    const runBoth = (line: string): Promise<string[]> =>
      line.includes('lxc network')
        ? Array.fromAsync(held.sides ?? [], (side) => runLine(side, line))
        : Promise.all((held.sides ?? []).map((side) => runLine(side, line)));

    before(async () => {
      const member = cluster().lab.member(1);
      const { directory } = cluster();
      const old = (held.old = await startOldDaemon(kind, member));
      await enableCluster(old);
      await old.client('storage', 'create', 'lxdpool', 'dir');
      await old.client('network', 'create', 'lxdbr0', 'ipv4.address=10.200.0.1/24', 'ipv6.address=none');
      await old.client('profile', 'device', 'add', 'default', 'root', 'disk', 'path=/', 'pool=lxdpool');
      await old.client('profile', 'device', 'add', 'default', 'eth0', 'nic', 'name=eth0', 'network=lxdbr0');
      const image = path.join(directory, 'box.tar.xz');
      await buildBusyboxImage(image, 1);
      const programs = await provideClient(kind, directory);
      const wires =
        'for lan in lan1 lan2; do ip link add name wire-$lan up type veth peer name end-$lan; ip link set end-$lan up; done';
      await cluster().onHost(member, ['sh', '-ec', wires]);
      await cluster().kubectl([
        'patch',
        'cluster',
        'cluster',
        '--type=merge',
        '-p',
        '{"spec":{"lxdAPI":{"grantIn":["default"]}}}',
      ]);
      const side = (name: string, lxdDirectory: string, octet: number, names: Side['names']): Side => ({
        lxdDirectory,
        image,
        octet,
        names,
        programs,
        launcher: onHostOf(member, []),
        home: path.join(directory, name),
      });
      held.sides = [
        side('of-lxd', old.directory, 201, { POOL: 'lxdpool', NET: 'lxdbr0', LAN: 'lan1' }),
        side('of-muster', path.join(member.dataDirectory, 'lxd'), 202, {
          POOL: 'local',
          NET: 'musterbr0',
          LAN: 'lan2',
        }),
      ];
      for (const answer of await runBoth(importLine)) assert.match(answer, /^exit 0/);
    });

    for (const { name, lines, isQuick } of allSections) {
      it(`${name}: every command has the same result on both servers, or the difference is documented`, async () => {
        const page = await readFile('docs/reference/lxd-api/differences.md', 'utf8');
        const unlisted: string[] = [];
        for (const line of lines) {
          const [lxd = '', muster] = await runBoth(line);
          if (isQuick) (recorded[name] ??= []).push(lxd);
          if (lxd !== muster) differing.push(line);
          const isListed = page.includes(`| \`${line.split(/;| \|/)[0] ?? ''}\``);
          if (lxd !== muster && !isListed)
            unlisted.push(`$ ${line}\n-- ${kind}: ${lxd}\n-- Muster: ${muster}\n`);
        }
        assert(unlisted.length === 0, unlisted.join('\n'));
      });
    }

    it('starts an image that Muster has published and exported', async () => {
      const [ofOld, ofMuster] = held.sides ?? assert.fail();
      const file = path.join(ofOld.home, 'gift');
      const publish = `lxc init box p1; echo kept | lxc file push - p1/root/mark; lxc publish p1 --alias gift; lxc image export gift ${file}; lxc delete p1; lxc image delete gift`;
      assert.match(await runLine(ofMuster, `set -e; ${publish}`), /^exit 0/);
      const start =
        'lxc image import gift.tar.gz --alias gift; lxc launch gift p2; lxc exec p2 -- cat /root/mark; lxc delete --force p2; lxc image delete gift';
      assert.match(await runLine(ofOld, `set -e; ${start}`), /^exit 0\n[^]*^kept$/m);
    });

    // Incus's client has other commands for snapshots, and muster follows lxc.
    if (kind === 'lxd')
      it('leaves the same files and exit codes with lxc on both servers, and with muster', async () => {
        const [ofLxd, ofMuster] = held.sides ?? assert.fail();
        const muster = [...musterProgram(), '--kubeconfig', path.join(cluster().directory, 'kubeconfig')]
          .map(quoteForShell)
          .join(' ');
        const lines = effectSections.flatMap((section) => section.lines);
        const runAll = (side: Side, program: string) =>
          Array.fromAsync(lines, (line) => runLine(side, buildEffectScript(program, line)));
        const [wanted, withLxc] = await Promise.all([runAll(ofLxd, 'lxc'), runAll(ofMuster, 'lxc')]);
        const withMuster = await runAll(ofMuster, muster);
        const page = await readFile('docs/coming-from/lxd.md', 'utf8');
        const problems = [
          ...listNewDifferences(lines, wanted, withLxc, { program: 'lxc', page }),
          ...listNewDifferences(lines, wanted, withMuster, { program: 'muster', page }),
        ];
        assert(problems.length === 0, problems.join('\n'));
      });

    it('matches on as many command lines as the README states', async () => {
      const count = allSections.flatMap(({ lines }) => lines).length;
      const figure = `${count - differing.length} of ${count}`;
      console.log(`      ${figure} lines agree`);
      const claim = `${figure} with \`${kind === 'lxd' ? 'lxc' : kind}\``;
      assert(
        (await readFile('README.md', 'utf8')).includes(claim),
        `${claim}; these differ:\n${differing.join('\n')}`,
      );
    });

    if (kind === 'lxd')
      it("has recorded responses that match LXD's current responses", async () => {
        if (process.env['MUSTER_TEST_RECORD'] === '1')
          await writeFile(recordFile, `${JSON.stringify(recorded, undefined, 2)}\n`);
        assert.deepEqual(JSON.parse(await readFile(recordFile, 'utf8')), recorded);
      });
  });
}
