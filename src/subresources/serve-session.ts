import { apiError, isApiError } from '../api/api-error.ts';
import type { Instance } from '../api/generated/instance.ts';
import { channelProtocols } from '../api/formats/channels.ts';
import { serveChannels } from '../apiserver/channels/serve-channels.ts';
import { servePortForward } from '../apiserver/channels/serve-port-forward.ts';
import { serveStreams } from '../apiserver/channels/serve-streams.ts';
import { chooseProtocol, isSpdy, upgradeToSpdy } from '../apiserver/channels/take-connection.ts';
import { isTrue } from '../apiserver/http/request-info.ts';
import { asUpgrade, type UpgradeResponse } from '../apiserver/http/upgrade.ts';
import type { SubresourceRequest } from '../apiserver/subresources/streamed-subresource.ts';
import type { Clock } from '../base/clock.ts';
import { createDeadline } from '../base/deadline.ts';
import type { Session } from '../hostagent/exec/session.ts';
import type { InstanceDriver, InstanceProgram } from '../hostagent/instance/driver.ts';
import { openInstance } from './open-instance.ts';
import { readUidOrGid } from './read-uid-or-gid.ts';
import { refuseSimulated } from './refuse-simulated.ts';
import type { SessionSlots } from './session-slots.ts';
import { ShellRegistry } from './shell-registry.ts';

const openMs = 10_000;
const portProtocols = { spdy: 'portforward.k8s.io', websocket: 'SPDY/3.1+portforward.k8s.io' } as const;
const usualTerminal = { columns: 80, rows: 24 };

/** Opens a session, given the instance's name on this host. */
export type OpenSession = (hostName: string, signal: AbortSignal) => Promise<Session>;

/** Resolves with undefined if nothing listens. */
type Connect = (hostName: string, signal: AbortSignal) => Promise<Session | undefined>;

/** Serves sessions in this host's instances. Each lasts as long as its client is connected. */
export class SessionServer {
  readonly #clock: Clock;
  readonly #slots: SessionSlots;
  readonly #shells: ShellRegistry;

  constructor(clock: Clock, capacity: SessionSlots) {
    this.#clock = clock;
    this.#slots = capacity;
    this.#shells = new ShellRegistry(clock, capacity);
  }

  exec(asked: SubresourceRequest, driver: InstanceDriver): Promise<void> {
    refuseSimulated(asked);
    const program = readProgram(asked.query);
    const open: OpenSession = (hostName, signal) => driver.open(hostName, program, signal);
    return asked.query.has('keep') ? this.#keep(asked, driver, open) : this.#serve(asked, driver, open);
  }

  console(asked: SubresourceRequest, driver: InstanceDriver): Promise<void> {
    refuseSimulated(asked);
    const type = asked.query.get('type') ?? 'console';
    if (type === 'vnc' && driver.screen !== undefined) return this.#serve(asked, driver, driver.screen);
    if (type !== 'console')
      throw apiError('BadRequest', `type must be console or, for a virtual machine, vnc; not "${type}"`);
    return this.#serve(asked, driver, (hostName, signal) => driver.console(hostName, signal));
  }

