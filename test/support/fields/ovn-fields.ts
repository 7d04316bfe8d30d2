import { spawn } from 'node:child_process';
import { once } from 'node:events';
import path from 'node:path';
import { findFreePort } from '../../../scripts/lab/find-free-port.ts';
import { runCommand } from '../../../scripts/lab/run-command.ts';
import { members, networks } from '../../../src/api/generated/resources.ts';
import { ovnDatabases, type OvnDatabase } from '../../../src/api/network/ovn.ts';
import type { FieldCase, Subject, World } from './field-case.ts';
import { applyAsGit, create, drawName, runOn, serverAddressOf, setCluster } from './world.ts';

interface Ovn extends World {
  /** Two servers, each with both databases. */
  readonly first: string;
  readonly second: string;
}

async function startDatabases(world: World): Promise<string> {
  const file = path.join(world.cluster.directory, drawName());
  const address = serverAddressOf(world);
  const port = await findFreePort();
  for (const name of ['nb', 'sb'])
    await runCommand('ovsdb-tool', ['create', `${file}.${name}`, `/usr/share/ovn/ovn-${name}.ovsschema`]);
  const args = [`--remote=ptcp:${port}:${address}`, `--unixctl=${file}.ctl`, `${file}.nb`, `${file}.sb`];
  const server = spawn('ovsdb-server', args, { stdio: 'ignore' });
  world.cleanUp.defer(async () => {
    if (server.kill('SIGKILL')) await once(server, 'exit');
  });
  return `tcp:${address}:${port}`;
}

const useFirst = ({ first }: Ovn) => ({ ovn: { northbound: [first], southbound: [first] } });

async function startOvn(world: World): Promise<Ovn> {
  const ovn = { ...world, first: await startDatabases(world), second: await startDatabases(world) };
  await setCluster(world, useFirst(ovn));
  await create(world, networks, { name: 'overlay' }, { spec: { type: 'ovn' } });
  return ovn;
}

const dump = (server: string, database: OvnDatabase, table: string): Promise<string> =>
  runCommand('ovsdb-client', ['dump', server, ovnDatabases[database].schema, table]);

function databaseCase(database: OvnDatabase, table: string, row: RegExp): FieldCase<Ovn> {
  return {
    field: `ovn.${database}`,
    good: {
      value: ({ second }) => [second],
      observe: async ({ second }) => row.test(await dump(second, database, table)),
      before: /false/,
      after: /true/,
      // Muster no longer reaches the server that it has left.
      back: /./,
    },
    bad: [
      {
        value: ({ cluster }) => [`tcp:${cluster.lab.member(1).ipAddress}:1`],
        problem: new RegExp(`spec.ovn.${database}: no server`),
      },
      { value: ({ first }) => [first.replace('tcp', 'ssl')], problem: /Secret ovn-client/ },
    ],
  };
}

export const ovnFields: Subject<Ovn> = {
  title: 'an external OVN',
  kind: 'Cluster',
  name: 'cluster',
  base: useFirst,
  prepare: startOvn,
  cases: [
    databaseCase('northbound', 'Logical_Switch', /muster-overlay/),
    databaseCase('southbound', 'Encap', /geneve/),
  ],
};

const base = ({ cluster }: World) => ({ address: cluster.lab.member(1).address });

export const tunnelFields: Subject<Ovn> = {
  title: "a member's OVN tunnels",
  kind: 'Member',
  name: 'n1',
  base,
  async prepare(world) {
    await runOn(world, 1, 'ip address replace 192.0.2.7/32 dev eth0');
    world.cleanUp.defer(() => applyAsGit(world, members, { name: 'n1' }, base(world)));
    return startOvn(world);
  },
  cases: [
    {
      field: 'ovn.tunnelAddress',
      good: {
        value: '192.0.2.7',
        observe: ({ first }) => dump(first, 'southbound', 'Encap'),
        before: /"10\./,
        after: /"192\.0\.2\.7"/,
      },
      bad: [{ value: '192.0.2.8', problem: /no interface of this host has 192\.0\.2\.8/ }],
    },
  ],
};
