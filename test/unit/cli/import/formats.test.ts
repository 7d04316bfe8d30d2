import assert from 'node:assert/strict';
import fc from 'fast-check';
import { createByteReader } from '../../../../src/base/tar/byte-reader.ts';
import { describeFile } from '../../../../src/base/tar/entry.ts';
import { withoutHoles } from '../../../../src/base/tar/find-holes.ts';
import { formatHeaders } from '../../../../src/base/tar/format-headers.ts';
import { tarEnd, tarPadding } from '../../../../src/base/tar/header.ts';
import { readEntries } from '../../../../src/base/tar/read-entries.ts';
import { unshiftOwnerIds, withAclsAsAttributes } from '../../../../src/cli/import/owners.ts';
import { preserveImageTemplates } from '../../../../src/cli/import/lxd/split-disks.ts';
import { parseLxdIndex, readIdRanges } from '../../../../src/cli/import/lxd/parse-index.ts';
import { parsePctConfig } from '../../../../src/cli/import/parse-pct-config.ts';
import { Readable } from 'node:stream';

describe('the index of an export of LXD or Incus', () => {
  const said = '{config: {limits.cpu: 2}}, snapshots: [{name: web/old, stateful: true}, {name: other}]';
  for (const [version, index, backupYaml] of [
    ['1', `{name: web, snapshots: [old], config: {container: ${said}}}`, undefined],
    ['2', `{name: web, snapshots: [old], config: {version: 2, instance: ${said}}}`, undefined],
    ['before 1', '{name: web, snapshots: [old]}', `{container: ${said}}`],
  ] as const) {
    it(`reads an instance's index of version ${version}`, () => {
      const { instance, snapshots } = parseLxdIndex(index, backupYaml);
      assert.deepEqual(
        [instance?.name, instance?.type, instance?.config],
        ['web', 'container', { 'limits.cpu': '2' }],
      );
      assert.deepEqual(
        snapshots.map(({ name, stateful }) => [name, stateful]),
        [['old', true]],
      );
    });
  }

  for (const config of [
    '{volume: {content_type: block}, volume_snapshots: [{name: old, description: x}]}',
    '{version: 2, volumes: [{content_type: block, snapshots: [{name: old, description: x}]}]}',
  ]) {
    it(`reads a volume from ${config}`, () => {
      const { volume, snapshots } = parseLxdIndex(
        `{name: data, type: custom, snapshots: [old], config: ${config}}`,
      );
      assert.deepEqual([volume?.content_type, snapshots[0]?.description], ['block', 'x']);
    });
  }

  for (const [text, why] of [
    ['{a: &a [x, x], b: &b [*a, *a], config: [*b, *b]}', /not valid LXD/],
    ['['.repeat(100_000), /not valid LXD/],
    ['config: {version: 3}', /version 3/],
    ['type: bucket', /contains a bucket/],
    ['snapshots: [a, a]', /duplicate or invalid/],
    ['snapshots: [../a]', /duplicate or invalid/],
  ] as const) {
    it(`is refused as ${text.slice(0, 50)}`, () => assert.throws(() => parseLxdIndex(text), why));
  }

  it('unshifts file owner IDs, also in ACLs and capabilities', () => {
    const range = '{"Isuid":true,"Isgid":true,"Hostid":1000000,"Nsid":0,"Maprange":65536}';
    const records = (id: number) => {
      const tail = Buffer.from(Uint32Array.of(id).buffer).toString('latin1');
      return new Map([
        ['SCHILY.xattr.system.posix_acl_access', `\x02\0\0\0\x02\0\x04\0${tail}`],
        ['SCHILY.xattr.security.capability', `${'\0'.repeat(20)}${tail}`],
      ]);
    };
    const shifted = { ...describeFile('a', 0, []), uid: 1_000_033, gid: 7, records: records(1_000_005) };
    const inside = unshiftOwnerIds(shifted, readIdRanges({ 'volatile.last_state.idmap': `[${range}]` }));
    assert.deepEqual([inside.uid, inside.gid, inside.records], [33, 7, records(5)]);
  });

  it("converts LXD's ACL xattrs to their text form", () => {
    const acl = '\x02\0\0\0\x02\0\x04\0,\0\0\0';
    const entry = { ...describeFile('a', 0, []), records: new Map([['SCHILY.acl.access', acl]]) };
    const { records } = withAclsAsAttributes(
      entry,
      () => undefined,
      (line) => assert.fail(line),
    );
    assert.deepEqual([...records], [['SCHILY.xattr.system.posix_acl_access', acl]]);
  });

  it('drops the create trigger of templates, except for /etc/hostname, and reports a missing template', () => {
    const template = '{template: t, when: [create, copy]}';
    const metadata = `templates: {/etc/hosts: ${template}, /etc/hostname: ${template}, /x: {template: gone}}`;
    const left: string[] = [];
    const files = new Map([
      ['metadata.yaml', metadata],
      ['templates/t', ''],
    ]);
    assert.deepEqual(
      preserveImageTemplates(files, true, (_, which) => left.push(which)).described.templates,
      {
        '/etc/hosts': { template: 't', when: ['copy'] },
        '/etc/hostname': { template: 't', when: ['create', 'copy'] },
      },
    );
    assert.deepEqual(left, ['that for /x']);
  });
});

