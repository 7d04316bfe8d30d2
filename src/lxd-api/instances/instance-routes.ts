import type { RouteGroup } from '../call.ts';
import { changeInstance, deleteInstance, rebuildInstance } from './change-instance.ts';
import { changeAllStates, changeState } from './change-state.ts';
import { createInstance } from './create-instance.ts';
import { moveInstance } from './move-instance.ts';
import { listInstances, readInstance, readState } from './read-instances.ts';
import { snapshotRoutes } from './snapshot-routes.ts';

export const instanceRoutes: RouteGroup = {
  extensions: [
    ...[
      'instances',
      'virtual-machines',
      'container_full',
      'instance_get_full',
      'instance_all_projects',
      'instance_create_start',
      'instance_nic_network',
      'instance_allow_inconsistent_copy',
      'cluster_migration_inconsistent_copy',
    ],
    ...[
      'instance_bulk_state_change',
      'instances_rebuild',
      'snapshot_expiry',
      'snapshot_expiry_creation',
      'snapshot_scheduling',
    ],
    ...[
      'entity_description',
      'container_last_used_at',
      'container_cpu_time',
      'container_protection_delete',
      'cloud_init',
    ],
    ...[
      'container_incremental_copy',
      'container_only_migration',
      'container_push',
      'cluster_internal_copy',
      'container_copy_project',
      'instance_project_move',
      'instance_pool_move',
    ],
  ],
  routes: [
    { method: 'GET', path: '/instances', handle: listInstances },
    { method: 'POST', path: '/instances', handle: createInstance },
    { method: 'PUT', path: '/instances', handle: changeAllStates },
    { method: 'GET', path: '/instances/:name', handle: readInstance },
    { method: 'PUT', path: '/instances/:name', handle: changeInstance },
    { method: 'PATCH', path: '/instances/:name', handle: changeInstance },
    { method: 'POST', path: '/instances/:name', handle: moveInstance },
    { method: 'DELETE', path: '/instances/:name', handle: deleteInstance },
    { method: 'GET', path: '/instances/:name/state', handle: readState },
    { method: 'PUT', path: '/instances/:name/state', handle: changeState },
    { method: 'POST', path: '/instances/:name/rebuild', handle: rebuildInstance },
    ...snapshotRoutes,
  ],
};
