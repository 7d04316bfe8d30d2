import { certificateRoutes } from './access/certificate-routes.ts';
import type { RouteGroup } from './call.ts';
import { instanceRoutes } from './instances/instance-routes.ts';
import { profileRoutes } from './instances/profile-routes.ts';
import { operationRoutes } from './operation-routes.ts';
import { resourceGroups } from './resources/resource-routes.ts';
import { serverRoutes } from './server-routes.ts';
import { streamRoutes } from './streams/stream-routes.ts';

export const groups: readonly RouteGroup[] = [
  // The core.
  serverRoutes,
  operationRoutes,
  // Instances and profiles.
  instanceRoutes,
  profileRoutes,
  // Streams.
  streamRoutes,
  // Other resources.
  ...resourceGroups,
  // Access.
  certificateRoutes,
];
