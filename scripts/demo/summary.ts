import { existsSync } from 'node:fs';
import path from 'node:path';

import { isSimulated } from '../../src/api/cluster/simulated.ts';
import { formatTable } from '../../src/base/format-table.ts';
import { root } from '../root.ts';
import { lxdDirectory } from './demo-lab.ts';
import type { DemoState } from './demo-state.ts';
import { kubeconfigPath } from './kubeconfig.ts';

const simulationNote = [
  'This cluster is simulated. The store, API, controllers and web page are real, but the instances run no programs.',
  '"build/bin/muster ui" opens the page, and docs/how-to/try-manifests.md lists what differs.',
  '',
];

export function formatSummary(state: DemoState): string {
  const members = state.members.map(({ metadata, spec, status }) => [
    metadata.name,
    status?.state ?? 'Unknown',
    status?.roles?.join(',') ?? '',
    spec.address,
  ]);
  const instances = state.instances.map(({ metadata, status }) => [
    metadata.name,
    status?.state ?? 'Pending',
    status?.member ?? '',
    status?.addresses?.find(({ family }) => family === 'inet')?.address ?? '',
  ]);
  return [
    formatTable(['MEMBER', 'STATE', 'ROLES', 'ADDRESS'], members),
    '',
    formatTable(['INSTANCE', 'STATE', 'MEMBER', 'ADDRESS'], instances),
    '',
    ...(state.members.some(isSimulated) ? simulationNote : []),
    `export KUBECONFIG=${path.resolve(kubeconfigPath)}`,
    `export LXD_DIR=${lxdDirectory}   # for lxc; INCUS_DIR for incus`,
    '',
    'Then try:',
    ...commandsToTry().map((line) => `  ${line}`),
  ].join('\n');
}

function commandsToTry(): string[] {
  const kubectl = isOnPath('kubectl')
    ? 'kubectl'
    : path.relative(process.cwd(), path.join(root, 'build/bin/kubectl'));
  return [
    `${kubectl} get members,instances,images -o wide`,
    `${kubectl} explain instance.spec`,
    `${kubectl} patch instance hello --type merge -p '{"spec":{"running":false}}'`,
  ];
}

function isOnPath(command: string): boolean {
  return (process.env['PATH'] ?? '')
    .split(':')
    .some((directory) => existsSync(path.join(directory, command)));
}
