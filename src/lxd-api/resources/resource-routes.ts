import type { RouteGroup } from '../call.ts';
import { aclRoutes } from './acls.ts';
import { clusterRoutes } from './cluster/cluster-routes.ts';
import { forwardRoutes } from './forwards.ts';
import { imageRoutes } from './images/image-routes.ts';
import { networkRoutes } from './networks.ts';
import { poolRoutes } from './pools.ts';
import { projectRoutes } from './projects.ts';
import { volumeRoutes } from './volumes/volume-routes.ts';

export const resourceGroups: readonly RouteGroup[] = [
  { routes: imageRoutes, extensions: ['image_create_aliases', 'image_force_refresh', 'image_types'] },
  projectRoutes,
  networkRoutes,
  aclRoutes,
  forwardRoutes,
  poolRoutes,
  volumeRoutes,
  clusterRoutes,
];
