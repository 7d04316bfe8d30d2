// The import table of docs/development/layout.md. A directory that is not listed may import nothing of ours.
const table = {
  base: [],
  api: ['base'],
  documents: ['base'],
  lxd: ['api', 'base', 'documents'],
  'lxd-api': [
    'api',
    'base',
    'documents',
    'export',
    'lxd',
    'membership/client',
    'operations',
    'restore',
    'runtime',
    'workflows',
  ],
  consensus: ['base'],
  apiserver: ['api', 'base', 'consensus', 'documents', 'lxd'],
  runtime: ['api', 'base'],
  workflows: ['api', 'base', 'runtime'],
  client: ['api', 'runtime'],
  reconcilers: ['api', 'base'],
  operations: ['api', 'base', 'runtime', 'workflows'],
  controllers: ['operations', 'reconcilers', 'runtime', 'workflows', 'api', 'base'],
  hostagent: ['api', 'base', 'documents', 'runtime', 'workflows'],
  subresources: ['api', 'apiserver', 'base', 'consensus', 'export', 'hostagent', 'lxd', 'restore', 'runtime'],
  manifests: ['api', 'apiserver/schema', 'base', 'documents', 'runtime'],
  plan: [
    ...['api', 'apiserver', 'base', 'consensus', 'controllers', 'documents', 'hostagent', 'manifests'],
    ...['backup', 'operations', 'reconcilers', 'runtime'],
  ],
  backup: ['api', 'base', 'documents', 'runtime'],
  restore: ['api', 'backup', 'base', 'runtime'],
  'backup-agent': ['api', 'apiserver', 'backup', 'base', 'hostagent', 'restore', 'runtime', 'subresources'],
  export: ['api', 'base', 'restore', 'runtime'],
  membership: ['api', 'apiserver', 'base', 'consensus', 'documents', 'reconcilers', 'runtime', 'workflows'],
  // What the command line takes along.
  'membership/client': ['api', 'base', 'documents', 'membership/pki', 'runtime'],
  'membership/pki': ['api', 'base'],
  cli: [
    'api',
    'backup',
    'base',
    'documents',
    'export',
    'lxd',
    'membership/client',
    'operations',
    'restore',
    'runtime',
    'workflows',
  ],
  daemon: [
    ...['api', 'apiserver', 'base', 'consensus', 'controllers', 'hostagent', 'manifests', 'membership'],
    ...[
      'backup',
      'backup-agent',
      'documents',
      'lxd',
      'lxd-api',
      'plan',
      'reconcilers',
      'restore',
      'runtime',
      'subresources',
    ],
  ],
};
// Every mandatory package has one home, so that it can be replaced and its types do not spread.
const homes = {
  '@kubernetes/client-node': ['src/client/', 'src/cli/shared/exec-credentials.ts'],
  rxjs: ['src/client/', 'src/runtime/', 'src/hostagent/sensors/'],
  ajv: ['src/apiserver/'],
  'js-yaml': [
    'src/apiserver/',
    'src/cli/shared/yaml.ts',
    'src/daemon/',
    'src/documents/',
    'src/manifests/sync-definitions.ts',
    'src/membership/',
  ],
  chokidar: ['src/manifests/', 'src/hostagent/sensors/'],
  'acme-client': ['src/membership/acme/'],
  s3mini: ['src/backup/s3-store.ts'],
  'age-encryption': ['src/backup/encryption.ts', 'src/documents/sops/age-keys.ts'],
  pino: ['src/base/logger.ts'],
};
// A backend imports no folder beside its own, but for those that are there for all of them.
const backends = {
  storage: { folders: '[^/]+', shared: ['block', 'content', 'mounted', 'raw', 'transfer'] },
  network: { folders: '[^/]+', shared: [] },
  instance: { folders: 'lxc|qemu|backend', shared: ['backend'] },
};

// The folders of src/hostagent/, from below: each imports those before it. docs/development/layout.md draws them.
const agentLayers = [
  ...['exec', 'shared', 'system', 'cgroup', 'drift'],
  ...['storage', 'ceph', 'ovn', 'network', 'device', 'image', 'git', 'lease', 'instance'],
  ...['member', 'update', 'virtual-address', 'bgp', 'zone', 'host', 'sim'],
  ...['volume', 'trash', 'snapshot', 'erasure', 'standby', 'move'],
  ...['agents', 'shutdown', 'loops'],
];
const agentLayer = (folder, index) => ({
  name: `hostagent-${folder}-imports`,
  severity: 'error',
  from: { path: `^src/hostagent/${folder}/` },
  to: {
    path: '^src/hostagent/',
    pathNot: agentLayers.slice(0, index + 1).map((below) => `^src/hostagent/${below}/`),
  },
});

