import { findCondition } from '../../api/conditions.ts';
import { imageType } from '../../api/defaults.ts';
import type { Image } from '../../api/generated/image.ts';
import { importingMemberOf, formatImageSource, membersWithImage } from '../../api/image/image-source.ts';
import type { Draft } from '../draft.ts';
import type { Step } from '../step.ts';

export interface ReadyDeps {
  readonly hasMember: (name: string) => boolean;
}

/** An image is ready as soon as one member has it, because the other members fetch it from there. */
export const imageReadyStep: Step<Draft<Image>, ReadyDeps> = {
  condition: 'Ready',
  progressReasons: ['NotImported'],
  run(draft, { hasMember }) {
    const { status } = draft;
    status.type = imageType(draft);
    if (status.digest !== undefined && (draft.spec.digest ?? status.digest) !== status.digest) {
      const message = `it was imported with digest ${status.digest}, and spec.digest does not replace its content; create another Image`;
      return { kind: 'blocked', reason: 'DigestMismatch', message, isStalled: true };
    }
    const count = membersWithImage(draft).length;
    if (count > 0)
      return { kind: 'settled', message: `${count} ${count === 1 ? 'member has' : 'members have'} it` };
    const trouble = findTrouble(draft);
    if (trouble !== undefined)
      return { kind: 'blocked', reason: 'ImportFailed', message: trouble, isStalled: true };
    const importer = importingMemberOf(draft);
    if (importer !== undefined && !hasMember(importer)) {
      const message = `member ${importer}, which should import ${formatImageSource(draft)}, does not exist`;
      return { kind: 'blocked', reason: 'MemberNotFound', message, isStalled: true };
    }
    const arriving = status.members?.find(({ name, state }) => name === importer && state === 'Fetching');
    const message =
      importer === undefined
        ? `${formatImageSource(draft)} does not exist yet`
        : `member ${importer} has not imported ${formatImageSource(draft)} yet`;
    return { kind: 'blocked', reason: 'NotImported', message: arriving?.message ?? message };
  },
};

function findTrouble({ metadata: { generation }, status }: Draft<Image>): string | undefined {
  const imported = findCondition(status, 'Imported');
  const hasFailed = imported?.status === 'False';
  // Ignore an import failure that was reported for an earlier generation of the spec.
  if (hasFailed && (imported.observedGeneration ?? generation) !== generation) return undefined;
  const failed = status.members?.find(({ state }) => state === 'Failed');
  return failed?.message ?? (hasFailed ? imported.message : undefined);
}
