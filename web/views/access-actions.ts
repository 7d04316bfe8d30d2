import { Plus, SlidersHorizontal } from 'lucide';

import { clusterRoleAliases, namespaceRoleAliases } from '../../src/api/access/role-words.ts';
import * as builtIn from '../../src/api/builtin.ts';
import { identities } from '../../src/api/generated/resources.ts';
import { navigate, openObject } from '../api/address.ts';
import { namespaceForNew } from '../api/namespace.ts';
import { listNames } from '../api/objects.ts';
import { create } from '../objects/commit.tsx';
import type { AnyResource } from '../model/kinds.ts';
import { linkToNew } from '../model/links.ts';
import type { CreateAction } from '../objects/view.ts';
import { ask, type Prompt } from '../widgets/ask.tsx';
import { report } from '../widgets/toasts.tsx';

const apiGroup = 'rbac.authorization.k8s.io';

const promptForNamespace = (): Prompt<'namespace'> => ({
  name: 'namespace',
  label: 'Namespace',
  initial: namespaceForNew(),
  suggest: () => listNames(builtIn.namespaces),
});

const wholeForm = (resource: AnyResource): CreateAction => ({
  label: 'Advanced',
  icon: SlidersHorizontal,
  run: () => navigate(linkToNew(resource)),
});

/** Uses the role names of `muster auth grant`. */
function askForGrant(resource: typeof builtIn.roleBindings): void {
  const { namespaced } = resource;
  const roles = namespaced ? namespaceRoleAliases : clusterRoleAliases;
  ask<'kind' | 'name' | 'namespace' | 'role'>({
    title: namespaced ? 'Grant a role in a namespace' : 'Grant a cluster-wide role',
    prompts: [
      {
        name: 'name',
        label: 'Subject',
        suggest: ({ kind }) => (kind === 'user' ? listNames(identities) : []),
      },
      { name: 'kind', label: 'Subject type', initial: 'user', choices: ['user', 'group'] },
      {
        name: 'role',
        label: 'Role',
        initial: 'viewer',
        choices: [...roles.keys()],
        hint: namespaced
          ? 'Viewers have read-only access. Operators can also create, edit and open shells. Managers can also grant roles.'
          : 'Viewers have read-only access. Operators can run instances and evacuate members. Managers can also create namespaces, pools and networks. Admins have full access.',
      },
      ...(namespaced ? [promptForNamespace()] : []),
    ],
    confirm: 'Grant',
    command: ({ kind, name, role, namespace }) => [
      ...['muster', 'auth', 'grant', (kind === 'group' ? 'group:' : '') + (name || 'NAME'), role],
      ...(namespaced ? ['-n', namespace] : ['--cluster-wide']),
    ],
    async run({ values: { kind, name: typed, role, namespace } }) {
      const name = typed.trim();
      // User names may contain any character, but object names may not.
      const generateName = `${role}-${name
        .toLowerCase()
        .replace(/[^a-z0-9]+/g, '-')
        .slice(0, 40)}-`;
      await create(resource, {
        metadata: { generateName, ...(namespaced ? { namespace } : {}) },
        roleRef: { apiGroup, kind: 'ClusterRole', name: roles.get(role) ?? role },
        subjects: [{ kind: kind === 'group' ? 'Group' : 'User', name }],
      });
      report({
        text: `Granted ${role} to ${name} in ${namespaced ? `namespace ${namespace}` : 'the cluster'}.`,
      });
    },
  });
}

export function listGrantActions(resource: typeof builtIn.roleBindings): readonly CreateAction[] {
  return [{ label: 'Grant role', icon: Plus, run: () => askForGrant(resource) }, wholeForm(resource)];
}

function askForQuota(): void {
  ask<'cpu' | 'instances' | 'memory' | 'name' | 'namespace'>({
    title: 'New quota',
    text: 'Limits the total for all instances in a namespace. Empty fields are unlimited. With a CPU or memory quota, each new instance must set that limit.',
    prompts: [
      promptForNamespace(),
      { name: 'instances', label: 'Instances', isOptional: true },
      { name: 'cpu', label: 'CPUs', isOptional: true },
      { name: 'memory', label: 'Memory', hint: 'Such as 64Gi.', isOptional: true },
      { name: 'name', label: 'Quota name', initial: 'limits' },
    ],
    confirm: 'Create',
    async run({ values: { name, namespace, instances, cpu, memory } }) {
      // An instance accepts 64GiB, but a quota, as in Kubernetes, only 64Gi.
      const limits = {
        'count/instances.muster.dev': instances,
        cpu,
        memory: memory.replace(/(?<=[MGT]i?)B$/, ''),
      };
      const given = Object.entries(limits).filter(([, limit]) => limit !== '');
      if (given.length === 0) throw new Error('set at least one limit: instances, CPUs or memory');
      const quota = { metadata: { name, namespace }, spec: { hard: Object.fromEntries(given) } };
      openObject(builtIn.resourceQuotas, await create(builtIn.resourceQuotas, quota));
    },
  });
}

export const quotaCreateActions: readonly CreateAction[] = [
  { label: 'New quota', icon: Plus, run: askForQuota },
  wholeForm(builtIn.resourceQuotas),
];
