import assert from 'node:assert/strict';
import { globSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { adviceCases } from '../../support/advice.ts';

const root = path.join(import.meta.dirname, '../../..');

/** The code of joins, removals, evacuations, roles and links. */
const areas = [
  'api/formats/join-token.ts',
  'api/{cluster/witness,placement/evacuation}.ts',
  'apiserver/admission/{evacuation,link-use,logins,witness}.ts',
  'apiserver/subresources/eviction.ts',
  'cli/{cloud/remove,doctor/evaluate-witnesses,join}.ts',
  'cli/cluster/{fenced,maintenance,member-roles,remove*,tokens}.ts',
  'cli/cluster/link/*.ts',
  'controllers/{database-roles,maintenance*,member-removal}.ts',
  'daemon/commands/reset.ts',
  'membership/client/{find-reachable-member,issue-join-token,link-token}.ts',
  'membership/{joining,links,preshared}/*.ts',
  'membership/validity/member-removed-error.ts',
  'reconcilers/healing/member-healing.ts',
  'reconcilers/maintenance/*.ts',
  'reconcilers/member/{decommission,removal,role*}.ts',
];

/** Returns the first words of each command in the file's texts. */
function listCommands(file: string): readonly string[] {
  const code = readFileSync(path.join(root, 'src', file), 'utf8')
    .replaceAll(/\/\*[^]*?\*\/|^\s*\/\/.*$/gm, '')
    // These texts are inputs of a hash, or name the running command.
    .replaceAll(/(?:update|sha256Hex|findNonRootUserProblem)\(['`]muster|scrypt\(key, 'muster/g, '');
  return code.match(/(?<=["'`]|: )(?:musterd?|kubectl|lxc)(?: [a-z][a-z-]*)+/g) ?? [];
}

describe('messages that suggest a command', () => {
  it('has a case for each one about joins, removals, evacuations, roles and links', () => {
    const found = globSync(areas, { cwd: path.join(root, 'src') })
      .map((file) => [file, listCommands(file)] as const)
      .filter(([, commands]) => commands.length > 0);
    const listed = Object.entries(adviceCases).map(([file, cases]) => [
      file,
      cases.map(([command]) => command),
    ]);
    assert.deepEqual(Object.fromEntries(found), Object.fromEntries(listed));
  });

  it('names only cases that exist', () => {
    const test = readFileSync(path.join(root, 'test/slow/advice.test.ts'), 'utf8');
    const names = Object.values(adviceCases).flatMap((cases) => cases.map(([, name]) => name));
    assert.deepEqual(
      names.filter((name) => !name.startsWith('not run: ') && !test.includes(`it('${name}: `)),
      [],
    );
  });
});
