import assert from 'node:assert/strict';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';

import { load } from 'js-yaml';

import { tryCommand } from '../../../scripts/lab/run-command.ts';

const clients = path.join(import.meta.dirname, '../../../clients');
const rulesFile = path.join(clients, 'prometheus-rules.yaml');

/** A cluster with which all is well. Each case changes some of it. */
const healthy: Readonly<Record<string, number>> = {
  up: 1,
  muster_store_has_leader: 1,
  muster_store_disk_free_bytes: 1_000,
  muster_store_disk_needed_bytes: 100,
  muster_cluster_voters: 3,
  muster_cluster_voters_online: 3,
  muster_cluster_certificates_expiring: 0,
  muster_cluster_upgrade_paused: 0,
  'muster_cluster_member_online member=n2': 1,
  'muster_cluster_member_unreachable member=n2': 0,
  'muster_cluster_member_evacuated member=n2': 0,
  'muster_cluster_member_needs_reboot member=n2': 0,
  'muster_cluster_member_clock_wrong member=n2': 0,
  'muster_network_ready name=wide': 1,
  'muster_instance_degraded namespace=default name=web': 0,
  'muster_pool_up member=n2 pool=local': 1,
  'muster_pool_used_bytes member=n2 pool=local': 50,
  'muster_pool_size_bytes member=n2 pool=local': 100,
  'muster_cluster_pool_healthy pool=local': 1,
  'muster_ceph_ready name=ceph': 1,
  'muster_ceph_healthy name=ceph': 1,
  'muster_instance_ready namespace=default name=web': 1,
  'muster_instance_protected namespace=default name=web': 1,
  'muster_instance_set_survivable namespace=default name=web': 1,
  'muster_volume_protected namespace=default name=data': 1,
  'muster_backup_missing schedule=nightly': 0,
  'muster_backup_tampered schedule=nightly': 0,
  'muster_replicator_lagging namespace=default name=far': 0,
  'muster_replicator_failed namespace=default name=far': 0,
  'muster_backup_failed schedule=nightly': 0,
  'muster_backup_drill_failed schedule=nightly': 0,
  'muster_backup_unlocked schedule=nightly': 0,
  'muster_backup_overdue schedule=nightly': 0,
};

/** What differs, and the one alert that fires then, with its labels. */
const cases: readonly (readonly [Readonly<Record<string, number>>, string?])[] = [
  [{}],
  [{ up: 0 }, 'MusterUnreachable severity=critical'],
  [{ muster_store_has_leader: 0 }, 'MusterNoLeader severity=critical'],
  [{ muster_store_disk_free_bytes: 150 }, 'MusterDatabaseDiskLow severity=warning instance=n1'],
  [{ muster_cluster_member_online: 0 }, 'MusterMemberOffline severity=warning member=n2'],
  [{ muster_cluster_member_online: 0, muster_cluster_member_evacuated: 1 }],
  [{ muster_cluster_member_unreachable: 1 }, 'MusterMemberUnreachable severity=warning member=n2'],
  [{ muster_cluster_voters_online: 2 }, 'MusterQuorumAtRisk severity=critical'],
  [{ muster_cluster_voters: 5, muster_cluster_voters_online: 4 }],
  [{ muster_cluster_voters: 1, muster_cluster_voters_online: 1 }],
  [{ muster_cluster_certificates_expiring: 1 }, 'MusterCertificateExpiring severity=warning'],
  [{ muster_cluster_member_needs_reboot: 1 }, 'MusterMemberNeedsReboot severity=info member=n2'],
  [{ muster_cluster_upgrade_paused: 1 }, 'MusterUpgradePaused severity=warning'],
  [{ muster_cluster_member_clock_wrong: 1 }, 'MusterClockWrong severity=warning member=n2'],
  [{ muster_network_ready: 0 }, 'MusterNetworkNotReady severity=warning name=wide'],
  [{ muster_instance_degraded: 1 }, 'MusterInstanceDegraded severity=warning namespace=default name=web'],
  [{ muster_pool_up: 0 }, 'MusterPoolDown severity=critical member=n2 pool=local'],
  [{ muster_pool_used_bytes: 96 }, 'MusterPoolAlmostFull severity=critical member=n2 pool=local'],
  [{ muster_cluster_pool_healthy: 0 }, 'MusterPoolUnhealthy severity=warning pool=local'],
  [{ muster_ceph_ready: 0 }, 'MusterCephDown severity=critical name=ceph'],
  [{ muster_ceph_healthy: 0 }, 'MusterCephUnhealthy severity=warning name=ceph'],
  [{ muster_instance_ready: 0 }, 'MusterInstanceNotReady severity=warning namespace=default name=web'],
  [{ muster_instance_protected: 0 }, 'MusterInstanceUnprotected severity=warning namespace=default name=web'],
  [
    { muster_instance_set_survivable: 0 },
    'MusterInstanceSetUnprotected severity=warning namespace=default name=web',
  ],
  [{ muster_volume_protected: 0 }, 'MusterVolumeUnprotected severity=warning namespace=default name=data'],
  [{ muster_backup_tampered: 1 }, 'MusterBackupTampered severity=critical schedule=nightly'],
  [{ muster_backup_missing: 1 }, 'MusterBackupMissing severity=critical schedule=nightly'],
  [{ muster_replicator_lagging: 1 }, 'MusterReplicatorLagging severity=warning namespace=default name=far'],
  [{ muster_replicator_failed: 1 }, 'MusterReplicatorLagging severity=warning namespace=default name=far'],
  [{ muster_backup_failed: 1 }, 'MusterBackupFailed severity=warning schedule=nightly'],
  [{ muster_backup_drill_failed: 1 }, 'MusterBackupDrillFailed severity=critical schedule=nightly'],
  [{ muster_backup_unlocked: 1 }, 'MusterBackupUnlocked severity=critical schedule=nightly'],
  [{ muster_backup_overdue: 1 }, 'MusterBackupTooOld severity=critical schedule=nightly'],
];

