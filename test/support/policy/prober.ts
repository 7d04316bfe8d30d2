import { spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { servedPorts, type AclCase, type PredictedOutcome } from './acl-cases.ts';

export interface Attempt extends Pick<AclCase, 'port' | 'protocol'> {
  readonly address: string;
  readonly waitMs?: number;
}

export interface ProberQuestion extends Attempt {
  readonly id: string;
  readonly waitMs: number;
  /** Asks only whether the attempt with this id has arrived. */
  readonly token?: string;
}

export interface ProbeResult {
  readonly fate: PredictedOutcome;
  /** Who answered, and the address that it took the client for. */
  readonly answer?: string;
}

export interface Prober {
  attempt(attempt: Attempt, id?: string): Promise<ProbeResult>;
  hasHeard(token: string): Promise<boolean>;
  stop(): Promise<void>;
}

/** `enter` is a command that runs another in a network namespace, such as `ip netns exec NAME`. */
export async function startProber(name: string, enter: readonly string[], waitMs = 600): Promise<Prober> {
  const script = join(import.meta.dirname, 'prober-process.ts');
  const [program = '', ...args] = [...enter, process.execPath, script, name, ...servedPorts.map(String)];
  const child = spawn(program, args, { stdio: ['pipe', 'pipe', 'inherit'] });
  const ended = once(child, 'exit');
  type Reply = ProbeResult & { readonly id: string; readonly isHeard: boolean };
  const waiting = new Map<string, (reply: Reply) => void>();
  createInterface({ input: child.stdout }).on('line', (line) => {
    const reply = JSON.parse(line) as Reply; // from prober-process.ts
    waiting.get(reply.id)?.(reply);
    waiting.delete(reply.id);
  });
  const replyTo = (id: string): Promise<Reply> =>
    Promise.race([
      new Promise<Reply>((resolve) => waiting.set(id, resolve)),
      ended.then(() => Promise.reject(new Error(`the prober of ${name} has ended`))),
    ]);
  const ask = (question: object, id: string = randomUUID()): Promise<Reply> => {
    child.stdin.write(`${JSON.stringify({ waitMs, ...question, id })}\n`);
    return replyTo(id);
  };
  await replyTo('ready');
  return {
    attempt: ask,
    hasHeard: async (token) => (await ask({ token })).isHeard,
    async stop() {
      if (!child.stdin.writableEnded) child.stdin.end();
      await ended;
    },
  };
}

/** `leaked`: no answer came, yet the packet has arrived. */
export async function probeBetween(
  from: Prober,
  to: Prober,
  attempt: Attempt,
): Promise<PredictedOutcome | 'leaked'> {
  const id = randomUUID();
  const { fate } = await from.attempt(attempt, id);
  return fate !== 'passes' && (await to.hasHeard(id)) ? 'leaked' : fate;
}