  /** Port forwarding: opens any number of connections to ports inside the instance. */
  async ports(asked: SubresourceRequest, driver: InstanceDriver): Promise<void> {
    refuseSimulated(asked);
    const { request, signal } = asked;
    const response = requireUpgrade(asked);
    const protocol = chooseProtocol(request, [portProtocols[isSpdy(request) ? 'spdy' : 'websocket']]);
    const instance = asked.object as unknown as Instance; // the Instance was validated when stored
    await openInstance(driver, instance, () => Promise.resolve());
    const connection = await upgradeToSpdy({ request, response }, protocol);
    const cut = (): void => {
      connection.destroy();
    };
    signal.addEventListener('abort', cut, { once: true });
    await servePortForward(connection, this.#clock, async (port, over) => {
      const leave = this.#slots.enter(instance);
      over.addEventListener('abort', leave, { once: true });
      const session = await this.#open(driver, asked, over, (name, either) =>
        driver.connect(name, port, either),
      ).catch((error: unknown) => {
        throw new Error(asked.describeFailure(error));
      });
      if (session !== undefined) return session;
      throw apiError(
        'Conflict',
        `nothing is listening on port ${port} of instance ${instance.metadata.name}`,
      );
    });
    signal.removeEventListener('abort', cut);
  }

  async #serve(asked: SubresourceRequest, driver: InstanceDriver, open: OpenSession): Promise<void> {
    const { request, query, signal } = asked;
    const response = requireUpgrade(asked);
    const protocol = chooseProtocol(request, channelProtocols);
    const instance = asked.object as unknown as Instance; // the Instance was validated when stored
    const leave = this.#slots.enter(instance);
    // The program ends with its client, even if the client closes the connection cleanly.
    const over = new AbortController();
    try {
      const session = await this.#open(driver, asked, AbortSignal.any([signal, over.signal]), open);
      const served = { request, response, query, clock: this.#clock };
      await (isSpdy(request) ? serveStreams : serveChannels)(served, protocol, session, signal);
    } finally {
      over.abort(new Error('the session has ended'));
      leave();
    }
  }

  #keep(asked: SubresourceRequest, driver: InstanceDriver, open: OpenSession): Promise<void> {
    const { request, query } = asked;
    const response = requireUpgrade(asked);
    const id = query.get('keep') ?? '';
    if (!/^[\w-]{8,64}$/.test(id) || !isTrue(query.get('tty')) || isSpdy(request))
      throw apiError(
        'BadRequest',
        'keep takes 8 to 64 letters, digits, "_" or "-", and is for a WebSocket with tty=true',
      );
    const protocol = chooseProtocol(request, channelProtocols);
    return this.#shells.join(asked, id, {
      open: (signal) => this.#open(driver, asked, signal, open),
      serve: (program, signal, finish) =>
        serveChannels({ request, response, query, clock: this.#clock, finish }, protocol, program, signal),
    });
  }

  #open(
    driver: InstanceDriver,
    asked: SubresourceRequest,
    signal: AbortSignal,
    open: OpenSession,
  ): Promise<Session>;
  #open(
    driver: InstanceDriver,
    asked: SubresourceRequest,
    signal: AbortSignal,
    open: Connect,
  ): Promise<Session | undefined>;
  async #open(
    driver: InstanceDriver,
    asked: SubresourceRequest,
    signal: AbortSignal,
    open: Connect,
  ): Promise<Session | undefined> {
    const instance = asked.object as unknown as Instance; // the Instance was validated when stored
    // No `using`: the deadline's signal must outlive this call, because it also ends the session when `signal` aborts.
    const deadline = createDeadline(this.#clock, openMs, 'opening a session', signal);
    try {
      const session = await openInstance(driver, instance, (name) => open(name, deadline.signal));
      return session && withShownFailure(session, asked);
    } finally {
      deadline.lift();
    }
  }
}

function withShownFailure(session: Session, { describeFailure }: SubresourceRequest): Session {
  const { stdin, stdout, stderr } = session;
  const ended = session.ended.catch((error: unknown) => {
    throw isApiError(error) ? error : new Error(describeFailure(error));
  });
  ended.catch(() => undefined); // reported to the client, if there still is one
  return {
    stdin,
    stdout,
    stderr,
    ended,
    resize: (size) => session.resize(size),
    signal: (signal) => session.signal(signal),
  };
}

export function requireUpgrade({ response }: SubresourceRequest): UpgradeResponse {
  const upgrade = asUpgrade(response);
  if (upgrade !== undefined) return upgrade;
  throw apiError('BadRequest', 'this endpoint requires a WebSocket upgrade');
}

/** Reads Kubernetes' exec parameters, and LXD's additional ones. */
function readProgram(query: URLSearchParams): InstanceProgram {
  const directory = query.get('directory');
  return {
    words: query.getAll('command'),
    user: readUidOrGid(query, 'user'),
    group: readUidOrGid(query, 'group'),
    environment: Object.fromEntries(query.getAll('env').map(readVariable)),
    ...(directory === null ? {} : { directory }),
    ...(isTrue(query.get('tty')) ? { terminal: readTerminal(query) } : {}),
  };
}

/** The initial size is a parameter, because a resize arrives only after the program may already have read the size. */
function readTerminal(query: URLSearchParams): typeof usualTerminal {
  const read = (name: keyof typeof usualTerminal): number => {
    const text = query.get(name);
    if (text === null) return usualTerminal[name];
    if (/^[1-9]\d{0,4}$/.test(text) && Number(text) <= 0xffff) return Number(text);
    throw apiError('BadRequest', `${name} must be a number from 1 to 65535, not "${text}"`);
  };
  return { columns: read('columns'), rows: read('rows') };
}

function readVariable(text: string): readonly [string, string] {
  const [, name, value] = /^([^=\0]+)=([^\0]*)$/s.exec(text) ?? [];
  if (name !== undefined && value !== undefined) return [name, value];
  throw apiError('BadRequest', `env must be NAME=VALUE, not "${text}"`);
}
