import type { Command } from 'commander';
import {
  addNamespacedCommand,
  lazyClusterAction,
  formatOption,
  listOption,
  maxTimeoutMs,
  outputOption,
} from './flags.ts';
import { acceptStdinDocument } from './input-hooks.ts';

const load = () => import('../network/policies.ts');

const ruleHelp = `
Keys: action (allow, drop, reject), source, destination, protocol (tcp, udp, icmp4, icmp6), source_port,
destination_port, icmp_type, icmp_code, state (logged, disabled), description. Sources and destinations are lists of
addresses, subnets and FIRST-LAST; the remote end also takes $SET, LABEL=VALUE, * for the namespace, @internal and @external.
  muster network acl rule add db ingress action=allow source=app=web destination_port=5432`;

/** Adds the commands that correspond to `lxc network acl`, `lxc network forward` and similar ones. */
export function addPolicyCommands(network: Command): void {
  addAclCommands(addKind(network, 'acl', 'manage network ACLs'));
  const set = addKind(network, 'address-set', 'manage address sets for ACL rules');
  acceptStdinDocument(
    'NetworkAddressSet',
    addNamespacedCommand(set, 'create <name> [addresses...]', 'create an address set'),
  ).action(lazyClusterAction(async () => (await load()).createAddressSet));
  addNamespacedCommand(set, 'add <name> <addresses...>', 'add addresses or subnets').action(
    lazyClusterAction(async () => (await load()).addAddresses),
  );
  addNamespacedCommand(set, 'remove <name> <addresses...>', 'remove entries').action(
    lazyClusterAction(async () => (await load()).removeAddresses),
  );
  const forward = addKind(
    network,
    'forward',
    'manage addresses that forward to one instance, or balance over several',
  );
  acceptStdinDocument(
    'NetworkForward',
    addNamespacedCommand(
      forward,
      'create <name> <network> <listen-address> <targets...>',
      'create a forward; a target is an instance, an address or LABEL=VALUE',
    ),
  )
    .addOption(listOption('-p, --port <port>', 'forward only this port: 443, 443:8443, 8000-8010 or 53/udp'))
    .action(lazyClusterAction(async () => (await load()).createForward));
  addNamespacedCommand(
    network,
    'trace <from> <to> [port]',
    'trace a packet between instances or addresses, and show what would block it',
  )
    .option('-6, --ipv6', "use the instances' IPv6 addresses")
    .addHelpText(
      'after',
      '\n  muster network trace web db 5432\n  muster network trace shop/web 192.0.2.53 53/udp',
    )
    .action(lazyClusterAction(async () => (await import('../network/trace.ts')).printPacketTrace));
}

function addAclCommands(acl: Command): void {
  acceptStdinDocument('NetworkACL', addNamespacedCommand(acl, 'create <name>', 'create an ACL'))
    .option(
      '-l, --selector <labels>',
      'the instances that it applies to: LABEL=VALUE, or * for the whole namespace',
    )
    .option(
      '--ingress <action>',
      'action for ingress that matches no rule; default reject, if there are rules',
    )
    .option('--egress <action>', 'action for egress that matches no rule; default reject, if there are rules')
    .action(lazyClusterAction(async () => (await load()).createAcl));
  const rule = acl.command('rule').description('change the rules of an ACL; the first match wins');
  addNamespacedCommand(
    rule,
    'add <acl> <direction> <settings...>',
    'add a rule for ingress or egress: KEY=VALUE',
  )
    .option('--position <number>', 'position, counted from 1; default: last')
    .addHelpText('after', ruleHelp)
    .action(lazyClusterAction(async () => (await load()).addRule));
  addNamespacedCommand(rule, 'remove <acl> <direction> <position>', 'remove a rule, counted from 1').action(
    lazyClusterAction(async () => (await load()).removeRule),
  );
}

function addKind(network: Command, word: 'acl' | 'address-set' | 'forward', description: string): Command {
  const kind = network.command(word).description(description);
  const lazyAction = (verb: 'delete' | 'list' | 'show') =>
    lazyClusterAction(async () => (await load()).policyKinds[word][verb]);
  addNamespacedCommand(kind, 'list', 'list them in the namespace')
    .alias('ls')
    .addOption(outputOption())
    .addOption(formatOption())
    .action(lazyAction('list'));
  addNamespacedCommand(kind, 'show <name>', 'print one as YAML').action(lazyAction('show'));
  addNamespacedCommand(kind, 'edit <name>', 'edit one in an editor, or from standard input').action(
    lazyClusterAction(async () => (await load()).policyKinds[word].edit, maxTimeoutMs),
  );
  addNamespacedCommand(kind, 'delete <name>', 'delete one').action(lazyAction('delete'));
  return kind;
}
