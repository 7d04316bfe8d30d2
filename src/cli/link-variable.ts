/** Names the link whose other cluster is meant; `--cluster` sets it. Like KUBECONFIG, it is read where a connection is made. */
export const linkVariable = 'MUSTER_CLUSTER';
