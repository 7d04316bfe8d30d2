import { randomUUID } from 'node:crypto';
import { isIP } from 'node:net';
import { isJsonObject } from '../../../base/json-object.ts';
import type { HostRecord } from '../host-record.ts';
import { HostRequestRefusedError, type HostProvider, type HostState } from '../host-provider.ts';
import { callMaasApi, redactMaasText } from './call-maas-api.ts';
import type { MaasServer } from './maas-server.ts';

type Form = readonly (readonly [string, string])[];

export interface MaasOptions {
  /** The constraints for MAAS's `allocate` operation, which chooses a machine. */
  readonly constraints: Form;
  /** The OS release for MAAS's `deploy` operation. If it is absent, MAAS uses its default. */
  readonly series?: string | undefined;
}

interface Machine {
  readonly id: string;
  readonly hostname: string;
  readonly status: string;
  readonly step: string;
  readonly zone: string;
  readonly addresses: readonly string[];
}

/** Machines in these states may still have their `agent_name`, but no longer belong to this cluster. */
const leaving = ['Releasing', 'Disk erasing', 'Ready'];
const maxEvents = 15;

/**
 * Opens MAAS as a host source. Machines are allocated with the record's claim as their `agent_name`, by which they are
 * found again.
 */
export async function createMaasHostProvider(
  server: MaasServer,
  requests: MaasOptions = { constraints: [] },
): Promise<HostProvider> {
  // Check that the server applies the agent_name filter. Otherwise other users' machines could be released.
  if ((await listMachines(server, randomUUID())).length > 0)
    throw new Error(`MAAS at ${server.url} ignores the agent_name filter, so it is not safe to use`);
  const change = (machine: Machine, op: string, form: Form) =>
    callMaasApi(server, { path: `machines/${machine.id}/?op=${op}`, form });
  return {
    where: { source: 'maas', placeId: new URL(server.url).origin, place: server.url },
    observe: async (host) => evaluateMachine(await findMachine(server, host)),
    async start(host, userData) {
      const machine = (await findMachine(server, host)) ?? (await allocate(server, host, requests));
      const series: Form = requests.series === undefined ? [] : [['distro_series', requests.series]];
      await change(machine, 'deploy', [['user_data', Buffer.from(userData).toString('base64')], ...series]);
    },
    async explain(host) {
      const machine = await findMachine(server, host);
      return machine === undefined ? [] : explainMachine(server, machine);
    },
    async remove(host) {
      const machine = await findMachine(server, host);
      if (machine !== undefined)
        await change(machine, 'release', [['comment', `No longer the Muster host ${host.name}`]]);
    },
  };
}

async function allocate(
  server: MaasServer,
  { name, claim }: HostRecord,
  { constraints }: MaasOptions,
): Promise<Machine> {
  const form: Form = [
    ['agent_name', agentOf(claim)],
    ['comment', `For the Muster host ${name}`],
    ...constraints,
  ];
  return readMachine(server, await callMaasApi(server, { path: 'machines/?op=allocate', form }));
}

async function findMachine(server: MaasServer, { name, claim }: HostRecord): Promise<Machine | undefined> {
  const [machine, other] = (await listMachines(server, claim)).filter(
    ({ status }) => !leaving.includes(status),
  );
  if (machine === undefined || other === undefined) return machine;
  throw new HostRequestRefusedError(
    `MAAS has both ${machine.hostname} and ${other.hostname} for ${name}; release one of them there`,
  );
}

async function listMachines(server: MaasServer, claim: string): Promise<readonly Machine[]> {
  const answer = await callMaasApi(server, { path: `machines/?agent_name=${agentOf(claim)}` });
  if (!Array.isArray(answer)) throw new Error(`MAAS at ${server.url} did not return a list of machines`);
  return answer.map((one) => readMachine(server, one));
}

function readMachine(server: MaasServer, answer: unknown): Machine {
  const {
    system_id: id,
    status_name: status,
    ip_addresses: addresses,
    zone,
    ...rest
  } = isJsonObject(answer) ? answer : {};
  // Validate the ID strictly, because it becomes part of a request path.
  if (typeof id !== 'string' || !/^[\w-]{1,64}$/.test(id) || typeof status !== 'string')
    throw new Error(`MAAS at ${server.url} returned a machine without a valid system_id and status_name`);
  return {
    id,
    hostname: readText(server, rest['hostname']) || id,
    status: readText(server, status),
    step: readText(server, rest['status_message']),
    zone: readText(server, isJsonObject(zone) ? zone['name'] : undefined),
    addresses: (Array.isArray(addresses) ? addresses : []).filter(
      (one): one is string => typeof one === 'string' && isIP(one) !== 0,
    ),
  };
}

function evaluateMachine(machine: Machine | undefined): HostState {
  if (machine === undefined) return { kind: 'unstarted', message: 'MAAS has no machine for it' };
  const { hostname, status, step, zone, addresses } = machine;
  const message = `${hostname} is ${status}${step === '' || step === status ? '' : ` (${step})`}`;
  const known = { message, maasMachine: hostname, ...(zone !== '' && { failureDomain: zone }) };
  if (status === 'Allocated') return { ...known, kind: 'unstarted' };
  if (status === 'Deployed') return { ...known, kind: 'started', addresses };
  // Any other state, such as rescue mode, results from an operator's action and may be temporary.
  return { ...known, kind: ['Failed deployment', 'Broken'].includes(status) ? 'failed' : 'started' };
}

async function explainMachine(
  server: MaasServer,
  { id, hostname, status }: Machine,
): Promise<readonly string[]> {
  const answer = await callMaasApi(server, { path: `events/?op=query&id=${id}&limit=${maxEvents}` });
  const events = isJsonObject(answer) && Array.isArray(answer['events']) ? answer['events'] : [];
  const lines = events
    .slice(0, maxEvents)
    .filter(isJsonObject)
    .map(({ created, type, description }) =>
      [created, type, description]
        .map((part) => readText(server, part))
        .join(' ')
        .trim(),
    );
  const log = `the output of cloud-init is in /var/log/cloud-init-output.log on ${hostname}`;
  return [
    `the last events of ${hostname} in MAAS:`,
    ...lines.toReversed(),
    ...(status === 'Deployed' ? [log] : []),
  ];
}

function readText(server: MaasServer, value: unknown): string {
  return typeof value === 'string' ? redactMaasText(server, value) : '';
}

function agentOf(claim: string): string {
  return `muster-${claim}`;
}
