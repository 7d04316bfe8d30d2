/** Maps the short role names that users type to ClusterRoles. */
export const clusterRoleAliases: ReadonlyMap<string, string> = new Map([
  ['viewer', 'muster:viewer'],
  ['operator', 'muster:operator'],
  ['manager', 'muster:manager'],
  ['admin', 'cluster-admin'],
]);

export const namespaceRoleAliases: ReadonlyMap<string, string> = new Map([
  ['viewer', 'view'],
  ['operator', 'edit'],
  ['manager', 'admin'],
]);