describe('the configuration of a container of Proxmox', () => {
  for (const [lines, config, left] of [
    ['', { 'security.privileged': 'true' }, []],
    ['unprivileged: 1\ncores: 2\nmemory: 512', { 'limits.cpu': '2', 'limits.memory': '512MiB' }, []],
    ['unprivileged: 1\nfeatures: keyctl=1,nesting=1', { 'security.nesting': 'true' }, ['features: keyctl=1']],
    ['unprivileged: 1\n[old]\ncores: 9', {}, []],
    ['unprivileged: 1\nlxc.apparmor.profile = unconfined', {}, ['lxc.apparmor.profile']],
    [
      'unprivileged: 1\nnet0: name=eth0,ip=10.0.0.2/24,ip6=auto,tag=7',
      {},
      ['net0: ip=10.0.0.2/24', 'net0: tag=7'],
    ],
    ['unprivileged: 1\nmp0: tank:a,mp=/srv', {}, ['mp0 (the files of /srv are not in the dump)']],
  ] as const) {
    it(`is read from ${JSON.stringify(lines)}`, () => {
      const found = parsePctConfig(lines, 'x');
      assert.deepEqual([found.instance.config, found.left], [config, left]);
    });
  }
});

describe('a file that is packed again', () => {
  it('is read back unchanged, for any position of zeros and any chunking', async () => {
    const run = fc.tuple(fc.integer({ min: 1, max: 10_000 }), fc.constantFrom(0, 1));
    const name = fc.stringMatching(/^[a-z\xe0-\xff\n=]{1,200}$/);
    const property = fc.asyncProperty(name, fc.array(run, { maxLength: 8 }), async (given, runs) => {
      const parts = runs.map(([length, byte]) => Buffer.alloc(length, byte));
      const whole = Buffer.concat(parts);
      const pieces = parts.map((bytes, index) => ({
        at: Buffer.concat(parts.slice(0, index)).length,
        bytes,
      }));
      const entry = describeFile(given, whole.length, pieces);
      const extents: { at: number; lengthBytes: number }[] = [];
      const data = Buffer.concat(await Readable.from(withoutHoles(entry, extents)).toArray());
      const archive = Buffer.concat([formatHeaders(entry, extents), data, tarPadding(data.length), tarEnd]);
      const found = [];
      for await (const one of readEntries(
        createByteReader(Readable.from([archive])[Symbol.asyncIterator]()),
      )) {
        const back = Buffer.alloc(one.sizeBytes);
        for await (const { at, bytes } of one.content) bytes.copy(back, at);
        found.push([one.name, back.equals(whole)]);
      }
      assert.deepEqual(found, [[given, true]]);
    });
    await fc.assert(property, { numRuns: 50 });
  });
});
