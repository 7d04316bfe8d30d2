/** The ClusterRoles behind the words that people give roles by. */
export const rolesOfCluster: ReadonlyMap<string, string> = new Map([
  ['viewer', 'muster:viewer'],
  ['operator', 'muster:operator'],
  ['manager', 'muster:manager'],
  ['admin', 'cluster-admin'],
]);

export const rolesOfNamespace: ReadonlyMap<string, string> = new Map([
  ['viewer', 'view'],
  ['operator', 'edit'],
  ['manager', 'admin'],
]);
