import assert from 'node:assert/strict';

import { tryCommand } from '../../scripts/lab/run-command.ts';
import { clusters, members } from '../../src/api/generated/resources.ts';
import { straysOf } from '../../src/api/healing/strays.ts';
import type { TestCeph } from '../support/ceph/ceph.ts';
import { listCgroups } from '../support/observers/host-state.ts';
import type { Stage } from './stage.ts';
import { askNorthbound } from '../support/clusters/ovn-cluster.ts';
import { runMuster } from '../support/clients/run-muster.ts';

// What a host has for an instance bears its name, or is a link, a rule or a port.
const searches = {
  files: `find "$1/members" -maxdepth 5 -not -path '*/rootfs/*'`,
  mounts: 'cat /proc/self/mounts /sys/block/loop*/loop/backing_file | grep -F "$1/"',
  processes: 'ps -eo args | grep -F "$1/members/"',
  cephfs: 'find "$1/members/n1/pools/cephfs" -maxdepth 5',
};
const networkScript = `
  ip -brief link | cut -d' ' -f1 | cut -d@ -f1 | sort; nft --stateless list ruleset | sort; ip neigh show proxy; ip route | cut -d' ' -f1-3`;

/** What the hosts have for their networks, without what they have for the NICs of instances. */
export async function describeBareNetworks(stage: Stage): Promise<readonly string[]> {
  return (await describeNetworks(stage)).filter((line) => !/mv[0-9a-f]{12}/.test(line));
}

async function describeNetworks({ cluster }: Stage): Promise<readonly string[]> {
  const lines: string[] = [];
  for (const member of await cluster.lab.listMembers()) {
    const { stdout } = await cluster.onHost(member, ['sh', '-c', networkScript]);
    lines.push(...stdout.split('\n').map((line) => `${member.name}: ${line.trim()}`));
  }
  return lines;
}

/** When every instance is deleted: no host, no Ceph and no OVN has anything of one, and the hosts' networks are as `before`. */
export async function checkLeftovers(stage: Stage, ceph: TestCeph, before: readonly string[]): Promise<void> {
  await stage.insist('hosts without leftovers', async () => {
    await discardStrays(stage);
    const left = Object.values(await findTraces(stage, ceph, before)).flat();
    assert(left.length === 0, left.slice(0, 40).join('\n'));
  });
}

/** A search that finds nothing while there are instances would find nothing after them. Each has to find something once. */
export async function requireTraces(stage: Stage, ceph: TestCeph, before: readonly string[]): Promise<void> {
  const seen = new Set<string>();
  await stage.insist('traces of instances in each place', async () => {
    const places = Object.entries(await findTraces(stage, ceph, before));
    for (const [place, traces] of places) if (traces.length > 0) seen.add(place);
    const blind = places.map(([place]) => place).filter((place) => !seen.has(place));
    assert(blind.length === 0, `none in ${blind.join(', ')}`);
  });
}

/** What there is of instances, by where it was looked for. */
async function findTraces(
  stage: Stage,
  ceph: TestCeph,
  before: readonly string[],
): Promise<Record<string, readonly string[]>> {
  const known = new Set(before);
  return {
    ...(await searchHosts(stage)),
    networks: (await describeNetworks(stage)).filter((line) => !known.has(line)),
    ceph: await listInCeph(ceph),
    ovn: await listOvnPorts(stage),
  };
}

/** A member that was away while an instance left it and was deleted cannot know of that. It reports what it has, and a person decides. */
async function discardStrays({ absentees, cluster, healed, journal }: Stage): Promise<void> {
  for (const member of await cluster.list(members)) {
    for (const { id, name } of straysOf(member)) {
      const wasAway = healed.has(name) || absentees.get(name)?.includes(member.metadata.name) === true;
      assert(wasAway, `${id} is a stray on ${member.metadata.name}, which was there to see it go`);
      await runMuster(cluster, ['stray', 'discard', id, '--member', member.metadata.name, '--yes']);
      journal.count('strays of members that were away');
    }
  }
}

async function listOvnPorts({ cluster }: Stage): Promise<readonly string[]> {
  const { ovn } = (await cluster.get(clusters, 'cluster')).status ?? {};
  const server = cluster.lab.member(Number(ovn?.databases?.[0]?.member.slice(1)));
  const ports = await askNorthbound(
    server,
    '--bare',
    '--columns=name',
    'find',
    'logical_switch_port',
    'type=""',
  );
  return ports.split('\n').filter(Boolean);
}

function isOfGuest(line: string): boolean {
  return /default_t\d+x\d+|mv[0-9a-f]{12}|\/records\/rbd\/./.test(line);
}

async function searchHosts({ cluster }: Stage): Promise<Record<string, readonly string[]>> {
  const hosts = await cluster.lab.listMembers();
  const cgroups = await Promise.all(hosts.map(({ dataDirectory }) => listCgroups(dataDirectory)));
  const found: Record<string, readonly string[]> = { cgroups: cgroups.flat().filter(isOfGuest) };
  for (const [place, script] of Object.entries(searches)) {
    const { code, stdout, stderr } = await tryCommand('sh', ['-c', script, 'search', cluster.directory]);
    // 1 is no match, or a file that went meanwhile; more is a search that was cut off.
    assert(code <= 1, `searching ${place}: ${stderr}`);
    found[place] = stdout.split('\n').filter(isOfGuest);
  }
  return found;
}

async function listInCeph(ceph: TestCeph): Promise<readonly string[]> {
  const split = (text: string): string[] => text.split('\n').filter(Boolean);
  const namespaces = split(await ceph.run('rbd', 'namespace', 'ls', 'ceph')).slice(1);
  const lists = namespaces.flatMap((one) => [
    ceph.run('rbd', 'ls', '--long', `ceph/${one.trim()}`),
    ceph.run('rbd', 'trash', 'ls', '--all', `ceph/${one.trim()}`),
  ]);
  return (await Promise.all(lists)).flatMap(split).filter(isOfGuest);
}
