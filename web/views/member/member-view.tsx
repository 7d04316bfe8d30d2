import { Ban, CircleCheck, LogIn, LogOut, Plus, Trash2, type IconNode } from 'lucide';

import { isApiError } from '../../../src/api/api-error.ts';
import { memberStateOf } from '../../../src/api/cluster/member-state.ts';
import { secrets } from '../../../src/api/builtin.ts';
import { findCondition } from '../../../src/api/conditions.ts';
import { memberSettings } from '../../../src/api/defaults.ts';
import type { Member } from '../../../src/api/generated/member.ts';
import { instances, members } from '../../../src/api/generated/resources.ts';
import { straysOf } from '../../../src/api/healing/strays.ts';

import { systemNamespace } from '../../../src/api/names.ts';
import { openObject } from '../../api/address.ts';
import { readObject, waitFor } from '../../api/read.ts';
import { create } from '../../objects/commit.tsx';
import { usageOf } from '../../api/usage.ts';
import { linkToList } from '../../model/links.ts';
import { count, formatCpu, formatSize, formatCommand } from '../../model/words.ts';
import { changeAll, nameAll } from '../../objects/change.ts';
import { fieldColumn, stateColumn } from '../../objects/columns.tsx';
import type { Action, View } from '../../objects/view.ts';
import { ask } from '../../widgets/ask.tsx';
import { Command } from '../../widgets/button.tsx';
import { Ago, Card, Facts, Meter, SmallTable, drawBytesMeter } from '../../widgets/parts.tsx';
import { UsageCard } from '../usage-card.tsx';
import { lazy } from '../../widgets/lazy.tsx';

const Maintenance = lazy(async () => (await import('../lazy-views.ts')).Maintenance);
const Plan = lazy(async () => (await import('../lazy-views.ts')).Plan);
const Removal = lazy(async () => (await import('../lazy-views.ts')).Removal);

function askForMember(): void {
  ask({
    title: 'Add member',
    prompts: [
      { name: 'name', label: 'Name' },
      {
        name: 'address',
        label: 'Address',
        hint: 'The address that other members connect to, such as 192.0.2.14:8443.',
      },
    ],
    confirm: 'Create join token',
    async run({ values: { name, address } }) {
      const isWaiting = ({ status }: Member): true | undefined =>
        findCondition(status, 'Joined')?.reason === 'WaitingForHost' || undefined;
      // The Member may already exist, if the user has lost the command and asks again.
      const made = await create(members, { metadata: { name }, spec: { address } }).catch(
        async (error: unknown) => {
          const known = isApiError(error, 'AlreadyExists') ? await readObject(members, { name }) : undefined;
          if (known === undefined || !isWaiting(known)) throw error;
          return known;
        },
      );
      await waitFor(members, made, isWaiting);
      const { data } = await readObject(secrets, { namespace: systemNamespace, name: `join-token-${name}` });
      return (
        <>
          <p>Run this as root on the new host. The token can be used once.</p>
          <Command
            text={formatCommand([
              'muster',
              'join',
              '--address',
              made.spec.address,
              '--token',
              atob(data?.['token'] ?? ''),
            ])}
          />
        </>
      );
    },
  });
}

function toTab(tab: string): Action<Member>['run'] {
  return ([member]) => openObject(members, member, tab);
}

export function drawLoad(member: Member, what: 'cpu' | 'memory') {
  const used = usageOf(member);
  const { cpus = 0, memoryBytes = 0 } = member.status?.capacity ?? {};
  if (used === undefined) return null;
  const label = `${what === 'cpu' ? 'CPU' : 'Memory'} of ${member.metadata.name}`;
  return what === 'cpu' ? (
    <Meter label={label} share={used.cpuCount / cpus} text={formatCpu(used.cpuCount, cpus)} />
  ) : (
    drawBytesMeter(label, used.memoryBytes, memoryBytes)
  );
}

