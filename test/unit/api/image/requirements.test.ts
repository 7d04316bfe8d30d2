import assert from 'node:assert/strict';
import { findUnmetRequirement } from '../../../../src/api/image/requirements.ts';
import type { ExpandedInstance } from '../../../../src/api/instance/expand-instance.ts';

interface Case extends Partial<Pick<ExpandedInstance, 'isMachine' | 'security'>> {
  readonly cgroup?: 'v1' | 'v2';
  readonly imageDigest?: string;
  readonly rebuild?: string;
}

function check(
  requirement: string,
  { isMachine, security = {}, cgroup, imageDigest, rebuild }: Case,
): string | undefined {
  const [key = '', value = ''] = requirement.split('=');
  const status = { digest: 'new', properties: { [`requirements.${key}`]: value } };
  const image = { apiVersion: '', kind: '', metadata: { name: 'os' }, spec: { source: {} }, status };
  return findUnmetRequirement(
    image,
    {
      spec: {},
      status: {
        imageDigest,
        ...(rebuild && { operation: { name: 'o', uid: 'o', action: 'Rebuild', diskID: rebuild } }),
      },
    },
    { ...(isMachine && { isMachine }), security },
    cgroup,
  );
}

describe('api/image/requirements', () => {
  const cases: readonly (readonly [string, Case, RegExp?])[] = [
    ['nesting=true', {}, /^image "os" requires nesting .*set security.nesting=true$/],
    ['nesting=Yes', { imageDigest: 'old', rebuild: 'now' }, /requires nesting/],
    ['nesting=true', { imageDigest: 'new' }],
    ['nesting=true', { imageDigest: 'old' }],
    ['nesting=true', { security: { nesting: true } }],
    ['nesting=true', { isMachine: true }],
    ['privileged=false', { security: { privileged: true } }, /set security.privileged=false/],
    ['privileged=false', {}],
    ['privileged=true', {}],
    [
      'secureboot=false',
      { isMachine: true, security: { secureBoot: true } },
      /set security.secureboot=false/,
    ],
    ['secureboot=false', { isMachine: true }],
    ['secureboot=false', { security: { secureBoot: true } }],
    ['cgroup=v1', { cgroup: 'v2' }, /requires a host with cgroup v1 .* has cgroup v2/],
    ['cgroup=v2', { cgroup: 'v1' }, /requires a host with cgroup v2/],
    ['cgroup=v2', { cgroup: 'v2' }],
    ['cgroup=v2', { cgroup: 'v1', isMachine: true }],
    ['cgroup=v2', {}],
    ['cdrom_agent=true', { isMachine: true }],
  ];
  for (const [requirement, given, message] of cases) {
    it(`${message ? 'rejects' : 'accepts'} ${JSON.stringify(given)} for ${requirement}`, () => {
      assert.match(check(requirement, given) ?? 'met', message ?? /^met$/);
    });
  }
});
