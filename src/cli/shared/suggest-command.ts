import { quoteForShell } from '../../base/quote-for-shell.ts';
import { clusterLinkEnvVar } from './cluster-link-env-var.ts';

/**
 * Returns a command for a message, with the flags by which the user chose the cluster. Without them, it would act on a member
 * of the same name in another cluster.
 */
export function suggestCommand(
  { kubeconfig }: { readonly kubeconfig?: string | undefined },
  command: string,
): string {
  const link = command.startsWith('muster ') ? (process.env[clusterLinkEnvVar] ?? '') : '';
  const file =
    kubeconfig === undefined || /^[\w./-]+$/.test(kubeconfig) ? kubeconfig : quoteForShell(kubeconfig);
  return [
    command,
    ...(link === '' ? [] : ['--cluster', link]),
    ...(file === undefined ? [] : ['--kubeconfig', file]),
  ].join(' ');
}
