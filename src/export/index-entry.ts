import { buildIndex, indexEntry, type ExportIndex } from '../api/formats/export-index.ts';
import { formatTimestamp } from '../api/formats/timestamp.ts';
import { formatTarEntry } from '../base/tar/header.ts';

export function formatIndex(content: Omit<ExportIndex, 'createdAt' | 'format'>, nowMs: number): Buffer {
  const index = buildIndex({ createdAt: formatTimestamp(nowMs), ...content });
  return formatTarEntry({ name: indexEntry }, Buffer.from(`${JSON.stringify(index, undefined, 2)}\n`), nowMs);
}
