import { defineConfig } from 'oxlint';

import { strictRules } from './scripts/lint/strict-rules.ts';

const noLooseOperands = { allowAny: false, allowBoolean: false, allowNullish: false, allowRegExp: false };
const codeLines = { skipBlankLines: true, skipComments: true };

// oxlint-disable-next-line muster/no-default-export -- Oxlint loads its configuration by the default export
export default defineConfig({
  plugins: ['typescript'],
  jsPlugins: ['./scripts/lint/plugin.ts'],
  categories: { correctness: 'off' },
  options: { typeAware: true, reportUnusedDisableDirectives: 'error' },
  // The compiler checks what is generated.
  ignorePatterns: ['build', 'coverage', 'dist', '.muster', '.dependency-cruiser.js', 'src/api/generated'],
  rules: {
    ...strictRules,
    'typescript/ban-ts-comment': ['error', { minimumDescriptionLength: 10 }],
    'typescript/consistent-type-imports': ['error', { fixStyle: 'inline-type-imports' }],
    'typescript/no-confusing-void-expression': ['error', { ignoreArrowShorthand: true }],
    'typescript/restrict-plus-operands': ['error', { ...noLooseOperands, allowNumberAndString: false }],
    'typescript/restrict-template-expressions': 'error',
    'typescript/return-await': ['error', 'error-handling-correctness-only'],
    'typescript/switch-exhaustiveness-check': ['error', { considerDefaultExhaustiveForUnions: true }],
    'no-unused-vars': ['error', { argsIgnorePattern: '^_', varsIgnorePattern: '^_' }],
    'no-console': 'error',
    'no-restricted-properties': [
      'error',
      { property: 'getPeerX509Certificate', message: 'It leaks memory: use readPeerCertificate.' },
    ],
    'max-lines': ['warn', { max: 400, ...codeLines }],
    'max-lines-per-function': ['warn', { max: 70, ...codeLines }],
    complexity: ['warn', 12],
    'max-depth': ['warn', 3],
    'muster/no-barrel': 'error',
    'muster/no-default-export': 'error',
    'muster/no-environment': 'error',
    'muster/no-module-state': 'error',
    'muster/no-packed-declaration': 'error',
    'muster/no-system-time': 'error',
  },
  overrides: [
    { files: ['src/base/clock.ts'], rules: { 'muster/no-system-time': 'off' } },
    {
      files: ['src/daemon/**', 'src/cli/**'],
      rules: { 'muster/no-environment': 'off', 'no-console': 'off' },
    },
    {
      files: ['src/cli/**', 'src/membership/client/**', 'web/**'],
      rules: { 'muster/no-status-write': 'error' },
    },
    {
      files: ['scripts/**', 'bench/**', 'examples/**', 'test/**'],
      rules: { 'muster/no-environment': 'off', 'muster/no-system-time': 'off', 'no-console': 'off' },
    },
    {
      files: ['web/**'],
      rules: { 'muster/no-environment': 'off', 'muster/no-system-time': 'off', 'muster/no-html': 'error' },
    },
    { files: ['test/**/*.test.ts'], rules: { 'muster/no-fixed-wait': 'error' } },
    // mocha loads a reporter by its default export.
    { files: ['test/support/reporter.ts'], rules: { 'muster/no-default-export': 'off' } },
    {
      files: ['test/**'],
      rules: {
        'max-lines-per-function': 'off',
        'muster/no-unseeded-choice': 'error',
        // mocha's describe and it return values that nobody awaits.
        'typescript/no-floating-promises': [
          'error',
          { allowForKnownSafeCalls: [{ from: 'package', name: ['describe', 'it'], package: 'mocha' }] },
        ],
      },
    },
  ],
});
