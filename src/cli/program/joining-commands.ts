import { type Command, InvalidArgumentError, Option } from 'commander';
import { does } from './flags.ts';

const longestSessionSeconds = 3_600;

export function addJoinCommand(program: Command): void {
  program
    .command('join')
    .description('make this host a member of a cluster')
    .option('--discover', 'find a host of this network on which "muster init --discover" waits')
    .option('--token <token>', 'what "muster cluster add NAME" has printed on a member')
    .option('--name <name>', 'with --discover: name of this member; the host name by default')
    .option(
      '--address <host:port>',
      'where the other members reach this one; by default that of the default route',
    )
    .option('--initiator-address <address>', 'ask this host, where multicast does not reach it')
    .option('--lookup-timeout <seconds>', 'how long to look for the other host', readSeconds, 60)
    .option(
      '--session-timeout <seconds>',
      'how long to wait to be let in',
      readSeconds,
      longestSessionSeconds,
    )
    .addOption(dataDirOption())
    .action(does(async () => (await import('../commands/join.ts')).joinHost));
}

export function dataDirOption(): Option {
  return new Option('--data-dir <dir>', 'where the member keeps everything').default('/var/lib/muster');
}

/** A session is open for an hour at most, as in MicroCloud. */
export function readSeconds(text: string): number {
  const seconds = Number(text);
  if (Number.isInteger(seconds) && seconds > 0 && seconds <= longestSessionSeconds) return seconds;
  throw new InvalidArgumentError(`write a number of seconds from 1 to ${longestSessionSeconds}`);
}

export function addInitCommand(program: Command): void {
  program
    .command('init')
    .description('make this host the first member of a cluster, or a further one; asks what it has to know')
    .option(
      '--preseed <file>',
      'answers in the YAML of "lxd init --preseed", instead of questions; "-" is standard input',
    )
    .option('--discover', 'then let hosts of the same network join that run "muster join --discover"')
    .option('--expect <hosts>', 'with --discover: end when so many have joined', readCount)
    .option('-y, --yes', 'with --discover: let everybody in who knows the passphrase, without asking')
    .option('--session-timeout <seconds>', 'with --discover: how long hosts may join', readSeconds, 3_600)
    .addOption(dataDirOption())
    .action(does(async () => (await import('../commands/init.ts')).initHost));
}

function readCount(text: string): number {
  const count = Number(text);
  if (Number.isInteger(count) && count > 0) return count;
  throw new InvalidArgumentError('write how many hosts');
}
