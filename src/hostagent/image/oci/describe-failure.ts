import { registrySecret } from '../../../api/instance/application.ts';
import { describeError } from '../../../base/describe-error.ts';
import { briefLine } from '../../../base/plain-line.ts';
import { HostError } from '../../exec/host-error.ts';
import { isHostTrouble } from '../is-host-trouble.ts';

/** What skopeo reports about the content of an image, as opposed to its transfer. */
const badContent =
  /digest did not match|does not match expected|file too large|unsupported|(unknown|unrecognized) (media ?type|manifest)|blob unknown/i;

/**
 * Explains why skopeo or umoci failed. The code is NotSupported if the same image would fail again, else Unavailable.
 * `trouble` is the connection error, if any, from the local proxy that skopeo uses (see `Gate`).
 */
export function describeFailure(doing: string, error: HostError, trouble: Error | undefined): HostError {
  if (trouble !== undefined) return new HostError('Unavailable', `${doing}: ${describeError(trouble)}`);
  const { stderrTail = '', exitCode, command = '' } = error.failed ?? {};
  const said = readLastLine(stderrTail) || error.message;
  // umoci has no network: unless the host lacks something, the layers are at fault.
  const isOfContent = !command.includes(' skopeo ') || badContent.test(said);
  const isPermanent = isOfContent && exitCode !== undefined && exitCode < 128 && !isHostTrouble(stderrTail);
  return new HostError(isPermanent ? 'NotSupported' : 'Unavailable', `${doing}: ${said}${advise(said)}`);
}

function advise(said: string): string {
  if (/lchown .*invalid argument/.test(said)) return '; owners above 65535 are not supported';
  return /unauthorized|is denied/.test(said)
    ? `; if the name is right, add credentials in the Secret ${registrySecret}`
    : '';
}

/** Returns the last line without its timestamp, which would change the status on every retry. */
function readLastLine(stderr: string): string {
  const last = stderr.trim().split('\n').at(-1) ?? '';
  const message = last.replace(/^time="[^"]*" level=\w+ msg="(.*)"$/, '$1').replaceAll('\\"', '"');
  return briefLine(message.slice(-600), 600);
}
