import assert from 'node:assert/strict';
import path from 'node:path';

/** Runs the client of the release that the members run. The words of `line` are split at spaces, and `more` are not. */
export type Muster = (line: string, ...more: readonly string[]) => Promise<string>;

/** Leaves the instance in an export, a backup and the trash, with a snapshot. */
export async function storeWork(muster: Muster, directory: string, name: string): Promise<void> {
  await muster(`launch busybox ${name} --target n2`);
  await muster(`exec ${name} -- sh -c`, `echo early ${name} >/note`);
  await muster(`snapshot ${name} early`);
  await muster(`exec ${name} -- sh -c`, `echo late ${name} >/note`);
  await muster(`move ${name} --target n3`);
  await muster(`export ${name} ${path.join(directory, `${name}.tar`)}`);
  await muster('backup run nightly');
  await muster(`delete ${name} --force`);
}

/** Reads all that `storeWork` has left, and leaves it for the next reader. */
export async function readWork(muster: Muster, directory: string, name: string): Promise<void> {
  const readNote = (instance: string) => muster(`file pull ${instance}/note -`);
  await muster(`trash restore --instance ${name}`);
  await muster(`copy ${name}/early copied`);
  await muster(`import ${path.join(directory, `${name}.tar`)} imported`);
  const backups = path.join(directory, 'backups');
  await muster(`backup restore ${backups} --key-file ${backups}.key --instance ${name} --as restored`);
  assert.equal(await readNote('copied'), `early ${name}\n`);
  for (const instance of [name, 'imported', 'restored'])
    assert.equal(await readNote(instance), `late ${name}\n`);
  await muster(`delete ${name} copied imported restored --force`);
}
