import type { Trash } from '../../src/hostagent/trash/trash.ts';

/** The trash of a cluster that has it turned off. */
export const noTrash: Pick<Trash, 'awaits' | 'keepReplaced' | 'takes' | 'takesStrays'> = {
  awaits: () => Promise.resolve(false),
  keepReplaced: () => ({ keepAs: undefined, record: () => Promise.resolve() }),
  takes: () => false,
  takesStrays: () => false,
};
