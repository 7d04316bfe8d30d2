import type { Command } from 'commander';
import { findSubcommand } from '../completion/candidates.ts';
import { suggestValidValues } from '../../base/suggest-valid-values.ts';
import { findEquivalentCommand, findUsageHint } from './lxc-words.ts';

/** The program has over fifty commands, too many for one flat list. */
const headings = [
  ['The cluster:', 'setup init join cloud cluster host adopt backup replicator plan git'],
  [
    'Instances:',
    'list launch create compose info top start stop freeze unfreeze restart delete config device rollout',
  ],
  ['Instance disks:', 'snapshot restore publish export import copy move rename rebuild trash'],
  ['Inside instances:', 'exec shell log console file'],
  ['Resources:', 'project storage volume network image remote profile'],
  ['Access:', 'auth policy audit ui kubeconfig'],
  ['Troubleshooting:', 'doctor explain stray support-bundle'],
] as const;

/**
 * Gives every command with subcommands a `help` that accepts a path of any depth, and rejects an unknown subcommand even
 * when help is requested. commander alone would show the help of the last command that it recognizes.
 */
export function addHelpCommands(program: Command): void {
  program.addHelpText('beforeAll', ({ command }) => {
    const [word] = command.args;
    const isCommand =
      word === undefined || word.startsWith('-') || findSubcommand(command, word) !== undefined;
    if (command.commands.length > 0 && !isCommand) refuseWord(command, word);
    return '';
  });
  addToGroups(program);
  for (const command of program.commands)
    command.helpGroup(
      headings.find(([, names]) => names.split(' ').includes(command.name()))?.[0] ?? 'Other:',
    );
}

function formatUsage(command: Command): string {
  const hint = findUsageHint(pathOf(command).replace(/^muster /, ''));
  return `Usage: ${command.createHelp().commandUsage(command)}${hint === undefined ? '' : `\n${hint}`}`;
}

function addToGroups(group: Command): void {
  for (const command of group.commands) {
    if (command.commands.length > 0) addToGroups(command);
    else command.showHelpAfterError(formatUsage(command));
  }
  group.on('command:*', ([word = '']: readonly string[]) => {
    refuseWord(group, word);
  });
  group
    .helpCommand(false)
    .command('help [command...]')
    .description('show help for a command')
    .action((words: readonly string[]) => {
      const found = words.reduce(
        (command, word) => findSubcommand(command, word) ?? refuseWord(command, word),
        group,
      );
      found.outputHelp();
    });
}

function refuseWord(command: Command, word: string): never {
  const path = pathOf(command);
  if (command.commands.length === 0) return command.error(`error: "${path}" has no subcommand "${word}"`);
  const nearest = findEquivalentCommand(`${path} ${word}`.replace(/^muster /, ''));
  if (nearest !== undefined)
    return command.error(`error: "${path} ${word}" is not supported yet; the closest is: ${nearest}`);
  const known = command.createHelp().visibleCommands(command);
  const names = known.map((one) => one.name());
  return command.error(`error: unknown command "${path} ${word}"; ${suggestValidValues(word, names)}`);
}

function pathOf(command: Command): string {
  return command.parent === null ? command.name() : `${pathOf(command.parent)} ${command.name()}`;
}
