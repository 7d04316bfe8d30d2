/** Names the link to the target cluster; `--cluster` sets it. Like KUBECONFIG, it is read when a connection is opened. */
export const clusterLinkEnvVar = 'MUSTER_CLUSTER';
