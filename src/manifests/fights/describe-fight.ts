import type { ContestedField } from './fight-ledger.ts';

/** Names the field and both writers. `source` is the GitRepository or the directory. */
export function describeFight(
  { object, field, managers, ephemeral }: ContestedField,
  source: string,
): string {
  if (ephemeral === true)
    return `${object} is ephemeral and stops soon after its start, so ${source} waits before it recreates it`;
  if (field === undefined)
    return `${object} is deleted again each time ${source} recreates it; stop what deletes it (see its Events and the audit log), or remove its manifest`;
  const other = managers?.join(', ') ?? 'another client';
  return `${object}: ${other} changes ${field} again each time ${source} reverts it; stop that writer, or remove the field from the manifest`;
}
