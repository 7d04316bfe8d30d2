import { type Command, Option } from 'commander';
import { lazyAction } from './flags.ts';

export function addUiCommand(program: Command): void {
  program
    .command('ui')
    .description('open the web page in a browser, signed in as you, through any reachable member')
    .option('--no-open', 'only print the link')
    .option('--port <port>', 'loopback port; default: a free one')
    .option('--ip', 'use 127.0.0.1 in the link, for a browser that cannot resolve subdomains of localhost')
    .addOption(
      new Option('--link', 'print a direct link to a member, for a browser on another host').conflicts([
        'port',
        'ip',
      ]),
    )
    .action(lazyAction(async () => (await import('../ui/ui.ts')).openUi));
}
