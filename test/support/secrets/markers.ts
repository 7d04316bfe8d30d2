// Values that stand for secrets, and the places where none of them may be.
import { randomBytes } from 'node:crypto';
import { globSync, readFileSync } from 'node:fs';

export interface Markers extends Disposable {
  /** Returns a new value for that input. */
  create(input: string): string;
  /** Adds a secret that Muster has drawn itself, and returns it. */
  add(input: string, secret: string): string;
  /** Returns the inputs whose marker is in the text, also in base64. */
  findIn(text: string): readonly string[];
  /** Looks at all processes now. That also happens several times a second. */
  scanProcesses(): void;
  /** The command lines that had a marker. */
  readonly exposed: ReadonlySet<string>;
}

/** Base64 has three forms of a text, by its offset. Each is cut to the characters that its neighbors do not change. */
function listForms(secret: string): readonly string[] {
  return [secret, ...['', ' ', '  '].map((lead) => btoa(lead + secret).slice(4, -4))];
}

function readIfRunning(file: string): string {
  try {
    return readFileSync(file, 'latin1');
  } catch {
    return '';
  }
}

export function watchMarkers(): Markers {
  const forms = new Map<string, string>();
  const exposed = new Set<string>();
  const markers: Markers = {
    exposed,
    create: (input) => markers.add(input, `marker${randomBytes(17).toString('hex')}`),
    add(input, secret) {
      for (const form of listForms(secret)) forms.set(form, input);
      return secret;
    },
    findIn: (text) => [
      ...new Set([...forms].filter(([form]) => text.includes(form)).map(([, input]) => input)),
    ],
    scanProcesses() {
      for (const directory of globSync('/proc/[0-9]*')) {
        const line = readIfRunning(`${directory}/cmdline`);
        if (markers.findIn(line).length === 0) continue;
        // A client has the arguments that this test typed, until it has started.
        const isTyped = readIfRunning(`${directory}/status`).includes(`\nPPid:\t${process.pid}\n`);
        if (!isTyped) exposed.add(line.replaceAll('\0', ' '));
      }
    },
    [Symbol.dispose]: () => clearInterval(timer),
  };
  const timer = setInterval(() => markers.scanProcesses(), 200);
  return markers;
}
