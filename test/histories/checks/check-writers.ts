import type { Instance } from '../../../src/api/generated/instance.ts';
import { instances, storageVolumes } from '../../../src/api/generated/resources.ts';
import { listWriters, listWrittenVolumes } from '../../../src/api/storage/volume-writers.ts';
import { formatTime } from '../history/format-script.ts';
import type { Recording, Violation } from '../record/recording.ts';

/** storage.md: a volume gets a second writer only if it was declared as shared before. The scene's profiles attach none. */
export function checkWriters({ observer }: Recording): readonly Violation[] {
  const present = new Map<string, Instance>();
  const found = observer.listChanges(instances).flatMap(({ atMs, name, before, after }) => {
    if (after === undefined) present.delete(name);
    else present.set(name, after);
    const [former = [], added = []] = [before, after].map(
      (one) => one && listWrittenVolumes(one.spec, () => undefined),
    );
    return added.flatMap((volume) => {
      const writers = listWriters(volume, [...present.values()], () => undefined);
      const isOwn = observer
        .during(storageVolumes, volume, atMs - 1_000, atMs)
        .every((one) => one !== undefined && one.spec.shared !== true);
      return isOwn && writers.length > 1 && !former.includes(volume)
        ? `at ${formatTime(atMs)}, ${writers.join(' and ')} write to volume ${volume}, which is not shared`
        : [];
    });
  });
  return found.slice(0, 1).map((message) => ({ guarantee: 2, rule: 'second writer', message }));
}