// The folders of web/, from below: each imports those before it. The editor is loaded by the pages of objects, and uses their parts.
const webLayers = ['model', 'api', 'widgets', 'dock', '(objects|editor)', 'views', 'pages'];

const webLayer = (folder, index) => ({
  name: `web-${folder.replace(/\W+/g, '')}-imports`,
  severity: 'error',
  from: { path: `^web/${folder}/` },
  to: { path: '^web/', pathNot: webLayers.slice(0, index + 1).map((below) => `^web/${below}/`) },
});
const only = ([from, allowed]) => ({
  name: `${from}-imports`,
  severity: 'error',
  from: { path: `^src/${from}/` },
  to: { path: '^src/', pathNot: [from, ...allowed].map((folder) => `^src/${folder}/`) },
});
const oneHome = ([name, folders]) => ({
  name: `home-of-${name.replace(/[@/]/g, '-')}`,
  severity: 'error',
  from: { path: '^src/', pathNot: folders.map((folder) => `^${folder}`) },
  to: { path: `^node_modules/${name}/` },
});
const noSiblings = ([name, { folders, shared }]) => ({
  name: `${name}-backends-stand-alone`,
  severity: 'error',
  from: { path: `^src/hostagent/${name}/(${folders})/` },
  to: {
    path: `^src/hostagent/${name}/[^/]+/`,
    pathNot: ['$1', ...shared].map((folder) => `^src/hostagent/${name}/${folder}/`),
  },
});

export default {
  forbidden: [
    ...Object.entries(table).map(only),
    ...Object.entries(homes).map(oneHome),
    ...Object.entries(backends).map(noSiblings),
    {
      name: 'processes-are-started-in-few-places',
      severity: 'error',
      from: {
        path: '^src/',
        pathNot: [
          '^src/hostagent/exec/',
          '^src/consensus/engine/',
          '^src/base/open-editor.ts$',
          '^src/base/run-local-program.ts$',
          '^src/backup/jail.ts$',
          '^src/backup/restic/launch-restic.ts$',
          '^src/cli/',
        ],
      },
      to: { path: '^(node:)?child_process$' },
    },
    {
      // Everybody else writes through the API. The one file holds a record with keys, which the API must not show (ADR 50).
      name: 'few-write-past-the-api',
      severity: 'error',
      from: {
        path: '^src/',
        pathNot: ['^src/apiserver/', '^src/consensus/', '^src/membership/authority/stored-rotation.ts$'],
      },
      to: { path: '^src/consensus/store/writable-store.ts$' },
    },
    {
      name: 'one-freeze',
      severity: 'error',
      from: { path: '^src/', pathNot: '^src/hostagent/snapshot/' },
      to: { path: '^src/hostagent/snapshot/(freeze-writers|take-together).ts$' },
    },
    ...agentLayers.map(agentLayer),
    {
      name: 'hostagent-folders-have-a-layer',
      severity: 'error',
      from: {},
      to: {
        path: '^src/hostagent/[^/]+/',
        pathNot: agentLayers.map((folder) => `^src/hostagent/${folder}/`),
      },
    },
    ...webLayers.map(webLayer),
    {
      name: 'the-page-is-a-client',
      severity: 'error',
      from: { path: '^web/' },
      to: { path: '^src/', pathNot: '^src/(api|base)/' },
    },
    {
      name: 'no-cycles',
      severity: 'error',
      from: { path: '^(src|web|scripts|bench|test)/' },
      to: { circular: true },
    },
    { name: 'resolvable', severity: 'error', from: {}, to: { couldNotResolve: true } },
  ],
  options: {
    doNotFollow: { path: 'node_modules' },
    tsPreCompilationDeps: true,
    tsConfig: { fileName: 'tsconfig.json' },
    enhancedResolveOptions: {
      exportsFields: ['exports'],
      conditionNames: ['import', 'node', 'default', 'types'],
      mainFields: ['main', 'types'],
    },
  },
};