function MemberCards({ member }: { readonly member: Member }) {
  const { metadata, spec, status = {} } = member;
  const { failureDomain, groups, scheduling } = memberSettings(spec);
  const { capacity, hardware = [] } = status;
  const strays = straysOf({ status });
  return (
    <>
      <UsageCard object={member} />
      <Card title="Member">
        <Facts
          facts={[
            ['Address', spec.address && <code>{spec.address}</code>],
            ['Roles', status.roles?.join(', ')],
            ['Follows', status.follows],
            ['Failure domain', failureDomain],
            ['Groups', groups.join(', ')],
            [
              'Scheduling',
              {
                all: 'All instances',
                group: 'Only instances that target its groups',
                manual: 'Only instances that target it',
              }[scheduling],
            ],
            [
              'Instances',
              <a href={linkToList(instances, { q: `member:${metadata.name}`, ns: '' })}>
                {count(status.instanceCount ?? 0, 'instance')}
              </a>,
            ],
            [`${memberStateOf(member).state} since`, status.since && <Ago at={status.since} />],
            ['Healing', status.healing?.message],
          ]}
        />
      </Card>
      <Card title="Host">
        <Facts
          facts={[
            ['Muster', status.version],
            ['Kernel', status.kernel],
            ['Architecture', status.architecture],
            ['CPUs', capacity?.cpus],
            ['Memory', formatSize(capacity?.memoryBytes)],
            [
              'Virtual machines',
              { kvm: 'KVM', tcg: 'Emulation only', none: 'Not supported' }[status.virtualMachines ?? 'none'],
            ],
            [
              'Devices',
              hardware
                .map(({ type, vendorId = '', productId = '' }) => `${type} ${vendorId}:${productId}`)
                .join(', '),
            ],
          ]}
        />
      </Card>
      {strays.length > 0 && (
        <Card title="Orphaned instances and volumes" isWide>
          <SmallTable
            heads={['Name', 'State', 'Reason']}
            rows={strays.map((one) => [`${one.namespace}/${one.name}`, one.state, one.reason])}
          />
        </Card>
      )}
    </>
  );
}

const patching = { right: { verb: 'patch' } };

function switchScheduling(verb: string, icon: IconNode, scheduling: 'manual' | null): Action<Member> {
  return {
    ...patching,
    label: `${verb} scheduling`,
    icon,
    isForMany: true,
    applies: ({ spec }) => (spec.scheduling === 'manual') !== (scheduling === 'manual'),
    run: (all) =>
      changeAll(members, all, `${verb}d scheduling on ${nameAll(all)}.`, () => ({ spec: { scheduling } })),
  };
}

export const memberView: View<Member> = {
  resource: members,
  hasOwnRemoval: true,
  makers: [{ label: 'Add member', icon: Plus, run: askForMember }],
  columns: [
    stateColumn,
    { key: 'role', title: 'Roles', width: 9.5, text: ({ status }) => status?.roles?.join(', ') },
    {
      key: 'cpu',
      title: 'CPU',
      width: 9,
      text: () => '',
      number: (one) => usageOf(one)?.cpuCount,
      draw: (one) => drawLoad(one, 'cpu'),
    },
    {
      key: 'memory',
      title: 'Memory',
      width: 11,
      text: () => '',
      number: (one) => usageOf(one)?.memoryBytes,
      draw: (one) => drawLoad(one, 'memory'),
    },
    fieldColumn('Instances', 'status.instanceCount', { width: 6.5, isNumber: true }),
    fieldColumn('Version', 'status.version', { width: 6 }),
    fieldColumn('Address', 'spec.address', { width: 11, isExtra: true }),
    {
      key: 'domain',
      title: 'Failure domain',
      width: 9,
      isExtra: true,
      text: ({ spec }) => memberSettings(spec).failureDomain,
    },
    {
      key: 'group',
      title: 'Groups',
      width: 9,
      isExtra: true,
      text: ({ spec }) => memberSettings(spec).groups.join(', '),
    },
  ],
  actions: [
    {
      ...patching,
      label: 'Evacuate',
      icon: LogOut,
      isProminent: true,
      applies: ({ spec }) => spec.evacuated !== true,
      run: toTab('evacuate'),
    },
    {
      ...patching,
      label: 'Restore',
      icon: LogIn,
      isProminent: true,
      applies: ({ spec }) => spec.evacuated === true,
      run: toTab('evacuate'),
    },
    switchScheduling('Disable', Ban, 'manual'),
    switchScheduling('Enable', CircleCheck, null),
    { label: 'Remove', icon: Trash2, right: { verb: 'delete' }, isDanger: true, run: toTab('remove') },
  ],
  tabs: [
    { path: 'evacuate', label: 'Maintenance', draw: (member) => <Maintenance member={member} /> },
    {
      path: 'failure',
      label: 'What if it fails?',
      draw: ({ metadata: { name } }) => (
        <Plan
          title={`What if ${name} fails?`}
          spec={{ action: 'Fail', member: name }}
          command={`muster explain loss ${name}`}
        />
      ),
    },
    { path: 'remove', draw: (member) => <Removal member={member} /> },
  ],
  drawCards: (member) => <MemberCards member={member} />,
};
