// The protobuf messages on the control websocket of LXD's migration, with the fields that a copy by rsync needs.
import type { Message } from '../../base/protobuf-message.ts';

const pair = { key: [1, 'string'], value: [2, 'string'] } as const;

const snapshot = {
  name: [1, 'string'],
  config: [2, pair, 'repeated'],
  profiles: [3, 'string', 'repeated'],
  ephemeral: [4, 'bool'],
  devices: [5, { name: [1, 'string'], config: [2, pair, 'repeated'] }, 'repeated'],
  architecture: [6, 'int'],
  stateful: [7, 'bool'],
  createdSeconds: [8, 'int'],
  expirySeconds: [10, 'int'],
} as const;

export const migrationHeaderSchema = {
  transport: [1, 'int'],
  criu: [2, 'int'],
  idmap: [
    3,
    { Isuid: [1, 'bool'], Isgid: [2, 'bool'], Hostid: [3, 'int'], Nsid: [4, 'int'], Maprange: [5, 'int'] },
    'repeated',
  ],
  snapshotNames: [4, 'string', 'repeated'],
  snapshots: [5, snapshot, 'repeated'],
  rsync: [8, { xattrs: [1, 'bool'], delete: [2, 'bool'], bidirectional: [4, 'bool'] }],
  refresh: [9, 'bool'],
  // Muster's own field. LXD ignores it, and its rsync does not preserve hard links.
  hardLinks: [7_001, 'bool'],
} as const;

export const migrationResultSchema = { success: [1, 'bool'], message: [2, 'string'] } as const;

export type MigrationHeader = Message<typeof migrationHeaderSchema>;
export type OfferedSnapshot = Message<typeof snapshot>;

/** Asks for rsync, which every storage driver of LXD can fall back to. */
export const rsyncTransport = {
  transport: 0,
  rsync: { xattrs: true, delete: true, bidirectional: true },
  hardLinks: true,
} as const;
