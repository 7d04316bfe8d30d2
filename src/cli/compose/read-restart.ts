import { setByPath } from '../../lxd/key-tables.ts';
import { quote, readText, type Setting } from './setting.ts';

/** The values of `restart` and of `deploy.restart_policy.condition`. */
const policies = new Map([
  ['always', 'Always'],
  ['any', 'Always'],
  ['no', 'Never'],
  ['none', 'Never'],
  ['on-failure', 'OnFailure'],
  ['unless-stopped', 'Always'],
]);

function toRestartPolicy(text: string): string | undefined {
  return policies.get(text.replace(/^on-failure:\d+$/, 'on-failure'));
}

export function readRestart(setting: Setting): void {
  const { isOneShot, note, spec } = setting;
  const text = readText(setting);
  if (text === '') return;
  const policy = toRestartPolicy(text);
  if (policy === undefined) note(`${quote(text)} is not valid`);
  else if (policy === 'Never' && isOneShot === true)
    note('it is restarted until it succeeds, because another service waits for that');
  else if (policy !== 'Always') setByPath(spec, ['boot', 'restartPolicy'], policy);
  else delete spec.boot?.restartPolicy;
  if (policy === 'OnFailure' && text !== 'on-failure')
    note('the number of restarts is not limited; it is restarted until it succeeds');
}
