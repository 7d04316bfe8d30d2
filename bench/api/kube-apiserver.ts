import { spawn } from 'node:child_process';
import { generateKeyPairSync } from 'node:crypto';
import { once } from 'node:events';
import { existsSync, openSync } from 'node:fs';
import { readFile, rm, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { load } from 'js-yaml';

import { describeTestDirectory } from '../../scripts/lab/checkout.ts';
import { onHostOf } from '../../scripts/lab/member-process.ts';
import { runCommand } from '../../scripts/lab/run-command.ts';
import type { LabMember } from '../../scripts/lab/spec.ts';
import type { BenchCluster } from '../kit/bench-cluster.ts';
import { sampleProcesses } from '../kit/sample-processes.ts';
import { describeEtcd, fetchEtcd, startEtcdCluster } from '../store/etcd-cluster.ts';
import { Http2Session, type TlsTarget } from '../store/http2-session.ts';
import { apiTarget } from '../store/systems.ts';
import { prefix } from './instance-load.ts';

const version = '1.34.3';
const root = path.join(import.meta.dirname, '../..');
const environment = path.join(root, 'build', `kubernetes-${version}`);
const program = path.join(environment, 'bin', 'kube-apiserver');
const port = 6443;
const readyLimitMs = 120_000;

/** An API server that serves Instances. */
export interface ApiSystem {
  readonly name: string;
  readonly at: TlsTarget;
  /** The total of all its processes, including the store. */
  readCpuSeconds(): Promise<number>;
}

/** Call it before the cluster starts, so that a missing tool is reported at once. */
export async function fetchKubeApiserver(report: (line: string) => void): Promise<void> {
  await fetchEtcd(report);
  if (existsSync(program)) return;
  report(`installing kubernetes-server ${version} from conda-forge`);
  const source = ['--override-channels', '-c', 'conda-forge', `kubernetes-server=${version}`];
  try {
    await rm(environment, { recursive: true, force: true });
    await runCommand('micromamba', ['create', '--yes', '--prefix', environment, ...source], {
      timeoutMs: 600_000,
    });
  } catch (cause) {
    const advice = 'it needs micromamba on the PATH (https://mamba.readthedocs.io)';
    throw new Error(`cannot install kube-apiserver; ${advice}`, { cause });
  }
}

/**
 * One kube-apiserver with Muster's Instance CRD, on three etcd. They share the members' hosts, disk and certificates,
 * and the API server runs beside etcd's leader, as Muster's is beside its own.
 */
export async function startKubeApiserver(
  stack: AsyncDisposableStack,
  muster: BenchCluster,
): Promise<ApiSystem> {
  const directory = describeTestDirectory('bench-kube');
  stack.defer(() => rm(directory, { recursive: true, force: true, maxRetries: 5 }));
  const etcd = await startEtcdCluster(muster.members, directory);
  stack.defer(() => etcd.close());
  const index = await etcd.findLeader();
  const member = muster.members[index];
  if (member === undefined) throw new Error(`there is no host ${index}`);

  const keyFile = path.join(directory, 'service-accounts.key');
  const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  await writeFile(keyFile, privateKey.export({ type: 'sec1', format: 'pem' }));
  const logFile = path.join(directory, 'kube-apiserver.log');
  const log = openSync(logFile, 'a');
  const [command, ...args] = onHostOf(member, [
    program,
    ...listFlags(member, etcd.target(index).url, keyFile),
  ]);
  const child = spawn(command, args, { stdio: ['ignore', log, log] });
  const exited = once(child, 'exit');
  stack.defer(async () => {
    child.kill('SIGKILL');
    await exited;
  });

  const at = { ...apiTarget({ muster }, index), url: `https://${member.ipAddress}:${port}` };
  try {
    await defineInstances(at, () => child.exitCode !== null);
  } catch (cause) {
    const tail = (await readFile(logFile, 'utf8')).split('\n').slice(-10).join('\n');
    throw new Error(`kube-apiserver does not serve Instances; its log ends with:\n${tail}`, { cause });
  }
  return {
    name: `kube-apiserver ${version} on ${await describeEtcd()}`,
    at,
    async readCpuSeconds() {
      const stores = muster.members.map((_, one) => etcd.usage(one));
      const usages = await Promise.all([sampleProcesses([child.pid ?? 0]), ...stores]);
      return usages.reduce((sum, { cpuSeconds }) => sum + cpuSeconds, 0);
    },
  };
}

async function defineInstances(at: TlsTarget, hasExited: () => boolean): Promise<void> {
  const endMs = performance.now() + readyLimitMs;
  const waitFor = async (url: string): Promise<void> => {
    for (;;) {
      try {
        await send(at, 'GET', url);
        return;
      } catch (error) {
        if (hasExited() || performance.now() > endMs) throw error;
        await delay(250);
      }
    }
  };
  await waitFor('/readyz');
  await send(at, 'POST', '/apis/apiextensions.k8s.io/v1/customresourcedefinitions', await readDefinition());
  await waitFor(prefix);
}

interface Schema {
  description?: string;
  'x-kubernetes-validations': unknown[];
  properties: Record<'metadata' | 'spec', Schema>;
}

/** Without the three parts that Kubernetes rejects, which leaves it less to check than Muster. */
async function readDefinition(): Promise<object> {
  const yaml = await readFile(path.join(root, 'crds', 'instance.yaml'), 'utf8');
  const definition = load(yaml) as { spec: { versions: [{ schema: { openAPIV3Schema: Schema } }] } }; // our own file
  const schema = definition.spec.versions[0].schema.openAPIV3Schema;
  delete schema.properties.metadata.description;
  // Its estimate of the cost of these rules exceeds its budget.
  schema['x-kubernetes-validations'].splice(0, 1);
  schema.properties.spec['x-kubernetes-validations'].splice(5, 1);
  return definition;
}

async function send(at: TlsTarget, method: string, url: string, body?: object): Promise<void> {
  const session = new Http2Session(at);
  try {
    const headers = { ':method': method, ':path': url, 'content-type': 'application/json' };
    const answer = await session.exchange(headers, body && Buffer.from(JSON.stringify(body)));
    const code = Number(answer.headers[':status']);
    if (!(code < 300)) throw new Error(`${method} ${url}: ${code} ${answer.body.toString().slice(0, 2_000)}`);
  } finally {
    session.close();
  }
}

/** Its defaults, except for addresses, certificates and RBAC. */
function listFlags({ dataDirectory, ipAddress }: LabMember, etcdUrl: string, keyFile: string): string[] {
  const file = (base: string): string => path.join(dataDirectory, base);
  const flags = {
    'bind-address': ipAddress,
    'advertise-address': ipAddress,
    'secure-port': port,
    'tls-cert-file': file('member.crt'),
    'tls-private-key-file': file('member.key'),
    'client-ca-file': file('cluster.crt'),
    'authorization-mode': 'RBAC',
    'etcd-servers': etcdUrl,
    'etcd-cafile': file('cluster.crt'),
    'etcd-certfile': file('member.crt'),
    'etcd-keyfile': file('member.key'),
    'service-account-issuer': `https://${ipAddress}:${port}`,
    'service-account-key-file': keyFile,
    'service-account-signing-key-file': keyFile,
    'service-cluster-ip-range': '192.0.2.0/24',
  };
  return Object.entries(flags).map(([name, value]) => `--${name}=${value}`);
}
