import { rm } from 'node:fs/promises';
import { connect, type Socket } from 'node:net';
import { join } from 'node:path';
import { addAbortSignal } from 'node:stream';
import { isDeepStrictEqual } from 'node:util';
import type { Clock } from '../../base/clock.ts';
import { createDeadline } from '../../base/deadline.ts';
import { isAccessible } from '../../base/is-accessible.ts';
import { isJsonObject, parseJson } from '../../base/json-object.ts';
import { replaceFile } from '../../base/replace-file.ts';
import type { CommandRunner } from '../exec/command.ts';
import { HostError, isHostError } from '../exec/host-error.ts';
import { identifyProcess, type ProcessIdentity } from '../exec/process-identity.ts';
import { readText } from '../exec/read-text.ts';
import { findService, stopService, type Service } from '../exec/service.ts';
import type { HostAgentPaths } from '../shared/host-agent-paths.ts';
import type { SpeakerSpec } from './plan-speaker.ts';
import { renderSpeaker, type Setting } from './render-speaker.ts';

interface BgpSpeakerDeps {
  readonly commands: CommandRunner;
  readonly clock: Clock;
  /** The speaker's directory, which is owned by the user that bgpd runs as. */
  readonly directory: string;
  /** The file that records the settings sent to bgpd. It lies outside `directory`. */
  readonly recordPath: string;
}

/** The settings sent to a bgpd process. A change is first recorded as unconfirmed, so that an interrupted one is completed. */
interface Told {
  readonly process: ProcessIdentity;
  readonly asn: number;
  readonly settings: readonly (Omit<Setting, 'put'> & { readonly isSure: boolean })[];
}

const bgpdProgram = '/usr/lib/frr/bgpd';
/**
 * Without zebra, bgpd knows no local IPv6 address for a session over IPv4. FRR 10 then closes the session unless it has this flag,
 * which FRR 8 rejects. IPv6 prefixes go over such a session only with an explicit next hop.
 */
export const mixedFamiliesFlag = '--v6-with-v4-nexthop';
const answerMs = 30_000;

const maxBytes = 4 * 1024 ** 2;
// A response ends with three zero bytes and a status byte.
const endBytes = 4;

/**
 * A client for the command line of an FRR daemon, on the socket that vtysh uses. Starting vtysh for each poll
 * would cost far more, and would expose passwords.
 */
class Vty implements Disposable {
  readonly #socket: Socket;
  readonly #chunks: AsyncIterator<Buffer, undefined>;

  constructor(path: string, signal: AbortSignal) {
    this.#socket = addAbortSignal(signal, connect(path));
    this.#chunks = this.#socket[Symbol.asyncIterator]();
  }

  async try(line: string): Promise<{ readonly isDone: boolean; readonly text: string }> {
    this.#socket.write(`${line}\0`);
    let answer = Buffer.alloc(0);
    while (answer.length < endBytes || answer.readUIntBE(answer.length - endBytes, 3) !== 0) {
      const { value } = await this.#chunks.next();
      if (value === undefined || answer.length > maxBytes)
        throw new HostError('CommandFailed', 'querying bgpd: unexpected response');
      answer = Buffer.concat([answer, value]);
    }
    return { isDone: answer.at(-1) === 0, text: answer.subarray(0, -endBytes).toString() };
  }

  async ask(line: string): Promise<string> {
    const { isDone, text } = await this.try(line);
    if (isDone) return text;
    const said = line.includes(' password ') ? 'a password' : `"${line}": ${text.trim()}`;
    throw new HostError('CommandFailed', `configuring bgpd: it refused ${said}`);
  }

  [Symbol.dispose](): void {
    this.#socket.destroy();
  }
}

/**
 * Manages the member's own bgpd, which outlives musterd. It runs without zebra and listens on no port, so it
 * changes none of the host's routes and does not conflict with an FRR that the host runs.
 */
export class BgpSpeaker {
  readonly #deps: BgpSpeakerDeps;
  readonly #service: Service;

  constructor(
    commands: CommandRunner,
    clock: Clock,
    { bgp, records }: Pick<HostAgentPaths, 'bgp' | 'records'>,
  ) {
    this.#deps = { commands, clock, directory: bgp, recordPath: join(records, 'bgp.json') };
    const pidFile = join(bgp, 'bgpd.pid');
    this.#service = { program: 'bgpd', pidFile, mark: `--pid_file=${pidFile}` };
  }

