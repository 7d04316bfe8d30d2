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
  readonly operstate?: string;
  readonly master?: string;
  readonly linkinfo?: {
    readonly info_kind?: string;
    readonly info_data?: Readonly<Record<string, unknown>> & { readonly local?: string };
    readonly info_slave_data?: Readonly<Record<string, unknown>>;
  };
  readonly txqlen?: number;
  readonly altnames?: readonly string[];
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
