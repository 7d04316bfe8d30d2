import type { CommandRunner } from '../exec/command.ts';

/** A link in the output of `ip -json -details addr show`. */
export interface Link {
  readonly ifindex: number;
  readonly ifname: string;
  readonly ifalias?: string;
  readonly address?: string;
  readonly group?: string;
  readonly mtu: number;
  readonly flags: readonly string[];
  readonly master?: string;
  readonly linkinfo?: { readonly info_kind?: string; readonly info_data?: { readonly local?: string } };
  readonly addr_info?: readonly {
    readonly local?: string;
    readonly prefixlen?: number;
    readonly scope?: string;
    readonly dynamic?: boolean;
  }[];
}

export async function listLinks(
  commands: CommandRunner,
  signal: AbortSignal,
): Promise<ReadonlyMap<string, Link>> {
  const args = ['-json', '-details', 'addr', 'show'];
  const text = await commands.run({ program: 'ip', args, outputLimitBytes: 64 * 2 ** 20 }, signal);
  return new Map((JSON.parse(text) as readonly Link[]).map((link) => [link.ifname, link])); // the format is defined by iproute2
}
