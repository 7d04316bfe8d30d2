import { hostname } from 'node:os';
import { Command, InvalidArgumentError, Option } from 'commander';
import { findNameProblem } from '../api/cluster/member-name.ts';
import { printSecret } from '../base/print-secret.ts';
import { isJsonObject, parseJson } from '../base/json-object.ts';
import type { LogLevel } from '../base/logger.ts';
import { findSetupProblem } from '../base/npm-release.ts';
import { OperatorError } from '../base/operator-error.ts';
import { readVersion } from '../base/release-root.ts';
import { UsageError } from '../base/usage-error.ts';
import { parseAddress } from '../membership/client/address.ts';
import { keyFileOption, memberConfigOption, waitOption } from '../membership/client/join-options.ts';
import { MemberRemovedError } from '../membership/validity/member-removed-error.ts';
import { addDisasterCommands } from './commands/cluster/disaster-commands.ts';
import type { InitFlags } from './commands/init.ts';
import type { JoinFlags } from './commands/join.ts';
import type { RunFlags } from './commands/run.ts';
import type { StatusFlags } from './commands/status.ts';
import type { StopInstancesFlags } from './commands/stop-instances.ts';
import type { TrustFlags } from './commands/trust.ts';

const defaultDataDir = '/var/lib/muster';
const commandsWithoutHelpers = ['status', 'token', 'validate'];
const logLevels: readonly LogLevel[] = ['debug', 'info', 'warn', 'error', 'silent'];

const examples = `
Examples:
  Create the first member, and start it again later:
    musterd init --data-dir /var/lib/muster --name n1 --address 192.0.2.1:8443 --manifests /etc/muster/manifests
    musterd run  --data-dir /var/lib/muster --manifests /etc/muster/manifests

  Print a token for a second member on standard output, and join with it:
    musterd token n2 --data-dir /var/lib/muster
    musterd join --data-dir /var/lib/muster --token TOKEN --address 192.0.2.2:8443

  init and join then run the member, unless --no-run is given. They log JSON lines on standard output; a ready
  member returns 200 on https://ADDRESS/readyz. SIGTERM or SIGINT stops it; instances keep running, unless systemd
  reports a host shutdown. SIGPWR also stops the instances, in reverse boot order and as their spec.boot allows.
  On a host with the package, muster-shutdown.service stops them at shutdown, whether or not musterd is running.

Exit codes: 0 success, 1 failure, 2 usage error, 3 this member is no longer part of the cluster.`;

/** The flags of a command that prepares a member, and then runs it unless `--no-run` was given. */
type Preparing<Flags> = Flags & RunFlags & { readonly run: boolean };

interface JoinCommandFlags extends Preparing<Omit<JoinFlags, 'token'> & TrustFlags> {
  readonly token?: string;
  readonly trustPasswordStdin?: true;
  readonly keyFile?: string;
  readonly wait: number;
  readonly questions?: true;
  readonly showFingerprint?: true;
  readonly showToken?: true;
}

const dataDirOption = (): Option =>
  new Option('--data-dir <dir>', "this member's data directory").default(defaultDataDir);

const logLevelOption = (): Option =>
  new Option('--log-level <level>', 'log level').choices(logLevels).default('info');

function addRunOptions(command: Command): Command {
  return command
    .addOption(dataDirOption())
    .option(
      '--manifests <dir>',
      'continuously apply the YAML files in this directory; may be repeated',
      collect,
      [],
    )
    .addOption(logLevelOption())
    .addOption(
      new Option(
        '--drivers <family>',
        'real; sim to simulate instances, networks and disks; isolated to also contact nothing but the members',
      )
        .choices(['real', 'sim', 'isolated'])
        .default('real')
        .hideHelp(),
    );
}

function addPrepareOptions(command: Command): Command {
  return addRunOptions(
    command
      .requiredOption(
        '--address <host:port>',
        'address at which other members and clients reach this one',
        checkAddress,
      )
      .option('--listen <host:port>', 'listen address, if it differs from the address', checkAddress)
      .option(
        '--client-address <host:port>',
        'additional listen address for clients only; 0.0.0.0 or [::] for all addresses; may be repeated',
        collectAddress,
        [],
      )
      .option('--no-run', 'prepare the data directory only'),
  );
}

