import assert from 'node:assert/strict';
import { mkdir, readdir, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { onHostOf } from '../../../scripts/lab/member-process.ts';
import { runCommand } from '../../../scripts/lab/run-command.ts';
import { clusters, networks } from '../../../src/api/generated/resources.ts';
import { ovnSigner } from '../../../src/membership/pki/ovn-signer.ts';
import {
  applyOvnNetwork,
  buildNetworkObject,
  launchGuests,
  useOvnCluster,
} from '../../support/clusters/ovn-cluster.ts';
import { eventually } from '../../support/eventually.ts';

describe('long: an externally managed OVN', function () {
  this.timeout(240_000);
  const cluster = useOvnCluster({ name: 'ovnext', members: 2 });
  const file = (name: string): string => path.join(cluster().directory, 'theirs', name);
  const nbctl = (...words: string[]) => runCommand('ovn-nbctl', [`--db=unix:${file('nb.sock')}`, ...words]);
  const ports = { nb: 16_641, sb: 16_642 };

  // In the first member's network namespace, where they end with it.
  before(async () => {
    const member = cluster().lab.member(1);
    await mkdir(file(''));
    const authority = await ovnSigner.createAuthority(Date.now());
    const { keyPem, publicKeyPem } = ovnSigner.createKey();
    const files = {
      'ca.crt': authority.certPem,
      'tls.key': keyPem,
      'tls.crt': await ovnSigner.sign(authority, 'theirs', publicKeyPem, Date.now()),
    };
    for (const [name, text] of Object.entries(files)) await writeFile(file(name), text);
    const start = (name: string, ...words: string[]) => {
      const [program, ...args] = onHostOf(member, [
        ...words,
        '--detach',
        `--unixctl=${file(`${name}.ctl`)}`,
        '-vconsole:off',
      ]);
      return runCommand(program, args);
    };
    for (const [name, port] of Object.entries(ports)) {
      await runCommand('ovsdb-tool', ['create', file(`${name}.db`), `/usr/share/ovn/ovn-${name}.ovsschema`]);
      const tls = ['-p', file('tls.key'), '-c', file('tls.crt'), '-C', file('ca.crt')];
      await start(
        name,
        'ovsdb-server',
        `--remote=punix:${file(`${name}.sock`)}`,
        `--remote=pssl:${port}`,
        ...tls,
        file(`${name}.db`),
      );
    }
    await start(
      'northd',
      'ovn-northd',
      `--ovnnb-db=unix:${file('nb.sock')}`,
      `--ovnsb-db=unix:${file('sb.sock')}`,
    );
    await nbctl('ls-add', 'theirs');
    const ovn = {
      northbound: [`ssl:${member.ipAddress}:${ports.nb}`],
      southbound: [`ssl:${member.ipAddress}:${ports.sb}`],
    };
    await cluster().kubectl([
      'patch',
      'cluster/cluster',
      '--type=merge',
      '-p',
      JSON.stringify({ spec: { ovn } }),
    ]);
  });

  it('reports which Secret is missing', async () => {
    await cluster().apply(buildNetworkObject('fabric', {}));
    await eventually('the advice', 30_000, async () =>
      assert.match(
        JSON.stringify((await cluster().get(networks, 'fabric')).status?.members),
        /Secret ovn-client in muster-system needs ca.crt/,
      ),
    );
  });

  it('serves a network with the existing OVN, and runs no database of its own', async () => {
    const files = ['ca.crt', 'tls.crt', 'tls.key'].map((name) => `--from-file=${file(name)}`);
    await cluster().kubectl(['create', 'secret', 'generic', '-n', 'muster-system', 'ovn-client', ...files]);
    await applyOvnNetwork(cluster(), 'fabric');
    await launchGuests(
      cluster(),
      [1, 2].map((member) => ({ key: `c${member}`, member, nic: { network: 'fabric' } })),
    );
    await eventually('an answer', 20_000, () =>
      cluster().kubectl(['exec', 'c1', '--', 'ping', '-c1', '-W2', 'c2']),
    );
    assert(!(await readdir(path.join(cluster().lab.member(2).dataDirectory, 'ovn'))).includes('databases'));
  });

  it('reports an MTU that does not fit into the tunnels', async () => {
    await cluster().apply(buildNetworkObject('wide', { bridge: { mtu: 1500 } }));
    await eventually('the advice', 30_000, async () =>
      assert.match(
        JSON.stringify((await cluster().get(networks, 'wide')).status?.conditions),
        /set spec.bridge.mtu to 1442/,
      ),
    );
  });

  it('leaves only the rows that existed before', async () => {
    await cluster().kubectl(['delete', 'instances', '--all']);
    await cluster().kubectl(['delete', 'networks', 'fabric', 'wide']);
    await eventually('the end of it', 60_000, async () => {
      assert.equal((await cluster().get(clusters, 'cluster')).status?.ovn, undefined);
      assert.match(await nbctl('show'), /^switch \S+ \(theirs\)\s*$/);
      assert.equal(await nbctl('list', 'Address_Set'), '');
      assert.equal(await runCommand('ovn-sbctl', [`--db=unix:${file('sb.sock')}`, 'show']), '');
    });
  });
});
