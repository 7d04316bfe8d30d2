import { describeLockPeriod } from '../../src/api/cluster/backup.ts';
import { asText, valueAt } from '../../src/base/json-object.ts';
import { spec, type Layout, type Setting } from '../model/form-layouts.ts';
import { capitalize } from '../model/words.ts';
import { Notice } from '../widgets/parts.tsx';
import { Sections, type FormProps } from './object-form.tsx';
import { NewSecretButton } from './schedule-secrets.tsx';

const cronHint = 'In UTC: @hourly, @daily, @weekly, or five cron fields such as 0 3 * * *.';

const layout: Layout = {
  Destination: [
    spec(
      'to',
      'Directory or bucket',
      undefined,
      'Such as /mnt/backups or https://HOST/BUCKET. It must exist.',
    ),
    spec(
      'member',
      'Member',
      undefined,
      'The one that has the directory. For a bucket, the default is the leader.',
    ),
    spec(
      'credentialsSecretName',
      'S3 credentials',
      undefined,
      'A Secret in muster-system with accessKeyId and secretAccessKey.',
    ),
    spec('region', 'Region', 'us-east-1', ''),
  ],
  'When and how many': [
    spec('schedule', 'Schedule', undefined, cronHint),
    spec('suspend', 'Suspended', false, ''),
    spec('keep', 'Keep the newest', undefined, 'Default 7, or 1 together with a rule below.'),
    spec('keepDaily', 'And one for each of (days)', undefined, ''),
    spec('keepWeekly', 'And one for each of (weeks)', undefined, ''),
    spec('keepMonthly', 'And one for each of (months)', undefined, ''),
  ],
  Protection: [
    spec(
      'keySecretName',
      'Encryption key',
      undefined,
      'A Secret in muster-system with an age key. Keep a copy outside the cluster.',
    ),
    spec('encryption', 'Encryption', undefined, 'Choose None to write backups without a key.'),
    spec('lockDays', 'Lock for (days)', undefined, 'Needs a bucket with Object Lock. At most 365.'),
  ],
  'What to back up': [spec('namespaces', 'Only these namespaces'), spec('selector', 'Only these labels')],
  Drills: [
    spec('drill.schedule', 'Drill schedule', undefined, cronHint),
    spec('drill.sample', 'Instances in each drill', 1, ''),
    spec('drill.timeoutSeconds', 'Ready within (seconds)', 300, ''),
  ],
  Advanced: [
    spec('format', 'Format'),
    spec('description', 'Description', undefined, ''),
    { path: 'metadata.labels', label: 'Labels' },
    { path: 'metadata.annotations', label: 'Annotations' },
  ],
};

const bucketSettings = new Set(['spec.credentialsSecretName', 'spec.lockDays', 'spec.region']);

export function ScheduleForm(form: FormProps) {
  const read = (field: string): unknown => valueAt(form.edited, ['spec', field]);
  const isDirectory = asText(read('to')).startsWith('/');
  const isOffered = ({ path }: Setting): boolean => !isDirectory || !bucketSettings.has(path);
  const lockDays = read('lockDays');
  const footers = {
    Destination: !isDirectory && <NewSecretButton {...form} field="credentialsSecretName" />,
    Protection: asText(read('keySecretName')) === '' && (
      <>
        <Notice tone="warn">
          {read('encryption') === 'None'
            ? 'These backups are not encrypted, and contain every Secret and the CA key.'
            : 'Backups contain every Secret and the CA key, so a schedule needs an encryption key.'}
          {read('encryption') === 'None' &&
            typeof lockDays === 'number' &&
            ' While they are locked, they cannot be deleted, even if the bucket is exposed.'}
        </Notice>
        <NewSecretButton {...form} field="keySecretName" />
      </>
    ),
  };
  return (
    <>
      <Sections {...form} layout={layout} openCount={3} isOffered={isOffered} footers={footers} />
      {(asText(read('schedule')) === '' || read('suspend') === true) && (
        <Notice tone="warn">This schedule never runs by itself. It makes a backup only on request.</Notice>
      )}
      {typeof lockDays === 'number' && (
        <Notice tone="warn">{capitalize(describeLockPeriod(lockDays))}.</Notice>
      )}
    </>
  );
}
