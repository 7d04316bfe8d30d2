import type { Image } from '../../api/generated/image.ts';
import { isRefreshWanted, membersWithImage } from '../../api/image/image-source.ts';
import type { Draft } from '../draft.ts';
import { settled, type Step } from '../step.ts';
import { rankMembers } from './rank-members.ts';

export interface ImporterDeps {
  /** Names of the members that are online. */
  readonly listOnlineMembers: () => readonly string[];
  /** Whether the Restriction of the image's namespace allows the member. */
  readonly isMemberAllowed: (name: string) => boolean;
  /** Returns undefined until the snapshot is taken. */
  readonly memberOfSnapshot: (name: string) => string | undefined;
}

/** Chooses the member that downloads the image or receives its upload, and replaces that member if it goes offline. */
export const chooseImportMemberStep: Step<Draft<Image>, ImporterDeps> = {
  run(draft, { isMemberAllowed, listOnlineMembers, memberOfSnapshot }) {
    const { spec, status } = draft;
    if (spec.source.member !== undefined) {
      delete status.importer;
      return settled;
    }
    const isHad = membersWithImage(draft).length > 0;
    if (spec.source.snapshot !== undefined && (!isHad || isRefreshWanted(draft))) {
      // Only the snapshot's member can read the snapshot.
      const member = memberOfSnapshot(spec.source.snapshot);
      if (member === undefined) delete status.importer;
      else status.importer = member;
      return settled;
    }
    const online = listOnlineMembers().filter(isMemberAllowed);
    const isDone = isHad && spec.autoUpdate !== true && !isRefreshWanted(draft);
    if (status.importer !== undefined && (isDone || online.includes(status.importer))) return settled;
    const [chosen] = rankMembers(draft, online);
    if (chosen === undefined)
      return {
        kind: 'blocked',
        reason: 'NoMemberOnline',
        message:
          listOnlineMembers().length === 0
            ? 'no member is online'
            : "no member of the Restriction's clusterGroups is online",
      };
    status.importer = chosen;
    return settled;
  },
};