/** The commands of `musterd`. */
export function buildProgram(): Command {
  const program = new Command('musterd')
    .description('A member of a Muster cluster: database replica, API server, controllers and host agent.')
    .version(readVersion())
    .addHelpText('after', examples)
    .showHelpAfterError('Usage: musterd COMMAND --help')
    .exitOverride();

  // Every subcommand copies this configuration, so it has to be set before the first one is added.
  program.configureOutput({
    outputError: (text, write) => write(`musterd: ${text.replace(/^error: /, '')}`),
  });
  program.hook('preAction', requireSetup);

  addPrepareOptions(
    program.command('init').description('create a cluster with this host as its first member'),
  )
    .addHelpText(
      'after',
      '\n"muster init" asks for the settings, creates or joins a cluster, and starts the member.',
    )
    .requiredOption('--name <name>', 'name of this member')
    .option('--pool-source <dir>', 'directory of the pool "local"; default: in the data directory', checkPath)
    .option(
      '--pool-spec <json>',
      'spec of the pool "local", if it should not be a plain directory',
      readPoolSpec,
    )
    .action(async (flags: Preparing<InitFlags>) => {
      const { initMember } = await import('./commands/init.ts');
      await initMember(flags);
      if (flags.run) await run(flags);
    });

  addPrepareOptions(
    program
      .command('join')
      .description('join a cluster with a join token, a pre-shared key or its trust password'),
  )
    .option('--token <token>', 'the token from "musterd token NAME"; "-" reads it from standard input')
    .option('--trust-password-stdin', 'join with the trust password from standard input, instead of a token')
    .option(
      '--name <name>',
      'with the trust password or a key: name of this member; default with a key: the host name',
    )
    .option(
      '--address-of-member <host:port>',
      'with the trust password or a key: any member of the cluster',
      checkAddress,
    )
    .option(
      '--fingerprint <sha256>',
      'with the trust password: fingerprint of the cluster certificate, instead of a prompt',
    )
    .addOption(memberConfigOption())
    .addOption(
      keyFileOption().conflicts(['token', 'trustPasswordStdin', 'fingerprint', 'questions', 'showToken']),
    )
    .addOption(waitOption())
    // Hidden: "muster join" replaces these, but scripts written for the first release use them.
    .addOption(new Option('--questions', 'print the keys that --member-config accepts, as JSON').hideHelp())
    .addOption(new Option('--show-fingerprint', 'print the fingerprint of --address-of-member').hideHelp())
    .addOption(new Option('--show-token', 'print the token obtained with the trust password').hideHelp())
    .action(join);

  addRunOptions(program.command('run').description('run the member that init or join prepared')).action(run);

  addRunOptions(
    program
      .command('reset')
      .description('clean the host of a removed member, so that it can join again')
      .option('--yes', 'remove the member with all its data'),
  ).action(async (flags: RunFlags & { readonly yes?: true }) => {
    const { resetMember } = await import('./commands/reset.ts');
    await resetMember(flags);
  });

  program
    .command('token <name>')
    .description('print a single-use join token for a new member with this name')
    .addOption(dataDirOption())
    .action(async (name: string, { dataDir }: { readonly dataDir: string }) => {
      const { printToken } = await import('./commands/token.ts');
      await printToken(dataDir, name);
    });

  addDisasterCommands(program, dataDirOption);

  program
    .command('status')
    .description('show whether this member is running, and its view of the cluster')
    .addOption(dataDirOption())
    .addOption(new Option('-o, --output <form>', 'output format').choices(['text', 'json']).default('text'))
    .action(async (flags: StatusFlags) => {
      const { printStatus } = await import('./commands/status.ts');
      process.exitCode = await printStatus(flags);
    });

  addStopInstancesCommand(program);
  addWaitCommand(program);
  addValidateCommand(program);
  return program;
}

/** The npm package has no compiled helpers. */
function requireSetup(_: Command, command: Command): void {
  const problem = commandsWithoutHelpers.includes(command.name()) ? undefined : findSetupProblem();
  if (problem !== undefined) throw new OperatorError(problem);
}

/** Hidden: "muster init" runs it before it touches the host. */
function addValidateCommand(program: Command): void {
  program
    .command('validate', { hidden: true })
    .description('print what a new cluster would refuse in the JSON list of objects on standard input')
    .action(async () => (await import('./commands/validate.ts')).validateObjects());
}

