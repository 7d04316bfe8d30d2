import assert from 'node:assert/strict';
import { describeHostNeeds } from '../../../../src/cli/compose/describe-host-needs.ts';
import { compose, readLastSpec, readSecretsOf } from '../../../support/compose.ts';

const at = (name: string, disk: object) => ({ devices: { [name]: { type: 'disk', disk } } });
const tmpfs = { source: 'tmpfs:', size: '1GiB', mode: '1777' };
const top = `
volumes:
  db_data:
  there: { driver_opts: { type: none, o: bind, device: ./there } }
secrets: { key: { file: ./key.txt }, db_pass: { file: pass }, tag: { environment: TAG } }
configs: { site: { file: /etc/site } }`;
const envFrom = [{ secretRef: { name: 'web.env' } }];
const proxy = (listen: string, connect: string) => ({ type: 'proxy', proxy: { listen, connect } });

describe('cli/compose: translateCompose', () => {
  const served: readonly (readonly [keys: string, spec: object, secrets?: object])[] = [
    ['restart: "no"', { boot: { restartPolicy: 'Never' } }],
    ['restart: on-failure', { boot: { restartPolicy: 'OnFailure' } }],
    ['deploy: {restart_policy: {condition: none}}', { boot: { restartPolicy: 'Never' } }],
    ['volumes: ["/dev/net/tun:/dev/net/tun", {type: bind, source: /dev/fuse, target: /dev/fuse}]', {}],
    ['volumes: ["/dev/shm:/a:ro"]', at('at-a', { source: '/dev/shm', readOnly: true, path: '/a' })],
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
    ['environment: [A=b=c, TAG]', { config: { 'environment.A': 'b=c', 'environment.TAG': '16' } }],
    [
      'environment: {B: 2}, env_file: a.env',
      { config: { 'environment.B': '2' }, envFrom },
      { 'web.env': { A: 'file' } },
    ],
    [
      'environment: {A: "$$ $TAG ${EMPTY:-d} ${EMPTY-d}${NO:-${TAG}} ${TAG:+x}"}',
      { config: { 'environment.A': '$ 16 d 16 x' } },
    ],
    ['ports: ["8080:80"]', { devices: { 'tcp-8080': proxy('tcp:0.0.0.0:8080', 'tcp:0.0.0.0:80') } }],
    [
      'ports: [{host_ip: 10.0.0.1, published: 53, target: 54, protocol: udp}]',
      { devices: { 'udp-10-0-0-1-53': proxy('udp:10.0.0.1:53', 'udp:0.0.0.0:54') } },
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
    ['healthcheck: {test: [CMD, probe], disable: yes}', {}],
    ['privileged: no, init: false, scale: 1, mem_limit: 0, devices: [/dev/net/tun], command: ', {}],
    ['stop_grace_period: 1500ms', { boot: { stopSeconds: 2 } }],
    [String.raw`command: 'a "b\.c\n" $$(d e) ""'`, { application: { args: ['a', 'b.c\n', '$(d e)', ''] } }],
    [
      'environment: {discovery.type: "one ", ID: 123456789012345678, A: yes, B: True, C: "${EMPTY}"}',
      {
        config: {
          'environment.discovery.type': 'one ',
          'environment.ID': '123456789012345678',
          'environment.A': 'yes',
          'environment.B': 'true',
          'environment.C': '',
        },
      },
    ],
    [
      'environment: [A, P=$COMPOSE_PROJECT_NAME], env_file: [a.env, {path: gone.env, required: no}]',
      { config: { 'environment.P': 'myshop' }, envFrom },
      { 'web.env': { B: 'file' } },
    ],
    ['env_file: [{path: raw.env, format: raw}]', { envFrom }, { 'web.env': { A: '"$B" #c' } }],
    ['ports: ["::1:53:54/UDP"]', { devices: { 'udp-1-53': proxy('udp:[::1]:53', 'udp:0.0.0.0:54') } }],
    [
      'volumes: ["./a/../html/:/in:ro,z"]',
      at('at-in', { source: '/srv/My Shop/html', path: '/in', readOnly: true, shifted: true }),
    ],
    ['volumes: ["~/x:/in:cached"]', at('at-in', { source: '/home/me/x', path: '/in', shifted: true })],
    [
      'volumes: [{type: bind, source: .., target: /in, bind: {selinux: Z}}]',
      at('at-in', { source: '/srv', path: '/in', shifted: true }),
    ],
    [
      'volumes: ["/run/x:/in:rslave"]',
      at('at-in', { source: '/run/x', path: '/in', propagation: 'rslave', recursive: true }),
    ],
    [
      'volumes: ["/run/x:/in:slave"]',
      at('at-in', { source: '/run/x', path: '/in', propagation: 'rslave', recursive: true }),
    ],
    [
      'extra_hosts: ["a:host-gateway", "b=[::1]", "c:::2"]',
      {
        application: {
          extraHosts: [
            { name: 'a', address: 'gateway' },
            { name: 'b', address: '::1' },
            { name: 'c', address: '::2' },
          ],
        },
      },
    ],
    ['environment: {A: "a\\nb\\n"}', { application: { environment: { A: 'a\nb\n' } } }],
    ['extra_hosts: {a: 192.0.2.1}', { application: { extraHosts: [{ name: 'a', address: '192.0.2.1' }] } }],
    [
      'dns: 192.0.2.1, dns_search: [a.test]',
      { application: { nameServers: ['192.0.2.1'], searchDomains: ['a.test'] } },
    ],
    ['volumes: ["there:/in"]', at('at-in', { source: '/srv/My Shop/there', path: '/in', shifted: true })],
    [
      'volumes: [{type: tmpfs, target: /in, tmpfs: {size: 2097152, mode: 0750}}]',
      at('at-in', { ...tmpfs, path: '/in', size: '2MiB', mode: '750' }),
    ],
    ['tmpfs: /tmp', at('at-tmp', { ...tmpfs, path: '/tmp' })],
    [
      'tmpfs: ["/run:rw,size=64m,mode=0700,uid=7,gid=8"]',
      at('at-run', { ...tmpfs, path: '/run', size: '64MiB', mode: '0700', uid: 7, gid: 8 }),
    ],
    ['shm_size: 2gb', at('at-dev-shm', { ...tmpfs, path: '/dev/shm', size: '2048MiB' })],
    [
      'secrets: [db_pass, {source: tag, target: v, uid: "7", gid: "8", mode: 0440}]',
      {
        files: [
          {
            path: '/run/secrets',
            secretRef: { name: 'db-pass' },
            items: [{ key: 'value', path: 'db_pass' }],
            mode: '0444',
          },
          {
            path: '/run/secrets',
            secretRef: { name: 'tag' },
            items: [{ key: 'value', path: 'v' }],
            mode: '440',
            uid: 7,
            gid: 8,
          },
        ],
      },
      { 'db-pass': { value: 'word\n' }, tag: { value: '16' } },
    ],
    [
      'secrets: [{source: db_pass, target: /etc/pass}]',
      at('at-etc-pass', { source: '/srv/My Shop/pass', path: '/etc/pass', readOnly: true, shifted: true }),
    ],
    [
      'secrets: [key]',
      at('at-run-secrets-key', {
        source: '/srv/My Shop/key.txt',
        path: '/run/secrets/key',
        readOnly: true,
        shifted: true,
      }),
    ],
    [
      'configs: [{source: site, target: /in}]',
      at('at-in', { source: '/etc/site', path: '/in', readOnly: true, shifted: true }),
    ],
    ['sysctls: [net.core.somaxconn=1024]', { linux: { sysctl: { 'net.core.somaxconn': '1024' } } }],
    ['sysctls: {net.ipv4.ip_forward: 1}', { linux: { sysctl: { 'net.ipv4.ip_forward': '1' } } }],
    [
      'cap_add: [cap_net_admin, NET_ADMIN], cap_drop: [all]',
      { application: { capabilities: { add: ['NET_ADMIN'], drop: ['ALL'] } } },
    ],
    [
      'read_only: yes, security_opt: ["no-new-privileges:true"], group_add: [44]',
      { application: { readOnlyRoot: true, noNewPrivileges: true, additionalGroups: ['44'] } },
    ],
    ['container_name: web', {}],
    ['user: "$EMPTY:4"', { application: { user: '0', group: '4' } }],
    [
      'container_name: Shop_Web, hostname: www, links: ["web:front"]',
      { application: { hostname: 'www' }, dnsAliases: ['shop_web', 'www', 'front'] },
    ],
    ['labels: [a.b=c d]', { config: { 'user.label.a.b': 'c d' } }],
  ];
  for (const [keys, wanted, secrets = {}] of served) {
    it(`translates ${keys}`, async () => {
      const composition = await compose(
        `services: {web: {image: nginx, ${keys.includes('restart') ? '' : 'restart: always, '}${keys}}}${top}`,
        {
          pass: 'word\n',
          'a.env': 'A=file\nB=file',
          'raw.env': 'A="$B" #c',
        },
      );
      assert.deepEqual(readSecretsOf(composition), secrets);
      assert.deepEqual(
        [{ ...readLastSpec(composition), placement: {} }, composition.notes],
        [{ image: 'docker-nginx', ...wanted, placement: {} }, []],
      );
    });
  }

  const named: readonly (readonly [keys: string, note: RegExp])[] = [
    ['ulimits: {nofile: 5}', /^ulimits: is not supported$/],
    ['cap_add: [SYS_MODULE]', /^cap_add: SYS_MODULE is ignored: it acts on the host/],
    ['cap_add: [IPC_LOCK]', /^cap_add: IPC_LOCK applies only within the container's user namespace/],
    ['cap_drop: [NET_ADMN]', /^cap_drop: .*did you mean NET_ADMIN/],
    ['sysctls: [somaxconn=1]', /^sysctls: "somaxconn" is ignored/],
    ['tmpfs: "/run:noexec"', /^tmpfs: the option "noexec" is not supported/],
    ['volumes: ["./a:/b:r0"]', /^volumes: the option "r0" is not supported/],
    ['volumes: ["dta:/b"]', /^volumes: dta is not declared/],
    ['volumes: [/data]', /^volumes: "\/data" is ignored: without a named volume/],
    [
      'volumes: [{type: volume, source: a, target: /b, volume: {subpath: c}}]',
      /^volumes: .*subpath is not supported/,
    ],
    ['volumes: ["/:/host:ro,rslave"]', /^volumes: .*not supported for a read-only disk/],
    ['volumes: ["/run/x:/in:rshared"]', /^volumes: .*becomes rslave/],
    ['extra_hosts: [a]', /^extra_hosts: "a" is ignored/],
    ['dns: nowhere', /^dns: "nowhere" is not valid/],
    ['scale: 1001', /^scale: "1001" is not valid/],
    ['scale: 2, ports: ["80:80"]', /^ports: are ignored: replicas cannot share/],
    ['secrets: [far]', /^secrets: "far" is external; create the Secret far/],
    ['secrets: [absent]', /^secrets: "absent" is ignored/],
    ['ports: ["1-300:1-300"]', /^ports: .* up to 256 ports/],
    ['ports: [{published: 1, target: 1, name: a}]', /^ports: name is not supported/],
    ['networks: {a: {ipv4_address: 10.0.0.2}}', /ipv4_address is not supported$/],
    ['command: a && b', /^command: as in Compose, the command ends before "&"/],
    ['environment: {A: 1.10}', /^environment: A stays as typed/],
    ['environment: {A: "a\\rb"}', /^environment: .*must be a single line/],
    ['user: "1:$$(id -g)"', /^user: the group .* is not valid/],
    ['ports: ["8000-8009:80"]', /^ports: .* publishes every port of the range/],
    ['user: app, healthcheck: {test: "true"}', /^healthcheck.test: runs as root/],
    ['cpus: 1, deploy: {resources: {limits: {cpus: 2}}}', /^deploy.resources.limits.cpus: differs from/],
    ['labels: [traefik.enable=true]', /^labels: .*Traefik reads labels only from Docker/],
    ['profiles: [debug]', /^services.web: is skipped: it runs only with a profile/],
    ['healthcheck: {interval: 5s}', /^healthcheck.interval: is not supported; /],
    ['deploy: {resources: {reservations: {}}}', /^deploy.resources.reservations: /],
    ['restart: never', /^restart: "never" is not valid/],
    ['restart: "on-failure:3"', /^restart: the number of restarts is not limited/],
    ['volumes: ["/dev/ttyUSB0:/dev/ttyUSB0"]', /^volumes: "\/dev\/ttyUSB0" is ignored; add a device/],
    ['volumes: ["/dev/null:/etc/motd"]', /^volumes: "\/dev\/null" is ignored; add a device/],
    ['depends_on: [db]', /^depends_on: db is skipped or missing/],
    ['environment: [UNSET]', /^environment: "UNSET" has no value/],
    ['ports: [80]', /^ports: 80 is ignored/],
    ['volumes: ["html/x:/srv"]', /^volumes: "html\/x" is ignored/],
    ['environment: {a b: c}', /^environment: .*is not a valid environment variable/],
    ['env_file: [gone.env]', /^env_file: gone.env cannot be read/],
    [`command: "'open"`, /^command: .* is not valid/],
    ['user: $WHO', /^user: the variable WHO is not set/],
  ];
  for (const [keys, note] of named) {
    it(`prints a note about ${keys}`, async () => {
      const { notes } = await compose(
        `services: {web: {image: nginx, ${keys}}}\nsecrets: {far: {external: true}}`,
      );
      assert.match(notes.join('\n').replace(/^services\.web\./, ''), note);
    });
  }

  it('makes each image, remote and volume once', async () => {
    const { objects, notes } = await compose(`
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
      ['networks', 'volumes.db_data.driver', 'services.2_b', 'services.d.build', 'services.d'],
    );
  });

  it('creates a set for replicas, which answer to the name of the service', async () => {
    const { objects, notes } = await compose('services: {web: {image: x, deploy: {replicas: 3}}}');
    assert.partialDeepStrictEqual(objects.at(-1), {
      kind: 'InstanceSet',
      spec: { replicas: 3, template: { spec: { dnsAliases: ['web'] } } },
    });
    assert.deepEqual(notes, []);
  });

  it('isolates a service only if all of its networks are internal', async () => {
    const { objects } = await compose(`
services:
  a: { image: x, networks: [back], ports: ['80:80'] }
  b: { image: x, networks: { back: } }
  c: { image: x, networks: [back, default] }
  d: { image: x }
networks: { back: { internal: true } }`);
    const isolated = objects.filter(({ metadata }) => metadata.labels?.['muster.dev/compose-network']);
    assert.deepEqual(
      isolated.map(({ metadata }) => metadata.name),
      ['a', 'b'],
    );
    assert.equal(objects.filter(({ kind }) => kind === 'NetworkACL').length, 1);
    assert.doesNotMatch(JSON.stringify(objects), /proxy/);
  });

  it('runs a service once only if another waits for its completion', async () => {
    const { objects } = await compose(`
x-done: &done { condition: service_completed_successfully }
services:
  job: { image: x, restart: 'no' }
  loop: { image: x, restart: always }
  web: { image: x, depends_on: { job: *done, loop: *done } }`);
    const once = objects.filter((object) => JSON.stringify(object).includes('OnFailure'));
    assert.deepEqual(
      once.map(({ metadata }) => metadata.name),
      ['job'],
    );
    assert.match(JSON.stringify(objects.at(-1)), /"after":\["job","loop"\]/);
  });

  it('does not suggest creating a directory at the path of a socket', () => {
    assert.deepEqual(describeHostNeeds([], ['/var/run/docker.sock']), []);
    assert.equal(describeHostNeeds([], ['/var/run/docker.sock', '/srv/a']).at(-1), '  mkdir -p /srv/a');
  });

  it('prints a note once for all services', async () => {
    const { notes } = await compose('services: {a: {image: x, init: true}, b: {image: x, init: true}}');
    assert.deepEqual(notes, [
      'services.a.init, services.b.init: is not supported; the application is process 1',
    ]);
  });

  const misspelt: readonly (readonly [keys: string, wrong: string, meant: string])[] = [
    ['enviroment: [A=b]', 'enviroment', 'environment'],
    ['volumes: [{type: bind, source: /a, target: /b, readonly: true}]', 'readonly', 'read_only'],
    ['volumes: [{type: bind, source: /a, target: /b, bind: {selinx: z}}]', 'selinx', 'selinux'],
    ['ports: [{target: 1, publised: 1}]', 'publised', 'published'],
    ['healthcheck: {intervall: 5s}', 'intervall', 'interval'],
    ['deploy: {resources: {limits: {memroy: 1g}}}', 'memroy', 'memory'],
    ['networks: {a: {aliasses: [b]}}', 'aliasses', 'aliases'],
    ['build: {contex: .}', 'contex', 'context'],
    ['logging: {drivr: none}', 'drivr', 'driver'],
    ['env_file: [{path: a, requird: no}]', 'requird', 'required'],
  ];
  for (const [text, wrong, meant] of [
    ...misspelt.map(([keys, ...words]) => [`services:\n  web:\n    ${keys}`, ...words] as const),
    ['services: {}\n\nvolums:', 'volums', 'volumes'],
    ['services: {}\nvolumes:\n  a: {extrnal: true}', 'extrnal', 'external'],
    ['services: {}\nnetworks:\n  a: {ipam: {config: [{subnt: a}]}}', 'subnt', 'subnet'],
    ['x-a: &a\n  image: x\n  restrat: always\nservices: {web: {<<: *a}}', 'restrat', 'restart'],
  ] as const) {
    it(`refuses the key ${wrong} with its line`, () =>
      assert.rejects(compose(text), {
        message: new RegExp(`^compose.yaml:3: unknown key "${wrong}".*did you mean "${meant}"`),
      }));
  }

  for (const [text, refusal] of [
    ['services: {a: {image: x, env_file: [{path: a, x-own: 1}]}}', /unknown key "x-own"/],
    ['services: {a: {image: x, environment: [A: b]}}', /environment\[0\] must be a string/],
    ['web: {image: x}\ndb: {build: .}', /compose.yaml:1: .*version 1 .*"services:"/],
    ['services: {a: {image: x, read_only: maybe}}', /read_only must be true or false/],
    ['services: {}\nvolumes: {a_b: , a-b: }', /both become StorageVolume a-b/],
    ['[1]', /no services/],
    ['services: {a_b: {image: x}, a-b: {image: x}}', /both become Instance a-b/],
    ['services: {a: {image: "${NO:?say it}"}}', /NO is not set: say it/],
  ] as const) {
    it(`refuses ${text}`, () => assert.rejects(compose(text), refusal));
  }
});
