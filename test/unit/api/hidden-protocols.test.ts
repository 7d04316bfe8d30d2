import assert from 'node:assert/strict';
import { globSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { driverCapabilities } from '../../../src/api/storage/driver-capabilities.ts';
import { listSchemas } from '../../support/references.ts';

const source = path.join(import.meta.dirname, '../../../src');
const findFiles = (pattern: RegExp, exclude: string[] = []) =>
  new Set(
    globSync('**/*.ts', { cwd: source, exclude }).filter((file) =>
      pattern.test(readFileSync(path.join(source, file), 'utf8')),
    ),
  );

describe('code that reads the text of a message', () => {
  const allowed = {
    'what an earlier release has written': ['api/legacy-messages.ts'],
    "another program's output": [
      'backup/backup-directory.ts',
      'cli/adopt/source-side.ts',
      'consensus/engine/database.ts',
      'hostagent/ceph/plan.ts',
      'hostagent/git/git-jail.ts',
      'hostagent/network/bridge/tunnels.ts',
      'hostagent/storage/content/unpack-image.ts',
      'hostagent/storage/transfer/peer-rsync.ts',
    ],
    "Kubernetes' own words": ['cli/shared/create-object.ts'],
    'only to word or show another message': [
      'apiserver/cel/rules/check-rules.ts',
      'apiserver/cel/rules/run-rules.ts',
      'cli/adopt/adopt-group.ts',
      'cli/cluster/rotate-authority.ts',
      'cli/image/fetch-image.ts',
      'cli/instance/file.ts',
      'cli/shared/format-error.ts',
      'lxd-api/streams/exec.ts',
      'manifests/explain-keys.ts',
      'membership/client/find-reachable-member.ts',
      'plan/compute-plan-result.ts',
      'plan/scenario.ts',
      'reconcilers/transfer/advise.ts',
      'restore/sources/export-source.ts',
    ],
  };

  it('is on an allowlist with a justification', () => {
    const reading =
      /(message|describeError\(\w+\))\??\.(includes|startsWith|endsWith|match)\(|\.(test|exec)\([\w?.]*message/;
    assert.deepEqual(findFiles(reading), new Set(Object.values(allowed).flat()));
  });
});

describe('the capabilities of storage drivers', () => {
  it('are declared for every driver that is served', () =>
    assert.deepEqual(
      new Set(Object.keys(driverCapabilities)),
      new Set(listSchemas('StoragePool', ['spec', 'driver']).at(-1)['x-muster-served']),
    ));

  it('are used instead of driver name checks, except to prompt for or translate driver-specific settings', () => {
    const settings = [
      'cli/doctor/evaluate-cluster.ts',
      'cli/init/ask-for-pools.ts',
      'cli/init/prompt-for-plan.ts',
      'cli/storage.ts',
      'lxd/translate-pool.ts',
      'lxd-api/resources/pools.ts',
      'membership/founding/essential-objects.ts',
    ];
    assert.deepEqual(
      findFiles(/driver [!=]== '|'\]\.includes\([\w.]*driver/, ['hostagent/{device,storage}/**']),
      new Set(settings),
    );
  });
});
