// Real connections to the guests. No namespace of the lab has a route out of it.
import { isIPv4 } from 'node:net';

import { runCommand, tryCommand } from '../../../scripts/lab/run-command.ts';
import { describeHub, describeNetwork } from '../../../scripts/lab/spec.ts';
import type { Instance } from '../../../src/api/generated/instance.ts';
import type { TestCluster } from '../../support/cluster.ts';
import { forwardAddress, ports } from '../scene.ts';
import { members } from '../world.ts';
import { findHost } from './containers.ts';

const answerSeconds = 4;

function describeClient({ lab }: TestCluster, member: string) {
  const number = 100 + Number(member.slice(1));
  return { address: `${describeNetwork(lab.spec)}.${number}`, table: number };
}

/** Gives the hub one client address for each member, from which the forward's address is routed to that member. */
export async function addClients(cluster: TestCluster): Promise<void> {
  const { namespace, bridge } = describeHub(cluster.lab.spec);
  const lines = members.flatMap((member) => {
    const { address, table } = describeClient(cluster, member);
    return [
      `address add ${address}/24 dev ${bridge}`,
      `route add ${forwardAddress} via ${findHost(cluster, member).ipAddress} table ${table}`,
      `rule add from ${address} table ${table}`,
    ];
  });
  await runCommand('ip', ['-n', namespace, '-batch', '-'], { input: `${lines.join('\n')}\n` });
}

export function askForward(cluster: TestCluster, member: string): Promise<boolean> {
  const from = ['--interface', describeClient(cluster, member).address];
  return isAnswered(describeHub(cluster.lab.spec).namespace, `${forwardAddress}:${ports.open}`, from);
}

/** Connects from the instance's member, whose traffic is filtered like any other. */
export async function isExposed(cluster: TestCluster, { status }: Instance): Promise<boolean | undefined> {
  const address = status?.addresses?.find((one) => isIPv4(one.address))?.address;
  if (address === undefined || status?.member === undefined) return undefined;
  const { namespace } = findHost(cluster, status.member);
  if (await isAnswered(namespace, `${address}:${ports.guarded}`)) return true;
  return (await isAnswered(namespace, `${address}:${ports.open}`)) ? false : undefined;
}

async function isAnswered(
  namespace: string,
  target: string,
  flags: readonly string[] = [],
): Promise<boolean> {
  const curl = ['curl', '--noproxy', '*', '--max-time', `${answerSeconds}`, ...flags, `http://${target}/`];
  return (await tryCommand('nsenter', [`--net=/run/netns/${namespace}`, '--', ...curl])).code === 0;
}
