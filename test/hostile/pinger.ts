import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { Agent, get } from 'node:https';
import { parentPort, Worker, workerData } from 'node:worker_threads';

/** What is seen of a member from outside while others attack it. */
export interface Pinger {
  /** The worst since the last call; begins again. */
  read(): Seen;
  /** Resolves when the member has answered once more. */
  settled(): Promise<void>;
  /** Since the last call. */
  maxMegabytes(): number;
  stop(): Promise<void>;
}

export interface Seen {
  /** For how long the member's main thread has computed without answering anybody. */
  readonly busyMs: number;
  /** For how long nobody was answered, whatever the reason was: also a machine with too much to do. */
  readonly silentMs: number;
}

interface Subject {
  readonly port: number;
  readonly pid: number;
  readonly cells: SharedArrayBuffer;
}

const cell = { busy: 0, silent: 1, megabytes: 2, isStopping: 3 } as const;
const pauseMs = 50;
const tickMs = 10; // the kernel's own unit in /proc/PID/stat, on every architecture that we run on

/** Asks `/readyz` without a pause, from a thread of its own: this process has enough to do with attacking. */
export async function startPinger(port: number, pid: number): Promise<Pinger> {
  const cells = new Int32Array(new SharedArrayBuffer(16));
  const subject: Subject = { port, pid, cells: cells.buffer };
  const worker = new Worker(new URL(import.meta.url), { workerData: subject });
  worker.unref();
  await once(worker, 'message');
  return {
    read: () => ({
      busyMs: Atomics.exchange(cells, cell.busy, 0),
      silentMs: Atomics.exchange(cells, cell.silent, 0),
    }),
    async settled() {
      await once(worker, 'message');
    },
    maxMegabytes: () => Atomics.exchange(cells, cell.megabytes, 0),
    async stop() {
      Atomics.store(cells, cell.isStopping, 1);
      await worker.terminate();
    },
  };
}

async function ping({ port, pid, cells: buffer }: Subject): Promise<void> {
  const cells = new Int32Array(buffer);
  const raise = (at: number, value: number): void => {
    if (value > Atomics.load(cells, at)) Atomics.store(cells, at, Math.round(value));
  };
  const agent = new Agent({ keepAlive: true, maxSockets: 1, rejectUnauthorized: false });
  while (Atomics.load(cells, cell.isStopping) === 0) {
    const startMs = performance.now();
    const startCpuMs = readMainThreadMs(pid);
    const note = (): void => {
      raise(cell.silent, performance.now() - startMs);
      raise(cell.busy, readMainThreadMs(pid) - startCpuMs);
      raise(cell.megabytes, readMegabytes(pid));
    };
    // Whoever waits for the end of a long silence looks before it is over.
    const looking = setInterval(note, pauseMs);
    await askForReadiness(agent, port);
    clearInterval(looking);
    note();
    parentPort?.postMessage('seen');
    await new Promise((resolve) => setTimeout(resolve, pauseMs));
  }
}

/** Resolves with any answer, and when there is none: the process itself is watched elsewhere. */
function askForReadiness(agent: Agent, port: number): Promise<void> {
  return new Promise((resolve) => {
    const request = get({ host: '127.0.0.1', port, path: '/readyz', agent }, (response) => {
      response.resume().once('close', resolve);
    });
    request.once('error', () => resolve());
  });
}

/** CPU time of the thread that answers: on a machine with too much to do it says more than a clock. */
function readMainThreadMs(pid: number): number {
  const text = readProc(`/proc/${pid}/task/${pid}/stat`);
  const fields = text.slice(text.lastIndexOf(')') + 2).split(' ');
  const [user = '0', system = '0'] = fields.slice(11, 13);
  return (Number(user) + Number(system)) * tickMs;
}

function readMegabytes(pid: number): number {
  return Number(/VmRSS:\s+(\d+)/u.exec(readProc(`/proc/${pid}/status`))?.[1] ?? 0) / 1_024;
}

function readProc(file: string): string {
  try {
    return readFileSync(file, 'utf8');
  } catch {
    return ''; // The process has ended; whoever started it knows that.
  }
}

if (parentPort !== null) void ping(workerData as Subject);
