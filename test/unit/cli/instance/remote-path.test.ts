import assert from 'node:assert/strict';
import { parseRemotePath } from '../../../../src/cli/instance/shared/remote-path.ts';

describe('cli/instance/shared/remote-path', () => {
  it('reads INSTANCE/PATH', () => {
    assert.deepEqual(parseRemotePath('web/etc//hosts'), {
      instance: 'web',
      path: '/etc/hosts',
      isDirectory: false,
    });
    assert.deepEqual(parseRemotePath('web/root/'), { instance: 'web', path: '/root', isDirectory: true });
  });

  it('explains the syntax if the path is written with a colon', () => {
    assert.throws(() => parseRemotePath('web:/etc/hosts'), /is not a path in .*; write web\/etc\/hosts$/);
    assert.throws(() => parseRemotePath('web'), /write INSTANCE\/PATH/);
  });
});
