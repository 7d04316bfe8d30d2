import { readStandardInput } from '../../../documents/read-text.ts';
import { UsageError } from '../../../base/usage-error.ts';

/** Keys whose values are whole files, which are read unchanged. Any other value loses the newline that `echo` adds. */
const verbatimKeys = /^(cloud-init|raw|user)\./;

/** Returns the arguments of a `set` command, with standard input in place of a value of `-`: `KEY -` or `KEY=-`. */
export async function replaceDashWithStdin(words: readonly string[]): Promise<readonly string[]> {
  const [key = '', last] = words.slice(-2);
  // The trust password is read from standard input even without the dash.
  if (key === 'core.trust_password' && last === '-') return words.slice(0, -1);
  if (last === '-' && !key.includes('=')) return words.with(-1, await readValue(key));
  const [word, second] = words.filter((one) => /^[^=]+=-$/.test(one));
  if (word === undefined) return words;
  if (second !== undefined) throw new UsageError('only one value can be read from standard input');
  const name = word.slice(0, -2);
  return words.with(words.indexOf(word), `${name}=${await readValue(name)}`);
}

async function readValue(key: string): Promise<string> {
  const text = await readStandardInput();
  if (text === '')
    throw new UsageError(
      `${key}: "-" reads the value from standard input, which is empty; nothing was changed`,
    );
  return verbatimKeys.test(key) ? text : text.replace(/\r?\n$/, '');
}
