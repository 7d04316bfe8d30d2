// These load as one part. Each further part would split the first load into more files, which compress worse.
export { WhoMay } from './pages/who-may-page.tsx';
export { AuditPage } from './pages/audit-page.tsx';
export { BackupsPage } from './pages/backups-page.tsx';
export { ScheduleCards } from './views/backup/schedule-cards.tsx';
export { Files } from './views/instance/files.tsx';
export { SetCards } from './views/set/set-cards.tsx';