describe('long: alerts and dashboard, by promtool', function () {
  this.timeout(300_000);
  let directory = '';
  before(async () => (directory = await mkdtemp(path.join(tmpdir(), 'muster-alerts-'))));
  after(() => rm(directory, { recursive: true }));

  async function promtool(words: readonly string[], content: object): Promise<void> {
    const file = path.join(directory, 'given.yaml');
    await writeFile(file, JSON.stringify(content));
    const { code, stdout, stderr } = await tryCommand('promtool', [...words, file], { timeoutMs: 280_000 });
    assert.equal(code, 0, stdout + stderr);
  }

  it('validates the alert rules, and has a test case for each rule', async () => {
    const text = await readFile(rulesFile, 'utf8');
    await promtool(['check', 'rules', '--lint=all', '--lint-fatal'], load(text) as object);
    const tried = cases.flatMap(([, alert]) => alert?.split(' ', 1) ?? []);
    assert.deepEqual(new Set(text.match(/(?<=alert: )\w+/g)), new Set(tried));
  });

  it('fires each alert when it should, not at once, and no other', () =>
    promtool(['test', 'rules'], {
      rule_files: [rulesFile],
      evaluation_interval: '4m',
      tests: cases.map(describeCase),
    }));

  it('understands every query of the dashboard', async () => {
    const text = await readFile(path.join(clients, 'grafana-dashboard.json'), 'utf8');
    const { panels } = JSON.parse(text.replaceAll('$__rate_interval', '5m')) as {
      panels: { targets?: { expr: string }[] }[];
    };
    const rules = panels
      .flatMap(({ targets = [] }) => targets)
      .map(({ expr }, at) => ({ record: `query${at}`, expr }));
    assert.notEqual(rules.length, 0);
    await promtool(['check', 'rules'], { groups: [{ name: 'dashboard', rules }] });
  });
});

function describeCase([changes, alert]: (typeof cases)[number]): object {
  const quote = (labels: readonly string[]) =>
    labels.map((label) => `${label.replace('=', '="')}"`).join(',');
  const series = Object.entries(healthy).map(([words, usual]) => {
    const [name = '', ...labels] = words.split(' ');
    return {
      series: `${name}{${quote(['job=muster', 'instance=n1', ...labels])}}`,
      values: `${changes[name] ?? usual}+0x365`,
    };
  });
  const firing =
    alert === undefined
      ? []
      : [
          {
            labels: `ALERTS{${quote(`alertname=${alert} alertstate=firing job=muster`.split(' '))}}`,
            value: 1,
          },
        ];
  const expr = 'ALERTS{alertstate="firing"}';
  return {
    name: JSON.stringify(changes),
    interval: '4m',
    input_series: series,
    promql_expr_test: [
      { expr, eval_time: '0m', exp_samples: [] },
      { expr, eval_time: '1448m', exp_samples: firing },
    ],
  };
}
