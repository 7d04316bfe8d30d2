import { readdirSync, readFileSync } from 'node:fs';
import { request as requestHttps } from 'node:https';
import { Agent, request } from 'undici';
import { describeDataDir } from '../../src/membership/files/data-dir.ts';
import { createPrivateKeyPem, publicKeyPemOf } from '../../src/membership/pki/keys.ts';
import { signClientCertificate, createSelfSignedCertificate } from '../../src/membership/pki/certificates.ts';
import { createTestClient, type ClientTls, type TestClient } from '../support/apiserver/api-client.ts';
import { DaemonCluster } from '../support/members/daemon-cluster.ts';
import { eventually } from '../support/eventually.ts';
import { MemberProcesses } from '../support/members/member-processes.ts';
import { evaluateAnswer } from './evaluate.ts';
import { startPinger, type Pinger } from './pinger.ts';
import { createSamples, owner, tenantNamespace, type Sample } from './samples.ts';

/**
 * From whom it comes: nobody, a host that may join, a login without rights, one with all rights in its own namespace,
 * another member.
 */
export type LoginName = 'guest' | 'joiner' | 'member' | 'nobody' | 'tenant';
export const loginNames: readonly LoginName[] = ['nobody', 'guest', 'joiner', 'tenant', 'member'];

type Method = 'GET' | 'PATCH' | 'POST' | 'PUT';

interface TypedBody {
  readonly type: string;
  readonly bytes: Buffer;
}

/** A running member, and all that an attacker may hold. */
export interface Target extends AsyncDisposable {
  readonly port: number;
  readonly authorityPem: string;
  readonly logins: Readonly<Record<LoginName, ClientTls>>;
  readonly admin: TestClient;
  /** Sends a request, and rejects unless the answer is a right one. */
  ask(
    login: LoginName,
    method: Method,
    path: string,
    body?: TypedBody,
    headers?: Readonly<Record<string, string>>,
  ): Promise<number>;
  /** A token with which a host named `joiner` may become a member. */
  readonly joinToken: string;
  /** One of the objects that the tenant has. */
  sample(index: number): Sample;
  /** Makes new ones in place of those that earlier attacks have damaged. */
  renewSamples(): Promise<void>;
  /** Starts the member again when an attack has ended it, and forgets what was seen until now. */
  recover(): Promise<void>;
  /** What the attacks since `recover` did to the member; undefined: nothing worth mentioning. */
  findDamage(): string | undefined;
  /** As long as garbage is not collected it says little of a single input. */
  maxMegabytes(): number;
}

const name = 'n1';
const attacker = 'n2';
const joinerName = 'joiner';
const startMs = 60_000;
const limits = {
  /** The member's main thread, without answering anybody. */
  busyMs: 1_000,
  /** A machine with too much to do may take this long by itself. */
  silentMs: 15_000,
};

