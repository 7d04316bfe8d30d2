// The pools of each member are on a small file system of their own, which can be full while its database has space.
import path from 'node:path';

import type { LabMember } from '../../../scripts/lab/spec.ts';
import { buildHostAgentPaths } from '../../../src/hostagent/shared/host-agent-paths.ts';
import { createMemberDisks } from '../../proof/cluster/member-disks.ts';

// The file is sparse. Each disk and snapshot takes some hundred inodes, for the links to BusyBox.
const mountScript = `image=$1 pools=$2; shift 2
if ! mountpoint -q "$pools"; then
  mkdir -p "$pools"
  mkfs.ext4 -q -m 0 -N 131072 -O ^has_journal "$image" 1G >/dev/null
  mount -o loop,noinit_itable "$image" "$pools"
  rmdir "$pools/lost+found"
fi
exec "$@"`;

export function poolsOf({ dataDirectory }: LabMember): string {
  return buildHostAgentPaths(dataDirectory).pools;
}

/** A launcher for musterd, because the lab offers no other moment between a join and the first start. Its removal unmounts. */
export function mountingPools(member: LabMember): readonly string[] {
  return ['sh', '-ec', mountScript, 'sh', `${member.dataDirectory}.img`, poolsOf(member)];
}

export function setPoolsFull(member: LabMember, isFull: boolean): Promise<void> {
  const disks = createMemberDisks(path.dirname(member.dataDirectory));
  return isFull ? disks.fill(poolsOf(member)) : disks.free(poolsOf(member));
}
