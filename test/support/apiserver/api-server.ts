import { randomBytes } from 'node:crypto';
import { readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { load } from 'js-yaml';
import { type ApiServer, type ApiServerDeps, createApiServer } from '../../../src/apiserver/api-server.ts';
import type { CustomResourceDefinition } from '../../../src/api/builtin.ts';
import { skipValidationOfSchemas } from '../../../src/apiserver/schema/definition/check-version.ts';
import { encodeJson } from '../../../src/apiserver/schema/encode-json.ts';
import { signClientCertificate } from '../../../src/membership/pki/certificates.ts';
import { systemClock } from '../../../src/base/clock.ts';
import { silentLogger } from '../../../src/base/logger.ts';
import type { StoredEntry } from '../../../src/consensus/store/store.ts';
import { createTestClient } from './api-client.ts';
import { type InMemoryStore, createInMemoryStore } from '../consensus/in-memory-store.ts';
import { type IssuedCertificate, type TestPki, createTestPki } from '../certificates.ts';

export interface TestTls {
  readonly caPem: string;
  readonly certPem: string;
  readonly keyPem: string;
}

export interface TestApiServer {
  /** `https://127.0.0.1:<port>` */
  readonly url: string;
  readonly adminTls: TestTls;
  readonly pki: TestPki;
  readonly store: InMemoryStore;
  readonly server: ApiServer;
  /** Another member over the same store; answers its address. It is closed with the first one. */
  startAnother(): Promise<string>;
  /** Whose signatures count from now on, in PEM. */
  trust(authorities: readonly string[]): void;
  /** Credentials of another person. */
  tlsFor(user: string, groups?: readonly string[]): Promise<TestTls>;
  close(): Promise<void>;
}

/** What the first server of this process has stored. Installing the kinds through the API takes a second of CPU time. */
const installed: StoredEntry[] = [];

/** A real API server over an in-memory store, with the kinds of `crds/` in place, on a free port. */
export async function startTestApiServer(overrides: Partial<ApiServerDeps> = {}): Promise<TestApiServer> {
  const pki = await createTestPki();
  const member = await pki.issueMember('member-1');
  const admin = await pki.issueClient('admin', ['system:masters']);
  const store = createInMemoryStore();
  let authorities: readonly string[] = [pki.caPem];
  const tokenKeys = [randomBytes(32)] as const;
  const build = () =>
    createApiServer({
      store,
      tls: { certPem: member.certPem, keyPem: member.keyPem },
      authorities: () => authorities,
      memberName: 'member-1',
      tokenKeys: () => tokenKeys,
      signCertificate: (request) =>
        signClientCertificate(
          { certPem: pki.caPem, keyPem: pki.caKeyPem },
          { ...request, groups: [] },
          systemClock.now(),
        ),
      clock: systemClock,
      logger: silentLogger,
      version: '0.0.0-test',
      ...overrides,
    });
  const server = build();
  const others: ApiServer[] = [];
  const port = await server.listen(0, '127.0.0.1');
  const url = `https://127.0.0.1:${port}`;
  const toTls = ({ certPem, keyPem }: IssuedCertificate): TestTls => ({ caPem: pki.caPem, certPem, keyPem });
  const adminTls = toTls(admin);
  // An override can change what is stored, or observe the requests.
  const isPlain = Object.keys(overrides).length === 0;
  if (isPlain && installed.length > 0) await copyInstalled(store);
  else await installDefinitions(url, adminTls);
  if (isPlain && installed.length === 0) installed.push(...store.range('').entries);
  return {
    url,
    adminTls,
    pki,
    store,
    server,
    tlsFor: async (user, groups = []) => toTls(await pki.issueClient(user, groups)),
    trust(pems) {
      authorities = pems;
    },
    async startAnother() {
      const other = build();
      others.push(other);
      return `https://127.0.0.1:${await other.listen(0, '127.0.0.1')}`;
    },
    async close() {
      for (const other of [...others, server]) await other.close();
      store.close();
    },
  };
}

async function copyInstalled(store: InMemoryStore): Promise<void> {
  for (const { key, value } of installed.toSorted((a, b) => a.revision - b.revision))
    await store.commit({ conditions: [], operations: [{ kind: 'put', key, value }] });
}

const definitionsPath = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions';
const definitionsDirectory = join(import.meta.dirname, '../../../crds');

async function installDefinitions(url: string, tls: TestTls): Promise<void> {
  const api = createTestClient(url, tls);
  for (const namespace of ['default', 'muster-system']) {
    await api.send('POST', '/api/v1/namespaces', { metadata: { name: namespace } });
  }
  for (const file of readdirSync(definitionsDirectory).filter((name) => name.endsWith('.yaml'))) {
    const definition = load(
      readFileSync(join(definitionsDirectory, file), 'utf8'),
    ) as CustomResourceDefinition;
    skipValidationOfSchemas(definition.spec.versions); // as a leader does
    const answer = await api.send('POST', definitionsPath, definition);
    if (answer.code !== 201) throw new Error(`${file} is refused: ${encodeJson(answer.body)}`);
  }
  await api.close();
}
