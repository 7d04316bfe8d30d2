import assert from 'node:assert/strict';
import type { Instance } from '../../../src/api/generated/instance.ts';
import { memberColumns } from '../../../src/cli/cluster/list.ts';
import { instanceColumns } from '../../../src/cli/instance/shared/instance-columns.ts';
import { formatObjects, type OutputForm } from '../../../src/cli/shared/output.ts';

describe('cli/shared/output', () => {
  it('shows a member without a status', () => {
    const member = {
      apiVersion: 'muster.dev/v1alpha1',
      kind: 'Member',
      metadata: { name: 'n1' },
      spec: { address: '192.0.2.1:8443' },
    };
    const text = formatObjects([member], memberColumns, 'table');
    assert.match(text, /n1 +https:\/\/192\.0\.2\.1:8443 +default +Pending\n$/);
  });

  const instance: Instance = {
    apiVersion: 'muster.dev/v1alpha1',
    kind: 'Instance',
    metadata: { name: 'web', namespace: 'team-a' },
    spec: { image: 'busybox' },
    status: {
      member: 'n1',
      state: 'Running',
      addresses: [
        { interface: 'eth0', family: 'inet', address: '10.0.0.2' },
        { interface: 'eth1', family: 'inet', address: '10.0.1.2' },
        { interface: 'eth0', family: 'inet6', address: 'fd42::2' },
      ],
    },
  };

  const lists: readonly (readonly [string, string | undefined, boolean, OutputForm, RegExp])[] = [
    [
      'what lxc list shows',
      undefined,
      false,
      'table',
      /^NAME .*\nweb +Running +10\.0\.0\.2 \(eth0\), 10\.0\.1\.2 \(eth1\) +fd42::2 \(eth0\) +container +n1\n$/,
    ],
    ['namespaces too', undefined, true, 'table', /^NAMESPACE .* MEMBER\nteam-a +web /],
    ['more', undefined, false, 'wide', /^NAME .* MEMBER +IMAGE +PROFILES .*\n.* n1 +busybox +default\n$/],
    ['what is asked for', 'n,sf', false, 'table', /^NAME +STATE +IMAGE\nweb +Running +busybox\n$/],
    ['lines for scripts', 'n4', false, 'csv', /^web,"10\.0\.0\.2 \(eth0\), 10\.0\.1\.2 \(eth1\)"\n$/],
    ['names', undefined, false, 'name', /^instance\.muster\.dev\/web\n$/],
  ];
  for (const [what, letters, hasNamespaces, form, want] of lists) {
    it(`shows in an instance list ${what}`, () => {
      assert.match(formatObjects([instance], instanceColumns(letters, hasNamespaces), form), want);
    });
  }

  it('refuses unknown columns', () => {
    assert.throws(() => instanceColumns('nS', false), /unknown column "S"; available: e namespace, n name,/);
  });

  it('prints whole objects without managedFields', () => {
    const managedFields = [{ manager: 'm' }];
    const network = { apiVersion: 'v1', kind: 'Network', metadata: { name: 'a', managedFields } };
    for (const form of ['json', 'yaml'] as const) {
      assert.doesNotMatch(formatObjects([network], [], form), /managedFields/);
    }
  });
});
