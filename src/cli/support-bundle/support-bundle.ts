import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { hostname, machine, release } from 'node:os';
import path from 'node:path';
import { text } from 'node:stream/consumers';
import { promisify } from 'node:util';
import { formatTimestamp } from '../../api/formats/timestamp.ts';
import { chooseOutputFile, openDraft } from '../shared/output-file.ts';
import { systemClock } from '../../base/clock.ts';
import { describeError } from '../../base/describe-error.ts';
import { readVersion } from '../../base/release-root.ts';
import { packTexts } from '../../base/tar/plain-files.ts';
import { withCluster } from '../shared/cluster-connection.ts';
import { formatFindings } from '../doctor/finding.ts';
import type { GlobalFlags } from '../program/flags.ts';
import { readObjects, type RawBundleContent } from './read-objects.ts';
import { createRedactor, formatRedacted, redactLog } from './redact.ts';
import { listFindings } from '../doctor/doctor.ts';

const timeoutMs = 120_000;

const maxLines = 20_000;
const maxBytes = 8 * 1024 * 1024;

/** Collects whatever is available, even if the cluster does not answer, which is when a bundle is most needed. */
export async function writeSupportBundle(
  given: string | undefined,
  flags: GlobalFlags & { readonly dataDir: string },
): Promise<void> {
  const nowMs = systemClock.now();
  const file = await chooseOutputFile(
    given,
    `muster-support-${formatTimestamp(nowMs).replaceAll(/[-:]/g, '')}.tar`,
  );
  const gathered: RawBundleContent = { files: new Map(), problems: [], kept: [hostname()], withheld: [] };
  const { files, problems } = gathered;
  const note = (what: string) => (error: unknown) => void problems.push(`${what}: ${describeError(error)}`);
  const [findings, log] = await Promise.all([
    listFindings(flags).catch(note('doctor')),
    readLog(flags.dataDir).catch(note('log')),
    withCluster(flags.kubeconfig, (connection) => readObjects(connection, gathered), timeoutMs).catch(
      note('cluster'),
    ),
  ]);
  const host = { name: hostname(), kernel: release(), architecture: machine() };
  files.set('about.json', {
    createdAt: formatTimestamp(nowMs),
    muster: readVersion(),
    node: process.version,
    host,
    problems,
  });
  if (findings !== undefined) files.set('doctor.txt', formatFindings(findings));
  // Metric names are Muster's own, so they are not scrubbed.
  gathered.kept.push(...(String(files.get('metrics.txt')).match(/^\w+/gm) ?? []));
  const scrub = createRedactor(gathered);
  const texts = [...files].map(
    ([name, one]) => [name, typeof one === 'string' ? scrub(one) : formatRedacted(one, scrub)] as const,
  );
  if (log !== undefined) texts.push(['musterd.log', redactLog(log, scrub)]);
  const named = texts.map(([name, text]) => [`muster-support/${name}`, text] as const);
  await using draft = await openDraft(file);
  await draft.handle.writeFile(packTexts(named, nowMs));
  await draft.commit();
  for (const problem of problems) console.error(`skipped: ${problem}`);
  console.log(
    `wrote ${file} with ${texts.length} files. It contains names and addresses: review it before you share it.`,
  );
}

/** Returns the tail of this host's musterd log, from the file or the journal, wherever `muster init` directed it. */
async function readLog(dataDir: string): Promise<string> {
  const file = path.join(dataDir, 'musterd.log');
  if (!existsSync(file)) {
    const words = ['--unit=muster', '--output=cat', '--quiet', '--no-pager', `--lines=${maxLines}`];
    return (await promisify(execFile)('journalctl', words, { timeout: 60_000, maxBuffer: 16 * maxBytes }))
      .stdout;
  }
  const handle = await open(file);
  const start = Math.max(0, (await handle.stat()).size - maxBytes);
  const end = await text(handle.createReadStream({ start }));
  // Drop the partial first line, which would not be recognized as a musterd log entry.
  return start === 0 ? end : end.slice(end.indexOf('\n') + 1);
}
