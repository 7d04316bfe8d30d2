import assert from 'node:assert/strict';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { runCommand, tryCommand } from '../../../scripts/lab/run-command.ts';
import type { InstanceSpec } from '../../../src/api/generated/instance.ts';
import { DocumentError } from '../../../src/documents/document-error.ts';
import { createRandom } from '../../proof/random.ts';
import { installCondaPackage } from '../../support/clients/conda-tools.ts';
import { compose, readLastSpec, readSecretsOf } from '../../support/compose.ts';
import { buildOnce } from '../../support/images/stock-images.ts';

// The seed is fixed, because others can find a file that only Compose refuses: it reads `.env` a second time with the final values, so `${A:?}` fails
// if a later line empties A, and it miscounts the braces of `${A:-{}} ${B}`.
const seed = Number(process.env['MUSTER_COMPOSE_SEED'] ?? 1);
const rounds = 400;
const specification = 'docker-compose=5.5.1';

interface Outcome {
  readonly environment: Readonly<Record<string, string | null>>;
  readonly command: readonly string[];
}

function provideCompose(): Promise<string> {
  return buildOnce('docker-compose', specification, 'bin', async (work) => {
    const prefix = join(work, 'prefix');
    await installCondaPackage(specification, prefix);
    await runCommand('cp', [join(prefix, 'bin/docker-compose'), join(work, 'out')]);
  });
}

const random = createRandom(seed);
const names = ['A', 'B', 'c_1', 'TAG', 'EMPTY'];
const plain = ['a', 'é', '7', ' ', '\t', '#', ' #', '=', ':', '-', '+', '?', '}', '{a}', '$$', '$ ', '`a`'];
const escapes = ['\\\\', '\\"', "\\'", '\\$A', '\\t', '\\d', '\\0101', '\\07 '];
const risky = ['"', "'", '\\', '$', '${', '{', '\n', '${A:1}', '${1}'];

function repeat(most: number, write: () => string): string[] {
  return Array.from({ length: random.between(0, most) }, write);
}

function writeValue(depth = 0): string {
  return repeat(4, () => {
    const kind = random.between(0, 60);
    const name = random.pick(names);
    if (kind === 0) return random.pick(risky);
    if (kind < 10) return random.pick(escapes);
    if (kind < 20) return random.pick([`$${name}`, `\${${name}}`]);
    if (kind > 30 || depth > 1) return random.pick(plain);
    const operator = kind === 30 ? random.pick(['?', ':?']) : random.pick(['-', ':-', '+', ':+']);
    return `\${${name}${operator}${writeValue(depth + 1)}}`;
  }).join('');
}

function writeEnvFile(): string {
  return repeat(5, () => {
    const name = random.pick(names);
    const quote = random.pick(['', '', '"', "'"]);
    const start = random.pick(['', '', ' ', 'export ', '# ']) + name;
    const value =
      random.pick(['=', '=', ' = ', ': ']) + quote + writeValue() + quote + random.pick(['', '', ' # c']);
    return start + (random.between(0, 8) === 0 ? '' : value) + random.pick(['\n', '\n\n', '\r\n']);
  }).join('');
}

function writeCommand(): string {
  const words = [
    'a',
    '2',
    ' ',
    ' ',
    '""',
    '"b c"',
    "'\\d \"'",
    '"\\d\\"\\n"',
    '\\ ',
    '$$(a b)',
    '`a b`',
    '$TAG',
    '#',
  ];
  return repeat(6, () => random.pick(random.between(0, 25) === 0 ? [';', '>', '&&', '(', '"'] : words)).join(
    '',
  );
}

/** `config` prints a dollar sign twice. Muster leaves out what is unset, and notes what has a line break. */
function normalize({ environment, command }: Outcome, unescape = (text: string) => text): Outcome {
  const entries = Object.entries(environment).flatMap(([name, value]) => {
    const line = value?.replace(/\n$/, '');
    return line === undefined || /[\n\r\0]/.test(line) || !/^[A-Za-z_][\w.-]*$/.test(name)
      ? []
      : [[name, unescape(line)] as const];
  });
  return { environment: Object.fromEntries(entries), command: command.map(unescape) };
}

async function askMuster(
  text: string,
  files: Readonly<Record<string, string>>,
): Promise<Outcome | undefined> {
  try {
    const composition = await compose(text, files);
    const spec = readLastSpec(composition) as InstanceSpec; // instances come last
    const entries = Object.entries(spec.config ?? {}).map(
      ([key, value]) => [key.replace('environment.', ''), value] as const,
    );
    const command = spec.application?.args;
    return (
      command && {
        environment: { ...Object.values(readSecretsOf(composition))[0], ...Object.fromEntries(entries) },
        command,
      }
    );
  } catch (error) {
    if (error instanceof DocumentError) return undefined;
    throw error;
  }
}

describe(`long: Compose files, compared with docker-compose (MUSTER_COMPOSE_SEED=${seed})`, function () {
  this.timeout(900_000);
  let program = '';
  let directory = '';
  before(async () => {
    [program, directory] = [await provideCompose(), await mkdtemp(join(tmpdir(), 'muster-compose-'))];
  });
  after(() => rm(directory, { recursive: true, force: true }));

  async function askCompose(files: Readonly<Record<string, string>>): Promise<Outcome | undefined> {
    for (const [name, text] of Object.entries(files)) await writeFile(join(directory, name), text);
    const args = ['--file', join(directory, 'compose.yaml'), 'config', '--format', 'json'];
    const { code, stdout } = await tryCommand(program, args, {
      env: { TAG: '16', EMPTY: '', HOME: directory },
    });
    if (code !== 0) return undefined;
    const { environment = {}, command = [] } = (JSON.parse(stdout) as { services: { a: Partial<Outcome> } })
      .services.a;
    return normalize({ environment, command }, (text) => text.replaceAll('$$', '$'));
  }

  it('reads the same variables and commands, and refuses the same files', async () => {
    let taken = 0;
    for (let round = 0; round < rounds; round += 1) {
      const environment = { V: writeValue(), A: random.pick([null, 'own']) };
      const service = { image: 'x', env_file: 'a.env', environment, command: writeCommand() };
      const text = JSON.stringify({ services: { a: service } });
      const files = { 'compose.yaml': text, '.env': writeEnvFile(), 'a.env': writeEnvFile() };
      const ours = await askMuster(text, files);
      const theirs = await askCompose(files);
      assert.deepEqual(ours, theirs, JSON.stringify({ round, files, ours, theirs }, undefined, 1));
      taken += Number(theirs !== undefined);
    }
    assert(taken > rounds / 3, `only ${taken} files were valid`);
  });
});
