import type { StoragePool } from '../../api/generated/storage-pool.ts';
import { isCreatedOnMember } from '../../api/is-created-on-member.ts';
import { mayTearDown } from '../../api/pending-deletion.ts';
import { isSharedDriver } from '../../api/storage/is-shared-driver.ts';
import type { ReadyDeps } from '../created-on-members.ts';
import type { Draft } from '../draft.ts';
import { settled, type Step } from '../step.ts';

/** Chooses the member that performs a shared pool's one-time work, and replaces it if it becomes unable to. */
export const choosePoolKeeperStep: Step<Draft<StoragePool>, ReadyDeps> = {
  run(draft, { listOnlineMembers }) {
    const { spec, status } = draft;
    if (!isSharedDriver(spec.driver)) return settled;
    const online = listOnlineMembers();
    if (status.members?.some(({ state }) => state === 'Created') === true) status.made = true;
    const isEnding = mayTearDown(draft);
    // The keeper deletes the pool once no other member lists it, so drop offline members. They clean up when they return.
    if (isEnding) status.members = status.members?.filter(({ name }) => online.includes(name));
    const able = online.filter((name) =>
      isEnding ? status.members?.some((part) => part.name === name) : isCreatedOnMember(draft, name),
    );
    const candidates = able.length > 0 ? able : online;
    if (!candidates.includes(status.keeper ?? '')) status.keeper = candidates[0] ?? status.keeper;
    return settled;
  },
};
