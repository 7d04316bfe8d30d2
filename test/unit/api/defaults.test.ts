import assert from 'node:assert/strict';

import {
  clusterSettings,
  instanceProfiles,
  memberSettings,
  networkSettings,
  wantsRunning,
} from '../../../src/api/defaults.ts';
import type { NetworkSpec } from '../../../src/api/generated/network.ts';
import { musterApiVersion } from '../../../src/api/meta.ts';

const clusterDefaults = {
  maxVoters: 3,
  maxStandby: 2,
  offlineThresholdSeconds: 20,
  healingThresholdSeconds: 0,
  imagesMinimalReplica: 3,
  imagesAutoUpdateHours: 6,
  imagesCacheExpiryDays: 10,
  joinTokenExpiry: '3H',
  zonePort: 8_853,
  tunnelEncryption: 'none',
  wireGuardPort: 51_821,
};

describe('api/defaults', () => {
  for (const { name, spec, want } of [
    { name: 'before the object exists', spec: undefined, want: {} },
    { name: 'where nothing is set', spec: {}, want: {} },
    {
      name: 'around what is set, zero and empty included',
      spec: { maxStandby: 0, joinTokenExpiry: '', imagesMinimalReplica: -1 },
      want: { maxStandby: 0, joinTokenExpiry: '', imagesMinimalReplica: -1 },
    },
  ]) {
    it(`gives the cluster's settings ${name}`, () => {
      const cluster = spec && {
        apiVersion: musterApiVersion,
        kind: 'Cluster',
        metadata: { name: 'cluster' },
        spec,
      };
      assert.deepEqual(clusterSettings(cluster), { ...clusterDefaults, ...want });
    });
  }

  it('fills in the default settings of a member', () => {
    const want = {
      failureDomain: 'default',
      roles: [],
      groups: ['default'],
      scheduling: 'all',
      evacuated: false,
    };
    assert.deepEqual(memberSettings({ address: '192.0.2.1:8443' }), want);
  });

  it('distinguishes an empty list of profiles from an absent one', () => {
    assert.deepEqual([instanceProfiles({}), instanceProfiles({ profiles: [] })], [['default'], []]);
  });

  it('defaults an instance to running', () => {
    assert.deepEqual([wantsRunning({}), wantsRunning({ running: false })], [true, false]);
  });

  it('fills in the defaults of a network around the set fields', () => {
    const settings = networkSettings(buildNetwork({ type: 'bridge', ipv4: { nat: false } }));
    assert.deepEqual(settings, {
      bridge: {
        driver: 'native',
        mode: 'standard',
        mtu: 1_500,
        hwaddr: undefined,
        tunnelId: undefined,
        tunnelPort: 4_789,
      },
      ipv4: {
        address: 'auto',
        nat: false,
        natAddress: undefined,
        routing: true,
        dhcp: true,
        dhcpRanges: [],
        dhcpExpirySeconds: 3_600,
      },
      ipv6: {
        address: 'none',
        nat: undefined,
        natAddress: undefined,
        routing: true,
        dhcp: true,
        dhcpStateful: false,
      },
      dns: { domain: 'muster', mode: 'managed', search: [] },
    });
  });
});

function buildNetwork(spec: NetworkSpec) {
  return { apiVersion: musterApiVersion, kind: 'Network', metadata: { name: 'musterbr0' }, spec };
}
