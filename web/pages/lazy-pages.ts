// These load as one part. Each further part would split the first load into more files, which compress worse.
export { AccountPage } from './account-page.tsx';
export { AuditPage } from './audit-page.tsx';
export { BackupsPage } from './backups-page.tsx';
export { WhoMay } from './who-may-page.tsx';