export async function startTarget(): Promise<Target> {
  const cluster = await DaemonCluster.create();
  const processes = new MemberProcesses();
  const dataDir = cluster.dataDir(name);
  const { code, stderr } = await cluster.init(name);
  if (code !== 0) throw new Error(stderr);
  const { address } = await cluster.config(name);
  const port = Number(address.split(':')[1]);
  const watch: { pinger?: Pinger; helperPid?: number } = {};

  const start = async (): Promise<void> => {
    await watch.pinger?.stop();
    processes.start(name, dataDir, ['--log-level', 'warn']);
    await eventually('answer of the member', startMs, () => askForReadiness(port));
    const pid = processes.pid(name) ?? 0;
    watch.pinger = await startPinger(port, pid);
    const helperPid = findHelper(pid);
    if (helperPid !== undefined) watch.helperPid = helperPid;
  };
  await start(); // A member by its keys alone: no process of it runs, so that whoever holds them speaks for it undisturbed.
  const joined = await cluster.join(attacker, await cluster.token(name, attacker));
  if (joined.code !== 0) throw new Error(joined.stderr);
  const files = describeDataDir(dataDir);
  const authorityPem = readFileSync(files.clusterCert, 'utf8');
  const authority = { certPem: authorityPem, keyPem: readFileSync(files.clusterKey, 'utf8') };
  const logIn = async (user: string, groups: readonly string[] = []): Promise<ClientTls> => {
    const keyPem = createPrivateKeyPem();
    const request = { user, groups, publicKeyPem: publicKeyPemOf(keyPem) };
    return {
      caPem: authorityPem,
      keyPem,
      certPem: await signClientCertificate(authority, request, performance.timeOrigin),
    };
  };
  const attackerFiles = describeDataDir(cluster.dataDir(attacker));
  const admin = createTestClient(`https://${address}`, await logIn('root', ['system:masters']));
  await furnish(admin);
  const ownerUid = (await admin.send('POST', owner.collection, owner.object)).body.metadata.uid;
  const state = { isHarmed: false, round: 0, samples: [] as readonly Sample[] };

  const joinerKeyPem = createPrivateKeyPem();
  const joinerCertPem = await createSelfSignedCertificate(joinerKeyPem, joinerName, performance.timeOrigin);
  const logins: Record<LoginName, ClientTls> = {
    joiner: { caPem: authorityPem, certPem: joinerCertPem, keyPem: joinerKeyPem },
    nobody: { caPem: authorityPem },
    guest: await logIn('guest'),
    tenant: await logIn('tenant'),
    member: {
      caPem: authorityPem,
      certPem: readFileSync(attackerFiles.memberCert, 'utf8'),
      keyPem: readFileSync(attackerFiles.memberKey, 'utf8'),
    },
  };
  const agents = Object.fromEntries(
    Object.entries(logins).map(([login, { caPem: ca, certPem: cert, keyPem: key }]) => [
      login,
      new Agent({ connect: { ca, cert, key, servername: 'localhost' } }),
    ]),
  ) as Record<LoginName, Agent>;

  const lookForHarm = (): string | undefined => {
    const helper = findHelper(processes.pid(name) ?? 0);
    const log = `\nthe end of its log:\n${processes.log(name)}`;
    if (!processes.isRunning(name)) return `the member has ended${log}`;
    if (helper !== watch.helperPid) return `the member's database helper has ended${log}`;
    const { busyMs = 0, silentMs = 0 } = watch.pinger?.read() ?? {};
    if (busyMs > limits.busyMs) return `the member has answered nobody for ${busyMs} ms of its CPU time`;
    if (silentMs > limits.silentMs) return `the member was silent for ${silentMs} ms`;
    return undefined;
  };

  return {
    port,
    authorityPem,
    admin,
    logins,
    async ask(login, method, path, body, more = {}) {
      const headers = body === undefined ? more : { 'content-type': body.type, ...more };
      const options = { dispatcher: agents[login], method, headers, body: body?.bytes ?? null };
      const answer = await request(`https://${address}${path}`, options);
      const contentType = String(answer.headers['content-type'] ?? '');
      const text = await answer.body.text();
      // The response has only an audit ID, and the log is deleted with the member.
      if (answer.statusCode === 500) console.error(processes.log(name).split('\n').slice(-3).join('\n'));
      evaluateAnswer({ code: answer.statusCode, contentType, text });
      return answer.statusCode;
    },
    joinToken: await cluster.token(name, joinerName),
    sample: (index) => state.samples[index % state.samples.length] as Sample, // -- there are some
    async renewSamples() {
      // What others refer to stays for a while, so each round has names of its own.
      state.round += 1;
      state.samples = createSamples(`one${state.round}`, ownerUid);
      for (const { collection, object } of state.samples) {
        const { code, text } = await admin.send('POST', collection, object);
        if (code !== 201) throw new Error(text);
      }
    },
    async recover() {
      if (!processes.isRunning(name)) await start();
      // What an earlier attack has begun may still be under way.
      if (state.isHarmed) await watch.pinger?.settled();
      state.isHarmed = false;
      watch.pinger?.read();
    },
    findDamage() {
      const harm = lookForHarm();
      state.isHarmed = harm !== undefined;
      return harm;
    },
    maxMegabytes: () => watch.pinger?.maxMegabytes() ?? 0,
    async [Symbol.asyncDispose]() {
      await watch.pinger?.stop();
      await admin.close();
      for (const agent of Object.values(agents)) await agent.destroy();
      await processes[Symbol.asyncDispose]();
      await cluster[Symbol.asyncDispose]();
    },
  };
}

/** A namespace with an object of each kind, all rights in it, and that to define kinds, which are the whole cluster's. */
async function furnish(admin: TestClient): Promise<void> {
  const rbac = '/apis/rbac.authorization.k8s.io/v1';
  const subjects = [{ kind: 'User', apiGroup: 'rbac.authorization.k8s.io', name: 'tenant' }];
  const roleRef = (kind: string, role: string) => ({
    apiGroup: 'rbac.authorization.k8s.io',
    kind,
    name: role,
  });
  const definitions = {
    apiGroups: ['apiextensions.k8s.io', 'hostile.example'],
    resources: ['*'],
    verbs: ['*'],
  };
  const everything = { apiGroups: ['*'], resources: ['*'], verbs: ['*'] };
  const space = `${rbac}/namespaces/${tenantNamespace}`;
  const objects: readonly (readonly [string, object])[] = [
    ['/api/v1/namespaces', { metadata: { name: tenantNamespace } }],
    [`${space}/roles`, { metadata: { name: 'all' }, rules: [everything] }],
    [`${space}/rolebindings`, { metadata: { name: 'all' }, subjects, roleRef: roleRef('Role', 'all') }],
    [`${rbac}/clusterroles`, { metadata: { name: 'define' }, rules: [definitions] }],
    [
      `${rbac}/clusterrolebindings`,
      { metadata: { name: 'define' }, subjects, roleRef: roleRef('ClusterRole', 'define') },
    ],
  ];
  for (const [path, object] of objects) {
    const answer = await admin.send('POST', path, object);
    if (answer.code !== 201) throw new Error(answer.text);
  }
}

function askForReadiness(port: number): Promise<void> {
  return new Promise((resolve, reject) => {
    const request = requestHttps(
      { host: '127.0.0.1', port, path: '/readyz', rejectUnauthorized: false, agent: false },
      (response) => {
        response.resume();
        if (response.statusCode === 200) resolve();
        else reject(new Error(`it answers ${response.statusCode}`));
      },
    );
    request.once('error', reject).end();
  });
}

/** The process that holds the database: it reads what members send, in C. */
function findHelper(pid: number): number | undefined {
  return readdirSync('/proc')
    .map(Number)
    .find((child) => {
      try {
        const text = readFileSync(`/proc/${child}/stat`, 'utf8');
        return text.includes('(muster-dqlite)') && text.split(') ')[1]?.split(' ')[1] === String(pid);
      } catch {
        return false; // No process, or one that has just ended.
      }
    });
}
