import assert from 'node:assert/strict';
import { translateCompose, type Composition } from '../../../../src/cli/compose/translate-compose.ts';
import { parseYaml } from '../../../../src/cli/yaml.ts';
import { compileKindSchema } from '../../../../src/apiserver/schema/kind-schema.ts';
import { readDefinitions } from '../../../support/kinds.ts';

const schemas = new Map(readDefinitions().map(({ kind }) => [kind.kind, compileKindSchema(kind)]));

function compose(text: string): Composition {
  const composition = translateCompose(parseYaml(text), {
    ...{ project: 'My Shop', pool: 'local', variables: { TAG: '16', EMPTY: '' } },
    readEnvFile: (path) => (path === 'a.env' ? { A: 'file', B: 'file' } : undefined),
  });
  for (const object of composition.objects) {
    const schema = schemas.get(object.kind);
    assert(schema !== undefined);
    const metadata = { ...object.metadata, ...(object.kind !== 'ImageRemote' && { namespace: 'shop' }) };
    const { object: pruned, unknownFields } = schema.prune({ ...object, metadata });
    assert.deepEqual([unknownFields, schema.validate(schema.applyDefaults(pruned))], [[], []]);
  }
  return composition;
}

const proxy = (listen: string, connect: string) => ({ type: 'proxy', proxy: { listen, connect } });

describe('cli/compose: translateCompose', () => {
  const served: readonly (readonly [keys: string, spec: object])[] = [
    ['restart: always, tty: true, expose: [80], x-own: 1', {}],
    [`command: 'sh -c "echo \\"a b\\"" c\\ d'`, { application: { args: ['sh', '-c', 'echo "a b"', 'c d'] } }],
    [
      'entrypoint: [run, 1], working_dir: /srv',
      { application: { command: ['run', '1'], workingDir: '/srv' } },
    ],
    [
      'user: "web:4", stop_signal: SIGINT',
      { application: { user: 'web', group: '4', stopSignal: 'SIGINT' } },
    ],
    ['<<: [{user: a, image: other}, {user: b}]', { application: { user: 'a' } }],
    ['stop_grace_period: 1m30s', { boot: { stopSeconds: 90 } }],
    ['environment: [A=b=c, TAG, UNSET]', { config: { 'environment.A': 'b=c', 'environment.TAG': '16' } }],
    ['environment: {B: 2}, env_file: a.env', { config: { 'environment.A': 'file', 'environment.B': '2' } }],
    [
      'environment: {A: "$$ $TAG ${EMPTY:-d} ${EMPTY-d}${NO:-${TAG}} ${TAG:+x}"}',
      { config: { 'environment.A': '$ 16 d 16 x' } },
    ],
    ['ports: ["8080:80"]', { devices: { 'tcp-8080': proxy('tcp:0.0.0.0:8080', 'tcp:127.0.0.1:80') } }],
    [
      'ports: [{host_ip: 10.0.0.1, published: 53, target: 54, protocol: udp}]',
      { devices: { 'udp-10-0-0-1-53': proxy('udp:10.0.0.1:53', 'udp:127.0.0.1:54') } },
    ],
    [
      'volumes: ["db_data:/var/db/"]',
      { devices: { 'at-var-db': { type: 'disk', disk: { volume: 'db-data', path: '/var/db' } } } },
    ],
    [
      'volumes: [{type: bind, source: /srv, target: /in, read_only: true}]',
      { devices: { 'at-in': { type: 'disk', disk: { source: '/srv', path: '/in', readOnly: true } } } },
    ],
    ['healthcheck: {test: [CMD, probe]}', { readiness: { command: ['probe'] } }],
    ['healthcheck: {test: a || b}', { readiness: { command: ['/bin/sh', '-c', 'a || b'] } }],
    ['mem_limit: 1.5g, pids_limit: 50', { resources: { memory: '1536MiB', processes: 50 } }],
    ['deploy: {resources: {limits: {cpus: "1.5"}}}', { resources: { cpuAllowance: '150ms/100ms' } }],
  ];
  for (const [keys, wanted] of served) {
    it(`takes ${keys}`, () => {
      const { objects, notes } = compose(`services: {web: {image: nginx, ${keys}}}`);
      const found = objects.at(-1)?.spec;
      assert.deepEqual(
        [{ ...found, placement: {} }, notes],
        [{ image: 'docker-nginx', ...wanted, placement: {} }, []],
      );
    });
  }

  const named: readonly (readonly [keys: string, note: RegExp])[] = [
    ['cap_add: [NET_ADMIN]', /^cap_add: is not supported$/],
    ['healthcheck: {interval: 5s}', /^healthcheck.interval: is not supported$/],
    ['deploy: {resources: {reservations: {}}}', /^deploy.resources.reservations: /],
    ['restart: "no"', /^restart: .*always restarted when it exits/],
    ['depends_on: [db]', /^depends_on: all services start at once/],
    ['ports: [80]', /^ports: 80 is ignored/],
    ['volumes: ["./html:/srv"]', /^volumes: ".\/html:\/srv" is ignored/],
    ['environment: {a.b: c}', /^environment: .*is not a valid environment variable/],
    ['env_file: [gone.env]', /^env_file: gone.env cannot be read/],
    [`command: "'open"`, /^command: .* is not valid/],
    ['user: $WHO', /^user: the variable WHO is not set/],
  ];
  for (const [keys, note] of named) {
    it(`names ${keys}`, () => {
      const { notes } = compose(`services: {web: {image: nginx, ${keys}}}`);
      assert.match(notes.join('\n').replace(/^services\.web\./, ''), note);
    });
  }

  it('makes each image, remote and volume once', () => {
    const { objects, notes } = compose(`
services:
  a: { image: 'postgres:\${TAG}' }
  2_b: { image: 'docker.io/postgres:16' }
  c: { image: 'registry.example:5000/team/app' }
  d: { build: . }
volumes: { db_data: { driver: nfs }, theirs: { external: true } }
networks: { back: }`);
    assert.deepEqual(
      objects.map(({ kind, metadata }) => `${kind} ${metadata.name}`),
      [
        ...['StorageVolume db-data', 'Image docker-postgres-16', 'Instance a', 'Instance s-2-b'],
        ...['ImageRemote registry-example-5000', 'Image registry-example-5000-team-app', 'Instance c'],
      ],
    );
    assert.deepEqual(
      notes.map((note) => note.split(':')[0]),
      ['networks', 'services.2_b', 'services.d.build', 'services.d', 'volumes.db_data.driver'],
    );
  });

  for (const [text, refusal] of [
    ['[1]', /no services/],
    ['services: {a_b: {image: x}, a-b: {image: x}}', /both become Instance a-b/],
    ['services: {a: {image: "${NO:?say it}"}}', /NO is not set: say it/],
  ] as const) {
    it(`refuses ${text}`, () => assert.throws(() => compose(text), refusal));
  }
});
