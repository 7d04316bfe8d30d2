import type { Entry } from '../../base/tar/entry.ts';

/** A range of IDs on the source host, and the IDs that they mapped to in the container. */
export interface IdRange {
  readonly isUser: boolean;
  readonly isGroup: boolean;
  readonly hostId: number;
  readonly insideId: number;
  readonly count: number;
}

export type FindId = (kind: 'user' | 'group', name: string) => number | undefined;

const aclKeys = [
  ['SCHILY.acl.access', 'SCHILY.xattr.system.posix_acl_access'],
  ['SCHILY.acl.default', 'SCHILY.xattr.system.posix_acl_default'],
] as const;
const capabilityKey = 'SCHILY.xattr.security.capability';
const tags = { owner: 1, user: 2, ownGroup: 4, group: 8, mask: 16, other: 32 } as const;
const noId = 0xffff_ffff;

/** Without idmapped mounts, LXD shifts the owners on the disk and exports them shifted. IDs outside the ranges are unchanged. */
export function unshiftOwnerIds(entry: Entry, ranges: readonly IdRange[]): Entry {
  if (ranges.length === 0) return entry;
  const inside = (side: 'isUser' | 'isGroup', id: number): number => {
    const range = ranges.find((one) => one[side] && id >= one.hostId && id < one.hostId + one.count);
    return range === undefined ? id : id - range.hostId + range.insideId;
  };
  const records = new Map(entry.records);
  const change = (key: string, edit: (bytes: Buffer) => void): void => {
    const bytes = Buffer.from(records.get(key) ?? '', 'latin1');
    edit(bytes);
    if (bytes.length > 0) records.set(key, bytes.toString('latin1'));
  };
  for (const [, key] of aclKeys) {
    change(key, (acl) => {
      for (let at = 4; at + 8 <= acl.length; at += 8) {
        const tag = acl.readUInt16LE(at);
        if (tag !== tags.user && tag !== tags.group) continue;
        acl.writeUInt32LE(inside(tag === tags.user ? 'isUser' : 'isGroup', acl.readUInt32LE(at + 4)), at + 4);
      }
    });
  }
  // Version 3 of the attribute ends with the user ID of the namespace root for which the capabilities apply.
  change(capabilityKey, (caps) => {
    if (caps.length === 24) caps.writeUInt32LE(inside('isUser', caps.readUInt32LE(20)), 20);
  });
  return { ...entry, uid: inside('isUser', entry.uid), gid: inside('isGroup', entry.gid), records };
}

/** Converts the text ACLs of `tar --acls` to the extended attributes that members expect. `lost` gets names without an ID. */
export function withAclsAsAttributes(entry: Entry, findId: FindId, lost: (name: string) => void): Entry {
  if (entry.records.size === 0) return entry;
  const records = new Map([...entry.records].filter(([key]) => !key.startsWith('SCHILY.acl.')));
  for (const [textKey, key] of aclKeys) {
    const text = entry.records.get(textKey) ?? '';
    // LXD stores the binary attribute under the key of the text form.
    if (text.startsWith('\x02\0\0\0')) records.set(key, text);
    const lines = text.split(/[\n,]/).filter((line) => line !== '');
    if (lines.length === 0 || records.has(key)) continue;
    const rules = lines.flatMap((line) => parseRule(line, findId) ?? (lost(line), []));
    const acl = Buffer.alloc(4 + 8 * rules.length);
    acl.writeUInt32LE(2);
    for (const [index, { tag, rights, id }] of rules
      .toSorted((a, b) => a.tag - b.tag || a.id - b.id)
      .entries()) {
      acl.writeUInt16LE(tag, 4 + 8 * index);
      acl.writeUInt16LE(rights, 6 + 8 * index);
      acl.writeUInt32LE(id, 8 + 8 * index);
    }
    records.set(key, acl.toString('latin1'));
  }
  return { ...entry, records };
}

/** Parses a rule such as `group:adm:r-x`. Some programs append the numeric ID. */
function parseRule(line: string, findId: FindId) {
  const found = /^(user|group|mask|other):([^:]*):([r-][w-][x-])(?::(\d{1,9}))?/.exec(line);
  if (found === null) return undefined;
  const [, kind, name = '', letters = '', digits = name] = found;
  const rights = Number.parseInt(letters.replaceAll(/\w/g, '1').replaceAll('-', '0'), 2);
  if (kind !== 'user' && kind !== 'group')
    return { tag: kind === 'mask' ? tags.mask : tags.other, rights, id: noId };
  if (name === '') return { tag: kind === 'user' ? tags.owner : tags.ownGroup, rights, id: noId };
  const id = /^\d{1,9}$/.test(digits) ? Number(digits) : findId(kind, name);
  return id === undefined ? undefined : { tag: tags[kind], rights, id };
}
