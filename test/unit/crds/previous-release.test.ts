import assert from 'node:assert/strict';
import { globSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { gunzipSync } from 'node:zlib';

import { root } from '../../../scripts/root.ts';
import { ownFeatureLevels } from '../../../src/api/cluster/feature-level.ts';
import { gatedFields } from '../../../src/apiserver/admission/feature-level.ts';
import { definitionPrefix } from '../../../src/apiserver/registry/storage-key.ts';
import { readBackup } from '../../../src/consensus/backup/read-backup.ts';
import { readCrds } from '../../../src/manifests/sync-definitions.ts';
import { previousCommit } from '../../support/bare-hosts/previous-release.ts';

/** New fields that may be written while the level is held, each with the reason why the previous release may ignore it. */
const harmless: Readonly<Record<string, string>> = {
  'BackupSchedule.spec.encryption': 'without a key, it writes unencrypted backups anyway',
  'BackupSchedule.status.markedDestination': 'it writes to any directory that exists',
  'BackupSchedule.status.unencryptedUntil': 'it restores only backups with the current key',
  'Cluster.status.upgradeHold.blockers': 'it cannot raise the level',
  'GitRepository.spec.hold=None': 'it holds no commit, as without the field',
  'InstanceSet.spec.updateStrategy.onFailure': 'it always restores',
  'Instance.status.setBackID': 'a VM that it starts gets another generation ID, which is always safe',
  'Instance.status.acls': 'it is only shown',
  'NetworkACL.status.nics': 'it is only shown',
  'Operation.spec.purge': 'it keeps the disk in the trash while there is space',
};

interface Schema {
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly items?: Schema;
  readonly additionalProperties?: Schema | boolean;
  readonly enum?: readonly string[];
}

interface Definition {
  readonly spec: { names: { kind: string }; versions: { schema: { openAPIV3Schema: Schema } }[] };
}

function listBelow(
  { properties = {}, items, additionalProperties, enum: values = [] }: Schema,
  at: string,
): string[] {
  const entries = items ?? additionalProperties;
  return [
    ...values.map((value) => `${at}=${value}`),
    ...Object.entries(properties).flatMap(([name, one]) => [
      `${at}.${name}`,
      ...listBelow(one, `${at}.${name}`),
    ]),
    ...(typeof entries === 'object' ? listBelow(entries, `${at}.*`) : []),
  ];
}

/** Such as `Instance.spec.devices.*.type=nic`. */
function listFields(definitions: readonly unknown[]): readonly string[] {
  return (definitions as Definition[]).flatMap(({ spec }) =>
    listBelow(spec.versions[0].schema.openAPIV3Schema, spec.names.kind),
  );
}

describe('crds: compatibility with the previous release', function () {
  this.timeout(30_000);

  it('refuses every new kind, field and value while the feature level is held', async () => {
    const fixture = path.join(root, 'test/fixtures/releases', previousCommit.slice(0, 8), 'backup.tar.gz');
    const { entries } = readBackup(gunzipSync(readFileSync(fixture)));
    const stored = entries.filter(({ key }) => key.startsWith(definitionPrefix));
    const known = new Set(
      listFields(stored.map(({ value }): unknown => JSON.parse(Buffer.from(value).toString()))),
    );
    const added = listFields(await readCrds(path.join(root, 'crds'))).filter((field) => !known.has(field));
    const refused = gatedFields
      .filter(([level]) => level === ownFeatureLevels.newest)
      .map(([, { kind }, ...steps]) => [kind, ...steps]);
    const covering = [...refused, ...Object.keys(harmless).map((field) => field.split(/[.=]/))];
    const isCovered = (names: readonly string[]): boolean =>
      covering.some((steps) =>
        steps.every((step, at) => (step instanceof RegExp ? step.test(names[at] ?? '') : step === names[at])),
      );
    assert.deepEqual(
      added.filter((field) => !isCovered(field.split(/[.=]/))),
      [],
    );
    assert.deepEqual(
      Object.keys(harmless).filter((field) => !added.includes(field)),
      [],
    );
  });

  it('compares the feature level only through api/cluster/features.ts, and in the code of the hold', () => {
    const comparison = /featureLevel( \?\? \w+\))? [<>]|[<>]=? [\w.?]*featureLevel\b(?<!=> [\w.?]*)/;
    const allowed = /\/(features|upgrade-hold|sync-definitions|wait-for-base-level)\.ts$/;
    const files = globSync(path.join(root, 'src/**/*.ts')).filter((file) => !allowed.test(file));
    assert.deepEqual(
      files.filter((file) => comparison.test(readFileSync(file, 'utf8'))),
      [],
    );
  });
});
