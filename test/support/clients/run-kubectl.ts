import assert from 'node:assert/strict';
import { type ChildProcess, execFile, spawn } from 'node:child_process';
import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { TestTls } from '../apiserver/api-server.ts';
import { minimalEnv } from '../minimal-env.ts';

export interface KubectlResult {
  readonly code: number;
  readonly stdout: string;
  readonly stderr: string;
}

export interface Kubectl {
  /** `input` goes to the standard input, for `-f -`. */
  run(args: readonly string[], input?: string, env?: Record<string, string>): Promise<KubectlResult>;
  /** For commands that stay, such as `proxy`: whoever starts one ends it. */
  start(args: readonly string[]): ChildProcess;
}

const binaries = join(import.meta.dirname, '../../../build/bin');
const timeoutMs = 20_000;

/** The real kubectl, with a kubeconfig and a cache of its own in `folder`; `program` may name an older one. */
export function createKubectl(directory: string, url: string, tls: TestTls, program = 'kubectl'): Kubectl {
  const kubeconfig = writeKubeconfig(directory, url, tls);
  return createClient(program, directory, [
    ...['--kubeconfig', kubeconfig],
    ...['--cache-dir', join(directory, `cache-${program}`)],
  ]);
}

/** Expects success; answers what was printed. */
export async function succeed(client: Kubectl, args: readonly string[], input?: string): Promise<string> {
  const { code, stdout, stderr } = await client.run(args, input);
  assert.equal(code, 0, `${args.join(' ')}: ${stderr}`);
  return stdout;
}

/** Answers the name of the file. */
export function writeKubeconfig(directory: string, url: string, tls: TestTls): string {
  const kubeconfig = join(directory, 'kubeconfig');
  writeFileSync(kubeconfig, JSON.stringify(buildKubeconfig(url, tls)), { mode: 0o600 });
  return kubeconfig;
}

/** Any program of build/bin, such as helm, at home in `folder`. */
export function createClient(program: string, directory: string, fixed: readonly string[]): Kubectl {
  const binary = join(binaries, program);
  if (!existsSync(binary)) throw new Error(`${binary} is missing: "sh scripts/setup tests" fetches it`);
  const home = { ...minimalEnv, GOGC: process.env['GOGC'], HOME: directory };
  return {
    start: (args) => spawn(binary, [...fixed, ...args], { env: home }),
    run: (args, input = '', env = {}) =>
      new Promise((resolve) => {
        const options = { timeout: timeoutMs, env: { ...home, ...env } };
        const child = execFile(binary, [...fixed, ...args], options, (error, stdout, stderr) => {
          const code = error === null ? 0 : typeof error.code === 'number' ? error.code : 1;
          resolve({ code, stdout, stderr });
        });
        child.stdin?.end(input);
      }),
  };
}

function buildKubeconfig(url: string, { caPem, certPem, keyPem }: TestTls): object {
  const encode = (text: string): string => Buffer.from(text).toString('base64');
  const name = 'test';
  return {
    apiVersion: 'v1',
    kind: 'Config',
    'current-context': name,
    contexts: [{ name, context: { cluster: name, user: name } }],
    clusters: [{ name, cluster: { server: url, 'certificate-authority-data': encode(caPem) } }],
    users: [
      { name, user: { 'client-certificate-data': encode(certPem), 'client-key-data': encode(keyPem) } },
    ],
  };
}