  /** Applies the spec, and returns the addresses of the peers that have an established session. */
  async keep(spec: SpeakerSpec, parent: AbortSignal): Promise<ReadonlySet<string>> {
    using deadline = createDeadline(this.#deps.clock, answerMs, 'talking to bgpd', parent);
    try {
      const told = await this.#open(spec.asn, deadline.signal);
      using vty = new Vty(join(this.#deps.directory, 'bgpd.vty'), deadline.signal);
      await vty.ask('enable');
      await this.#report(vty, told, renderSpeaker(spec));
      return parseEstablished(await vty.ask('show bgp summary json'));
    } catch (error) {
      // A bgpd that hangs or has lost its socket is stopped, because it would keep announcing stale routes.
      if (!parent.aborted && !isHostError(error, 'CommandFailed', 'NotSupported')) await this.remove(parent);
      throw error;
    }
  }

  async remove(signal: AbortSignal): Promise<void> {
    const { clock, directory, recordPath } = this.#deps;
    await stopService(this.#service, clock, signal);
    await rm(directory, { recursive: true, force: true });
    await rm(recordPath, { force: true });
  }

  async #open(asn: number, signal: AbortSignal): Promise<Told> {
    const { commands, directory, recordPath } = this.#deps;
    const told = parseTold(await readText(recordPath));
    if (told?.asn === asn && isDeepStrictEqual(told.process, await this.#find())) return told;
    await this.remove(signal);
    if (!(await isAccessible(bgpdProgram)))
      throw new HostError('NotSupported', 'BGP requires the package frr');
    await commands.run(
      { program: 'install', args: ['-d', '-o', 'frr', '-g', 'frr', '-m', '700', directory] },
      signal,
    );
    const help = await commands.run({ program: bgpdProgram, args: ['--help'] }, signal);
    const args = [
      ...[this.#service.mark, `--vty_socket=${directory}`, '--config_file=/dev/null', '--daemon'],
      ...['--no_zebra', '--no_kernel', '--bgp_port=0', '--vty_port=0', '--limit-fds=4096', '--log=syslog'],
      ...(help.includes(mixedFamiliesFlag) ? [mixedFamiliesFlag] : []),
    ];
    await commands.run({ program: bgpdProgram, args }, signal);
    const process = await this.#find();
    if (process === undefined)
      throw new HostError('CommandFailed', 'starting bgpd: it exited; see the system log');
    return { process, asn, settings: [] };
  }

  async #find(): Promise<ProcessIdentity | undefined> {
    const found = await findService(this.#service);
    return found && identifyProcess(found.pid);
  }

  async #report(vty: Vty, told: Told, wanted: readonly Setting[]): Promise<void> {
    const digests = new Set(wanted.map(({ digest }) => digest));
    const kept = told.settings.filter(({ digest, isSure }) => isSure && digests.has(digest));
    const sure = new Set(kept.map(({ digest }) => digest));
    const stale = told.settings.filter(({ digest }) => !digests.has(digest));
    const missing = wanted.filter(({ digest }) => !sure.has(digest));
    if (stale.length + missing.length === 0) return;
    const note = (settings: Told['settings']): Promise<void> =>
      replaceFile(this.#deps.recordPath, JSON.stringify({ ...told, settings }), 0o600);
    const mark = (all: readonly Omit<Setting, 'put'>[], isSure: boolean) =>
      all.map(({ digest, take }) => ({ digest, take, isSure }));
    await note([...kept, ...mark([...stale, ...missing], false)]);
    // Errors are ignored, because the setting may already be gone.
    for (const { take } of stale.toReversed()) await configure(vty, take, (line) => vty.try(line));
    for (const { put } of missing) await configure(vty, put, (line) => vty.ask(line));
    await note(mark(wanted, true));
  }
}

async function configure(
  vty: Vty,
  lines: readonly string[],
  say: (line: string) => Promise<unknown>,
): Promise<void> {
  await vty.ask('configure terminal');
  for (const line of lines) await say(line);
  await vty.ask('end');
}

function parseTold(text: string): Told | undefined {
  // If the record is corrupt, the configuration of a running bgpd is unknown, so bgpd is restarted.
  return parseJson(text) as Told | undefined; // this module wrote the file
}

function parseEstablished(text: string): ReadonlySet<string> {
  const summary: unknown = JSON.parse(text);
  const peers = Object.values(isJsonObject(summary) ? summary : {}).flatMap((family) =>
    isJsonObject(family) && isJsonObject(family['peers']) ? Object.entries(family['peers']) : [],
  );
  return new Set(
    peers
      .filter(([, peer]) => isJsonObject(peer) && peer['state'] === 'Established')
      .map(([address]) => address),
  );
}
