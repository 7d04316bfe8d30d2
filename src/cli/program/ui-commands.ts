import { type Command, Option } from 'commander';
import { does } from './flags.ts';

export function addUiCommand(program: Command): void {
  program
    .command('ui')
    .description('open the web page in a browser, signed in as you, through whichever member answers')
    .option('--no-open', 'only print the link')
    .option('--port <port>', 'on the loopback; by default a free one')
    .option('--ip', 'name 127.0.0.1 in the link, for a browser that knows no names below localhost')
    .addOption(
      new Option('--link', 'print a link to a member itself, for a browser on another host').conflicts([
        'port',
        'ip',
      ]),
    )
    .action(does(async () => (await import('../commands/ui.ts')).openUi));
}
