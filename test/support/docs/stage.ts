import { onHostOf } from '../../../scripts/lab/member-process.ts';
import type { LabMember } from '../../../scripts/lab/spec.ts';
import type { TestCluster } from '../cluster.ts';
import type { Place } from './run-page.ts';

/** What a page is run on. Its needs add to it. */
export interface Stage {
  readonly cluster: TestCluster;
  /** Ends what is put on it, before the cluster goes. */
  readonly started: AsyncDisposableStack;
  /** The same, after the cluster has gone. */
  readonly lasting: AsyncDisposableStack;
  /** Where the reader's files lie. */
  readonly directory: string;
  /** What the reader's PATH begins with. */
  readonly programDirectories: string[];
  /** For what a page cannot spell out, such as the address of a server. */
  readonly variables: Record<string, string>;
  readonly places: Map<string, Place>;
}

export function describeHost(member: LabMember): Place {
  return {
    launcher: onHostOf(member, []),
    variables: { DIR: member.dataDirectory, ADDRESS: member.address },
  };
}
