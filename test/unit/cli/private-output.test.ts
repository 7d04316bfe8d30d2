import assert from 'node:assert/strict';
import { globSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { root } from '../../../scripts/root.ts';

/** The files that may create a file without `openDraft`, each with the reason why no link is followed. */
const ownWriters: Readonly<Record<string, string>> = {
  'cli/backup/files.ts': 'works in a new private directory, and renames the result',
  'cli/doctor/read-host.ts': 'measures a disk in the data directory',
  'cli/git-export/write-directory.ts': 'works in a new private directory, and renames the result',
  'cli/host/founding.ts': 'creates an exclusive private draft',
  'cli/image/build-debian.ts': 'works in a new private directory, and renames the result',
  'cli/init/daemon.ts': 'appends to the log in the data directory',
  'cli/instance/shared/save-pulled-file.ts': 'opens a device or a pipe, and creates nothing',
  'cli/shared/output-file.ts': 'is the mechanism',
  'cli/shared/replace-kubeconfig.ts': 'creates an exclusive private draft',
};

/** The files that handle a secret, and print only something else. */
const harmlessPrinters: Readonly<Record<string, string>> = {
  'cli/backup/restore-into-cluster.ts': 'names what was restored',
  'cli/backup/schedules.ts': 'reports a run',
  'cli/cluster/settings.ts': 'prints only whether there is a trust password',
  'cli/cluster/tokens.ts': 'lists the tokens without their secrets',
  'cli/compose/compose.ts': 'calls makeOutputPrivate before it prints a Secret',
  'cli/git-export/export-cluster.ts': 'counts the objects',
  'cli/host/hosts.ts': 'lists hosts',
  'cli/program/build-program.ts': 'prints the version',
  'daemon/commands/join.ts': "prints the questions for a member's settings",
  'daemon/commands/trust.ts': 'prints a fingerprint',
};

const createsFile =
  /(?<![.\w])(?:(?:appendFile|copyFile|cp|createWriteStream|replaceFile|writeFile)(?:Sync)?\(|open(?:Sync)?\(.*(?:'[wa]x?\+?'|O_CREAT))/;
const handlesSecret = /\b(?:secrets|keyPem|privateKey|password|Preseed|\w*[tT]oken)\b|#code=/;
const prints = /console\.log\(|process\.stdout\.write\(|, process\.stdout\b/;

function listFiles(pattern: string, isSuspect: (source: string) => boolean): readonly string[] {
  const cwd = path.join(root, 'src');
  return globSync(pattern, { cwd })
    .filter((file) => isSuspect(readFileSync(path.join(cwd, file), 'utf8')))
    .toSorted();
}

describe('cli: files that a command creates', () => {
  it('come from cli/shared/output-file.ts', () => {
    assert.deepEqual(
      listFiles('cli/**/*.ts', (source) => createsFile.test(source)),
      Object.keys(ownWriters),
    );
  });

  it('get a secret on standard output only through base/print-secret.ts', () => {
    assert.deepEqual(
      listFiles('{cli,daemon}/**/*.ts', (source) => handlesSecret.test(source) && prints.test(source)),
      Object.keys(harmlessPrinters),
    );
  });
});