function addWaitCommand(program: Command): void {
  program
    .command('wait-for-unlock')
    .description('wait until an encrypted data directory is unlocked, and say why it is not')
    .addOption(dataDirOption())
    .action(async ({ dataDir }: { readonly dataDir: string }) => {
      const { waitForUnlock } = await import('./commands/wait-for-unlock.ts');
      await waitForUnlock(dataDir);
    });
}

function addStopInstancesCommand(program: Command): void {
  program
    .command('stop-instances')
    .description("stop this host's instances in order and unmount shared volumes, while musterd is stopped")
    .addHelpText('after', '\nThe instances start again when musterd does. No quorum is needed.')
    .addOption(dataDirOption())
    .addOption(logLevelOption())
    .option(
      '--force',
      'proceed even if a musterd has locked the data directory; a working one restarts the instances',
    )
    .action(async (flags: StopInstancesFlags) => {
      const { stopHostInstances } = await import('./commands/stop-instances.ts');
      await stopHostInstances(flags);
    });
}

async function join(given: JoinCommandFlags, command: Command): Promise<void> {
  if (given.showFingerprint === true) {
    const { printFingerprint } = await import('./commands/trust.ts');
    return printFingerprint(given);
  }
  if (given.keyFile !== undefined) return joinWithKey(given, given.keyFile, command);
  if (command.getOptionValueSource('wait') === 'cli') command.error('error: --wait is only for --key-file');
  const flags = { ...given, token: await chooseToken(given, command) };
  if (flags.showToken === true) {
    printSecret(`${flags.token}\n`);
    return;
  }
  const { joinMember, printMemberConfigKeys } = await import('./commands/join.ts');
  if (flags.questions === true) return printMemberConfigKeys(flags);
  await joinMember(flags);
  if (flags.run) await run(flags);
}

async function joinWithKey(flags: JoinCommandFlags, keyFile: string, command: Command): Promise<void> {
  const { name = hostname().split('.')[0]?.toLowerCase() ?? '', addressOfMember, wait: waitSeconds } = flags;
  if (addressOfMember === undefined) command.error('error: --key-file needs --address-of-member');
  const problem = findNameProblem(name);
  if (problem !== undefined) command.error(`error: ${problem}`);
  const { readKeyFile } = await import('../membership/client/pre-shared-key.ts');
  const { joinMemberWithKey } = await import('./commands/join.ts');
  const key = await readKeyFile(keyFile).catch((error: unknown) => {
    if (error instanceof UsageError) command.error(`error: ${error.message}`);
    throw error;
  });
  await joinMemberWithKey(flags, { key, name, addressOfMember, waitSeconds });
  if (flags.run) await run(flags);
}

async function chooseToken(flags: JoinCommandFlags, command: Command): Promise<string> {
  const { token, trustPasswordStdin: byPassword = false } = flags;
  if (token !== undefined && !byPassword) return token;
  if (token !== undefined || !byPassword) {
    command.error('error: pass either --token or --trust-password-stdin, or --key-file');
  }
  const { fetchTokenForPassword } = await import('./commands/trust.ts');
  return fetchTokenForPassword(flags);
}

async function run(flags: RunFlags): Promise<void> {
  const { runUntilSignal } = await import('./commands/run.ts');
  try {
    await runUntilSignal(flags);
  } catch (error) {
    if (!(error instanceof MemberRemovedError) || !error.isReleased) throw error;
    const { resetHostAfterRemoval } = await import('./commands/reset.ts');
    throw await resetHostAfterRemoval(flags, error);
  }
}

function collect(value: string, previous: readonly string[]): readonly string[] {
  return [...previous, value];
}

function checkAddress(value: string): string {
  const problem = parseAddress(value).problem;
  if (problem !== undefined) throw new InvalidArgumentError(problem);
  return value;
}

/** Checks only the driver. The API server validates the rest once it runs. */
function readPoolSpec(text: string): object {
  const spec = parseJson(text);
  if (isJsonObject(spec) && typeof spec['driver'] === 'string') return spec;
  throw new InvalidArgumentError('write it like {"driver": "btrfs", "size": "20GiB"}');
}

function checkPath(value: string): string {
  if (value.startsWith('/')) return value;
  throw new InvalidArgumentError('write an absolute path, such as /srv/muster');
}

function collectAddress(value: string, previous: readonly string[]): readonly string[] {
  return [...previous, checkAddress(value)];
}
