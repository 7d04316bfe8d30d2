import type { InstanceSpec } from './generated/instance.ts';

/** The spec without what was done once to one disk, and means nothing for another instance. */
export function withoutHistory(spec: InstanceSpec): InstanceSpec {
  const {
    from: _from,
    renamedFrom: _renamedFrom,
    restore: _restore,
    rebuild: _rebuild,
    hold: _hold,
    live: _live,
    ...kept
  } = spec;
  return kept;
}
