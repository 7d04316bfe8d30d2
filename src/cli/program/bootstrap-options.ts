import { InvalidArgumentError, Option, type Command } from 'commander';
import { listOption } from './flags.ts';

const longestTimeoutSeconds = 86_400;

/** The flags with which `muster init` creates a cluster without questions, and gives it a repository. */
export function addBootstrapOptions(init: Command): void {
  init
    .addOption(
      new Option('--name <name>', 'ask no questions: name of this member; default: the host name').conflicts(
        'preseed',
      ),
    )
    .addOption(
      new Option(
        '--address <host:port>',
        'ask no questions: address of this member; default: that of the default route',
      ).conflicts('preseed'),
    )
    .option('--git-url <url>', 'ask no questions: apply this repository continuously, as an administrator')
    .option('--git-path <directory>', 'the directory in the repository')
    .option('--git-branch <name>', "the branch to follow; default: the server's default branch")
    .option('--git-key-file <file>', "the age key that decrypts the repository's Secrets")
    .option('--git-ssh-key-file <file>', 'for ssh://: the private deploy key')
    .option('--git-known-hosts-file <file>', "for ssh://: the server's host keys")
    .option('--git-username <name>', 'for https://: the user name; default git')
    .option('--git-password-file <file>', 'for https://: the password or token')
    .option('--git-ca-file <file>', "for https://: the CA of the server's certificate")
    .addOption(listOption('--git-signed-by <file>', 'an SSH or GnuPG public key that may sign commits'))
    .option('--git-timeout <seconds>', 'how long to wait for the first commit; default 600', readTimeout);
}

function readTimeout(text: string): number {
  const seconds = Number(text);
  if (/^\d+$/.test(text) && seconds > 0 && seconds <= longestTimeoutSeconds) return seconds;
  throw new InvalidArgumentError(`write a number of seconds from 1 to ${longestTimeoutSeconds}`);
}
