/** What a user of Ceph may do with each kind of daemon. Those here are the ones of docs/how-to/ceph.md. */
export type Caps = Readonly<Partial<Record<'mds' | 'mon' | 'osd', string>>>;

/** The users of pools in tests, by their driver. */
export const testUsers = { ceph: 'muster', cephfs: 'muster-files' } as const;

const poolCommands = ['create', 'set', 'application enable', 'rename', 'delete'];

export const capsToMakeOsdPools: Caps = {
  mon: ['profile rbd', ...poolCommands.map((verb) => `allow command "osd pool ${verb}"`)].join(', '),
  osd: 'profile rbd',
};

export function describeCapsInOsdPool(name: string): Caps {
  return { mon: 'profile rbd', osd: `profile rbd pool=${name}` };
}

export function describeCapsInDirectory(fileSystem: string, path: string): Caps {
  return {
    mon: `allow r fsname=${fileSystem}`,
    mds: `allow rwps fsname=${fileSystem} path=${path}`,
    osd: `allow rw tag cephfs data=${fileSystem}`,
  };
}
