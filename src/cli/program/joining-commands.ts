import { type Command, InvalidArgumentError, Option } from 'commander';
import { addBootstrapOptions } from './bootstrap-options.ts';
import { keyFileOption, memberConfigOption, waitOption } from '../../membership/client/join-options.ts';
import { lazyAction } from './flags.ts';

const longestSessionSeconds = 3_600;

export function addJoinCommand(program: Command): void {
  program
    .command('join')
    .description('join this host to a cluster')
    .option('--discover', 'find a host on this network that runs "muster init --discover"')
    .option('--token <token>', 'the token from "muster cluster add NAME" on a member')
    .option('--name <name>', 'with --discover or --key-file: name of this member; default: the host name')
    .option(
      '--address <host:port>',
      'address at which the other members reach this one; default: that of the default route',
    )
    .option('--initiator-address <address>', 'contact this host directly, if multicast does not reach it')
    .option('--lookup-timeout <seconds>', 'how long to look for the other host', readSeconds, 60)
    .option(
      '--session-timeout <seconds>',
      'how long to wait to be accepted',
      readSeconds,
      longestSessionSeconds,
    )
    .addOption(dataDirOption())
    .addOption(
      keyFileOption().conflicts(['discover', 'token', 'initiatorAddress', 'lookupTimeout', 'sessionTimeout']),
    )
    .option('--address-of-member <host:port>', 'with --key-file: any member of the cluster')
    .addOption(waitOption().conflicts(['discover', 'token']))
    .addOption(memberConfigOption())
    .action(lazyAction(async () => (await import('../join.ts')).joinHost));
}

export function addSetupCommand(program: Command): void {
  program
    .command('setup')
    .description('after an install or upgrade with npm, prepare this host to run a member')
    .option(
      '--minimal',
      'skip the recommended packages: lxcfs, QEMU, btrfs, Git and the tools for registry images',
    )
    .addHelpText(
      'after',
      '\nInstalls the missing Debian packages, compiles the helpers, and installs the result as the Debian\n' +
        'package "muster". A running member restarts; its instances keep running. Needs root.',
    )
    .action(lazyAction(async () => (await import('../setup/setup.ts')).setUpHost));
}

export function dataDirOption(): Option {
  return new Option('--data-dir <dir>', "the member's data directory").default('/var/lib/muster');
}

/** A session is open for an hour at most, as in MicroCloud. */
export function readSeconds(text: string): number {
  const seconds = Number(text);
  if (Number.isInteger(seconds) && seconds > 0 && seconds <= longestSessionSeconds) return seconds;
  throw new InvalidArgumentError(`write a number of seconds from 1 to ${longestSessionSeconds}`);
}

export function addInitCommand(program: Command): void {
  const init = program
    .command('init')
    .description('create a cluster on this host or join one, interactively')
    .addOption(
      new Option(
        '--preseed [file]',
        'answers in the format of "lxd init --preseed", instead of questions; without a file, or with "-", from standard input',
      ).preset('-'),
    )
    .option('--discover', 'then accept hosts on the same network that run "muster join --discover"')
    .option('--expect <hosts>', 'with --discover: stop after this many hosts have joined', readCount)
    .option('-y, --yes', 'with --discover: accept every host that knows the passphrase, without asking')
    .option('--session-timeout <seconds>', 'with --discover: how long hosts may join', readSeconds, 3_600)
    .addOption(dataDirOption())
    .action(lazyAction(async () => (await import('../init/init.ts')).initHost));
  addBootstrapOptions(init);
}

function readCount(text: string): number {
  const count = Number(text);
  if (Number.isInteger(count) && count > 0) return count;
  throw new InvalidArgumentError('write a number of hosts');
}
