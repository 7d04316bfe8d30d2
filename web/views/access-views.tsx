import { KeyRound } from 'lucide';

import { clusterRoleAliases, namespaceRoleAliases } from '../../src/api/access/role-words.ts';
import * as builtIn from '../../src/api/builtin.ts';
import { identities, restrictions, sessions } from '../../src/api/generated/resources.ts';
import type { KubernetesObject } from '../../src/api/meta.ts';
import { resourcePath } from '../../src/api/resource.ts';
import { isJsonObject, ownProperty, valueAt, asObject } from '../../src/base/json-object.ts';
import { request } from '../api/request.ts';
import { formatValue } from '../model/words.ts';
import { descriptionColumn, fieldColumn, stateColumn, timeColumn } from '../objects/columns.tsx';
import type { Column, View } from '../objects/view.ts';
import { ask } from '../widgets/ask.tsx';
import { Command } from '../widgets/button.tsx';
import { Card, SmallTable } from '../widgets/parts.tsx';
import { listGrantActions, quotaCreateActions } from './access-actions.ts';

function askForToken({ metadata }: KubernetesObject): void {
  ask({
    title: `Create a token for ${metadata.name}`,
    text: 'The token grants the permissions of this service account until it expires or the account is deleted.',
    prompts: [{ name: 'hours', label: 'Lifetime (hours)', initial: '24' }],
    confirm: 'Create',
    async run({ values: { hours } }) {
      if (!/^[1-9]\d{0,5}$/.test(hours))
        throw new Error(`“${hours}” is not a valid number of hours; enter a whole number such as 24`);
      const body = {
        apiVersion: 'authentication.k8s.io/v1',
        kind: 'TokenRequest',
        spec: { expirationSeconds: Number(hours) * 3_600 },
      };
      const path = `${resourcePath(builtIn.serviceAccounts, metadata)}/token`;
      const { status } = await request<{ status: { token: string } }>(path, { method: 'POST', body });
      return (
        <>
          <p>Copy the token now. It is not shown again.</p>
          <Command text={status.token} />
        </>
      );
    },
  });
}

const listBindingColumns = (words: ReadonlyMap<string, string>): readonly Column<builtIn.RoleBinding>[] => [
  {
    ...fieldColumn('Role', 'roleRef.name', { width: 13 }),
    draw({ roleRef: { kind, name } }) {
      const [word] = [...words].find(([, role]) => kind === 'ClusterRole' && role === name) ?? [];
      return word === undefined || name.endsWith(word) ? name : `${word} (${name})`;
    },
  },
  { key: 'to', title: 'Subjects', text: ({ subjects = [] }) => subjects.map(({ name }) => name).join(', ') },
];

export function RuleTable({
  rules,
}: {
  readonly rules: readonly Partial<Record<keyof builtIn.PolicyRule, readonly string[] | undefined>>[];
}) {
  const rows = rules.map(({ verbs, resources = [], nonResourceURLs = [], resourceNames = [] }) => [
    formatValue(verbs),
    [...resources, ...nonResourceURLs].join(', ') +
      (resourceNames.length > 0 ? `: only ${resourceNames.join(', ')}` : ''),
  ]);
  return <SmallTable heads={['Verbs', 'Resources']} rows={rows} empty="No rules." />;
}

function roleView(resource: typeof builtIn.roles): View<builtIn.Role> {
  return {
    resource,
    columns: [
      {
        key: 'description',
        title: 'Description',
        text: ({ metadata }) => metadata.annotations?.['muster.dev/description'],
      },
    ],
    drawCards: ({ rules = [] }) => (
      <Card title="Rules" isWide>
        <RuleTable rules={rules} />
      </Card>
    ),
  };
}

function listLimits(quota: KubernetesObject): readonly (readonly string[])[] {
  const hard = valueAt(quota, ['spec', 'hard']);
  const used = valueAt(quota, ['status', 'used']);
  return Object.entries(asObject(hard)).map(([name, limit]) => [
    name,
    formatValue(isJsonObject(used) ? ownProperty(used, name) : undefined) || '0',
    formatValue(limit),
  ]);
}

export const accessViews: readonly View[] = [
  {
    resource: identities,
    title: 'Identities',
    columns: [fieldColumn('Groups', 'spec.groups'), descriptionColumn],
  },
  {
    resource: sessions,
    makers: [],
    columns: [
      fieldColumn('User', 'spec.user'),
      fieldColumn('Method', 'spec.by', { key: 'by', width: 8 }),
      fieldColumn('Address', 'spec.address', { key: 'from', width: 9 }),
      timeColumn('Expires', 'spec.expiresAt'),
    ],
  },
  {
    resource: builtIn.serviceAccounts,
    columns: [],
    actions: [
      {
        label: 'Create token',
        icon: KeyRound,
        isProminent: true,
        right: { verb: 'create', subresource: 'token' },
        run: ([account]) => askForToken(account),
      },
    ],
  },
  {
    resource: builtIn.clusterRoleBindings,
    title: 'Cluster role bindings',
    columns: listBindingColumns(clusterRoleAliases),
    makers: listGrantActions(builtIn.clusterRoleBindings),
  },
  {
    resource: builtIn.roleBindings,
    title: 'Role bindings',
    columns: listBindingColumns(namespaceRoleAliases),
    makers: listGrantActions(builtIn.roleBindings),
  },
  roleView(builtIn.clusterRoles),
  roleView(builtIn.roles),
  {
    resource: builtIn.namespaces,
    loses: 'everything in the namespace, including all disks',
    columns: [fieldColumn('Phase', 'status.phase')],
  },
  {
    resource: builtIn.resourceQuotas,
    title: 'Quotas',
    makers: quotaCreateActions,
    columns: [
      {
        key: 'used',
        title: 'Used',
        text: (quota) =>
          listLimits(quota)
            .map(([name, used, limit]) => `${name ?? ''} ${used ?? ''} of ${limit ?? ''}`)
            .join(', '),
      },
    ],
    drawCards: (quota) => (
      <Card title="Limits">
        <SmallTable heads={['Resource', 'Used', 'Limit']} rows={listLimits(quota)} />
      </Card>
    ),
  },
  {
    resource: restrictions,
    columns: [stateColumn, fieldColumn('Violations', 'status.violationCount', { width: 7, isNumber: true })],
  },
];
