import assert from 'node:assert/strict';

import { fieldCause, invalidObject } from '../../../src/apiserver/schema/field-cause.ts';
import { explainRefusal } from '../../../src/manifests/describe-refusal.ts';
import { parseCommit } from '../../../src/manifests/git/parse-commit.ts';

const head = 'apiVersion: v1\nkind: Secret\nmetadata: { name: db }\n';

async function listProblems(text: string, isAsKubectl = false) {
  const content = { files: [{ file: 'db.yaml', text }], isBuilt: false };
  const [file] = (await parseCommit(content, [], { keys: { identities: [] }, isAsKubectl })).files;
  return 'problem' in file ? [file] : [...file.warnings, ...file.objects.flatMap((one) => one.unknownKeys)];
}

describe('manifests: the problems of a file with a Secret', () => {
  for (const [what, rest] of Object.entries({
    'an alias': 'stringData: { password: *sesame }',
    'a tag': 'stringData: { password: !sesame }',
    'a tag handle': 'stringData: { password: !sesame!x }',
    'a repeated key': 'stringData: { password: a,sesame,sesame }',
    'a key of the object': 'sesame: of a value that lost its indentation',
  }))
    it(`name only the place of a value that is taken for ${what}`, async () => {
      const problems = await listProblems(head + rest);
      assert.deepEqual(
        problems.map(({ file, line }) => [file, line]),
        [['db.yaml', 4]],
      );
      assert.doesNotMatch(JSON.stringify(problems), /sesame/);
      assert.match(JSON.stringify(await listProblems(head + rest, true)), /sesame/);
    });

  it('name no key that the API refuses, which can be a part of a value', () => {
    const error = invalidObject({ group: '', kind: 'Secret' }, 'db', [fieldCause.required('data[sesame@]')]);
    assert.match(explainRefusal({ kind: 'Secret' }, error), /^it is invalid in data;/);
  });
});
