// As much of the API 2.0 of MAAS as it takes to allocate, deploy and release, with its forms, states and refusals.
import { once } from 'node:events';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';

export const maasKey = 'Cq4consumerXk2:Tk7tokenLw9:Se3cretVz8secret';

export interface MaasMachine {
  readonly id: string;
  readonly zone: string;
  readonly tags: readonly string[];
  status: string;
  agent?: string;
  addresses?: readonly string[];
  events?: readonly string[];
}

export interface MaasOptions {
  readonly address?: string;
  readonly machines: readonly MaasMachine[];
  /** Answers its addresses. When it rejects, the deployment has failed. */
  readonly deploy: (machine: MaasMachine, userData: string) => Promise<readonly string[]>;
  readonly release?: (machine: MaasMachine) => Promise<void>;
}

export interface TestMaas extends AsyncDisposable {
  readonly url: string;
  /** What was changed, such as "deploy a1". */
  readonly changes: readonly string[];
  /** Gets each answer before it is sent, and may send another: then it says true. */
  intercept?: (op: string, response: ServerResponse, request: IncomingMessage) => boolean;
}

type Answer = readonly [status: number, body: object | string];
type Form = ReadonlyMap<string, readonly string[]>;

export async function startMaas(options: MaasOptions): Promise<TestMaas> {
  const changes: string[] = [];
  const nonces = new Set<string>();
  async function answer(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const url = new URL(request.url ?? '', 'http://maas');
    const op = url.searchParams.get('op') ?? 'read';
    const form = await readForm(request);
    const [status, body] = isSigned(request.headers.authorization ?? '', nonces)
      ? await route(`${request.method ?? ''} ${url.pathname}`, url.searchParams, form, options, changes)
      : ([401, 'Authorization Error: Invalid API key.'] as const);
    if (maas.intercept?.(op, response, request) === true) return;
    response.writeHead(status).end(typeof body === 'string' ? body : JSON.stringify(body));
  }
  const server = createServer((request, response) => void answer(request, response));
  const { address = '127.0.0.1' } = options;
  await once(server.listen(0, address), 'listening');
  const maas: TestMaas = {
    url: `http://${address}:${(server.address() as AddressInfo).port}/MAAS`,
    changes,
    [Symbol.asyncDispose]: () => {
      server.closeAllConnections();
      return server[Symbol.asyncDispose]();
    },
  };
  return maas;
}

function isSigned(header: string, nonces: Set<string>): boolean {
  const pairs = [...header.matchAll(/oauth_(\w+)="([\w.~%-]*)"/g)];
  const fields = new Map(pairs.map(([, name = '', value = '']) => [name, decodeURIComponent(value)]));
  const [consumer, token, secret = ''] = maasKey.split(':');
  const wanted = {
    version: '1.0',
    signature_method: 'PLAINTEXT',
    consumer_key: consumer,
    token,
    signature: `&${secret}`,
  };
  const nonce = fields.get('nonce') ?? '';
  const isFresh =
    nonce !== '' &&
    !nonces.has(nonce) &&
    Math.abs(Number(fields.get('timestamp')) - Date.now() / 1_000) < 300;
  nonces.add(nonce);
  return (
    header.startsWith('OAuth ') &&
    isFresh &&
    Object.entries(wanted).every(([name, value]) => fields.get(name) === value)
  );
}

async function readForm(request: IncomingMessage): Promise<Form> {
  const parts = (await text(request)).matchAll(/form-data; name="(\w+)"\r\n\r\n(.*)\r\n/g);
  const named = Map.groupBy(parts, ([, name = '']) => name);
  return new Map([...named].map(([name, found]) => [name, found.map(([, , value = '']) => value)]));
}

async function route(
  line: string,
  query: URLSearchParams,
  form: Form,
  options: MaasOptions,
  changes: string[],
): Promise<Answer> {
  const { machines } = options;
  const call = `${line.replace(' /MAAS/api/2.0/', ' ')} ${query.get('op') ?? ''}`;
  if (call === 'GET machines/ ')
    return [200, machines.filter(({ agent }) => agent === query.get('agent_name')).map(show)];
  if (call === 'GET events/ query') {
    const { events = [] } = machines.find(({ id }) => id === query.get('id')) ?? {};
    const shown = events.map((description) => ({ type: 'Node changed status', level: 'INFO', description }));
    return [200, { count: shown.length, events: shown.toReversed() }];
  }
  const [, id, op] = /^POST machines\/(?:(\w+)\/)? (allocate|deploy|release)$/.exec(call) ?? [];
  const machine = machines.find((one) => (op === 'allocate' ? fits(one, form) : one.id === id));
  if (machine === undefined)
    return op === 'allocate' ? [409, 'No available machine matches constraints'] : [404, 'Not Found'];
  if (op === 'deploy' && machine.status !== 'Allocated')
    return [409, `Can't deploy a machine that is in the '${machine.status}' state`];
  changes.push(`${op ?? ''} ${machine.id}`);
  if (op === 'allocate') Object.assign(machine, { status: 'Allocated', agent: form.get('agent_name')?.[0] });
  if (op === 'deploy') void deploy(machine, atob(form.get('user_data')?.[0] ?? ''), options);
  if (op === 'release') {
    await options.release?.(machine);
    Object.assign(machine, { status: 'Ready', agent: undefined, addresses: [] });
  }
  return [200, show(machine)];
}

function fits({ status, zone, tags }: MaasMachine, form: Form): boolean {
  const hasTags = (form.get('tags') ?? []).every((tag) => tags.includes(tag));
  return status === 'Ready' && hasTags && (form.get('zone')?.[0] ?? zone) === zone;
}

async function deploy(machine: MaasMachine, userData: string, options: MaasOptions): Promise<void> {
  machine.status = 'Deploying';
  try {
    machine.addresses = await options.deploy(machine, userData);
    machine.status = 'Deployed';
  } catch (error) {
    Object.assign(machine, { status: 'Failed deployment', events: ['Deploying', String(error)] });
  }
}

function show({ id, status, zone, tags, addresses = [] }: MaasMachine): object {
  return {
    system_id: id,
    hostname: `node-${id}`,
    status_name: status,
    status_message: status,

    zone: { name: zone, id: 1 },
    pool: { name: 'default', id: 0 },
    tag_names: tags,
    ip_addresses: addresses,
  };
}
