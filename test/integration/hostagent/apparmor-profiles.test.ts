import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { runCommand } from '../../../scripts/lab/run-command.ts';
import { buildProfile } from '../../../src/hostagent/instance/lxc/apparmor/profiles.ts';

const support = { hasVersion4: existsSync('/etc/apparmor.d/abi/4.0') };

// test/long/hosts/stock-host.test.ts loads them into a kernel.
describe('hostagent: the AppArmor profiles of containers', () => {
  for (const [kind, spec] of [
    ['container', {}],
    ['container', { isPrivileged: true, isNesting: true }],
    ['privileged', { isPrivileged: true }],
  ] as const) {
    it(`compiles the profile "${kind}" for ${JSON.stringify(spec)} with this host's parser`, async () => {
      const { name, text } = buildProfile(spec, support);
      assert.match(name, new RegExp(`^muster-${kind}-`));
      await runCommand('apparmor_parser', ['--skip-kernel-load', '--skip-cache'], { input: text });
      assert.equal(/^ *mount,$/m.test(text), kind === 'container');
    });
  }

  it('names a profile after its rules', () => {
    assert.equal(buildProfile({}, support).name, buildProfile({ isNesting: true }, support).name);
    assert.notEqual(
      buildProfile({}, { hasVersion4: true }).name,
      buildProfile({}, { hasVersion4: false }).name,
    );
  });
});
