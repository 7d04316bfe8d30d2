import { certificateRoutes } from './access/certificate-routes.ts';
import type { RouteGroup } from './call.ts';
import { instanceRoutes } from './instances/instance-routes.ts';
import { profileRoutes } from './instances/profile-routes.ts';
import { operationRoutes } from './operation-routes.ts';
import { aclRoutes } from './resources/acls.ts';
import { clusterRoutes } from './resources/cluster/cluster-routes.ts';
import { forwardRoutes } from './resources/forwards.ts';
import { imageRoutes } from './resources/images/image-routes.ts';
import { networkRoutes } from './resources/networks.ts';
import { poolRoutes } from './resources/pools.ts';
import { projectRoutes } from './resources/projects.ts';
import { volumeRoutes } from './resources/volumes/volume-routes.ts';
import { serverRoutes } from './server-routes.ts';
import { streamRoutes } from './streams/stream-routes.ts';

export const routeGroups: readonly RouteGroup[] = [
  serverRoutes,
  operationRoutes,
  instanceRoutes,
  profileRoutes,
  streamRoutes,
  {
    routes: imageRoutes,
    extensions: ['image_create_aliases', 'image_force_refresh', 'image_types', 'images_all_projects'],
  },
  projectRoutes,
  networkRoutes,
  aclRoutes,
  forwardRoutes,
  poolRoutes,
  volumeRoutes,
  clusterRoutes,
  certificateRoutes,
];
