// These load as one part. Each further part would split the first load into more files, which compress worse.
export { ScheduleCards } from './backup/schedule-cards.tsx';
export { Files } from './instance/files.tsx';
export { SetCards } from './set/set-cards.tsx';
