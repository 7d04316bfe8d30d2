// These load as one part. Each further part would split the first load into more files, which compress worse.
export { ScheduleCards } from './backup/schedule-cards.tsx';
export { askToRestore, askToSwap } from './backup/trash-dialogs.ts';
export { askToApprove } from './git/ask-to-approve.tsx';
export { GitCards } from './git/git-cards.tsx';
export { Files } from './instance/files.tsx';
export { Maintenance, Plan, Removal } from './member/plans.tsx';
export { SetCards } from './set/set-cards.tsx';
