import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { RaftNode, RaftRole } from '../engine/database.ts';
import { readEntries } from './check-segment.ts';

export interface LogSummary {
  /** The last configuration that this member received, which may be outdated. */
  readonly configuration: readonly RaftNode[];
  readonly lastTerm: number;
  readonly lastIndex: number;
}

const closedName = /^(?<first>\d{16})-\d{16}$/;
const openName = /^open-(?<count>\d+)$/;
const metaName = /^snapshot-(?<term>\d+)-(?<index>\d+)-\d+\.meta$/;
const configurationType = 3;
const metaHeaderBytes = 32;

/** Reads the Raft configuration and the last term and index from a stopped database. The files must be undamaged. */
export async function readLogSummary(directory: string): Promise<LogSummary> {
  const names = await readdir(directory);
  let summary = await readSnapshot(directory, names);
  for (const { name, first } of listSegments(names)) {
    let index = first ?? summary.lastIndex + 1;
    for (const { term, type, content } of readEntries(await readFile(join(directory, name)))) {
      // Skip entries that the snapshot covers. Raft keeps them only for lagging followers.
      if (index > summary.lastIndex) {
        const changed = type === configurationType ? decodeConfiguration(content) : undefined;
        summary = { configuration: changed ?? summary.configuration, lastTerm: term, lastIndex: index };
      }
      index += 1;
    }
  }
  return summary;
}

async function readSnapshot(directory: string, names: readonly string[]): Promise<LogSummary> {
  const found = names.flatMap((name) => {
    const groups = metaName.exec(name)?.groups;
    return groups === undefined
      ? []
      : [{ name, term: Number(groups['term']), index: Number(groups['index']) }];
  });
  const newest = found.toSorted((a, b) => b.index - a.index)[0];
  if (newest === undefined) return { configuration: [], lastTerm: 0, lastIndex: 0 };
  const content = await readFile(join(directory, newest.name));
  const configuration = decodeConfiguration(content.subarray(metaHeaderBytes)) ?? [];
  return { configuration, lastTerm: newest.term, lastIndex: newest.index };
}

/** Returns the closed segments in order, followed by the open ones, which continue them. */
function listSegments(
  names: readonly string[],
): readonly { readonly name: string; readonly first?: number }[] {
  const closed = names.flatMap((name) => {
    const first = closedName.exec(name)?.groups?.['first'];
    return first === undefined ? [] : [{ name, first: Number(first) }];
  });
  const opened = names.flatMap((name) => {
    const count = openName.exec(name)?.groups?.['count'];
    return count === undefined ? [] : [{ name, count: Number(count) }];
  });
  return [
    ...closed.toSorted((a, b) => a.first - b.first),
    ...opened.toSorted((a, b) => a.count - b.count).map(({ name }) => ({ name })),
  ];
}

const roles: readonly RaftRole[] = ['stand-by', 'voter', 'spare'];
const knownVersion = 1;

/**
 * A Raft configuration as Raft 0.15 encodes it (`configuration.c`): a version, the number of nodes, and for each its
 * id, its address with a closing zero, and its role. Raft numbers the roles differently from dqlite's protocol.
 */
function decodeConfiguration(content: Buffer): readonly RaftNode[] | undefined {
  if (content.length < 9 || content.readUInt8(0) !== knownVersion) return undefined;
  const nodes: RaftNode[] = [];
  let offset = 9;
  for (let left = Number(content.readBigUInt64LE(1)); left > 0; left -= 1) {
    const end = content.indexOf(0, offset + 8);
    if (end < 0 || end + 1 >= content.length) return undefined;
    const role = roles[content.readUInt8(end + 1)];
    if (role === undefined) return undefined;
    const id = content.readBigUInt64LE(offset).toString();
    nodes.push({ id, address: content.toString('utf8', offset + 8, end), role });
    offset = end + 2;
  }
  return nodes;
}
