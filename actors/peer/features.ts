// All features of a peer. They start in this order and stop in reverse.

import { aggregationFeature } from './aggregation/feature.ts';
import { backupFeature } from './backup/feature.ts';
import { containersFeature } from './containers/feature.ts';
import type { Feature } from './feature.ts';
import { federationFeature } from './federation/feature.ts';
import { globalDnsFeature } from './global-dns/feature.ts';
import { healthFeature } from './health/feature.ts';
import { historyFeature } from './history/feature.ts';
import { imagesFeature } from './images/feature.ts';
import { ingressFeature } from './ingress/feature.ts';
import { lightPeersFeature } from './light-peers/feature.ts';
import { logsFeature } from './logs/feature.ts';
import { machinesFeature } from './machines/feature.ts';
import { maintenanceFeature } from './maintenance/feature.ts';
import { metricsFeature } from './metrics/feature.ts';
import { pkiFeature } from './pki/feature.ts';
import { protectionFeature } from './protection/feature.ts';
import { replicationFeature } from './replication/feature.ts';
import { routingFeature } from './routing/feature.ts';
import { schedulingFeature } from './scheduling/feature.ts';
import { storageFeature } from './storage/feature.ts';
import { upgradeFeature } from './upgrade/feature.ts';
import { usersFeature } from './users/feature.ts';

/** Routing comes first, so that its kernel rules and links outlast everything that uses them. */
export const FEATURES: readonly Feature[] = [
  routingFeature,
  containersFeature,
  imagesFeature,
  logsFeature,
  metricsFeature,
  storageFeature,
  protectionFeature,
  ingressFeature,
  globalDnsFeature,
  replicationFeature,
  schedulingFeature,
  federationFeature,
  pkiFeature,
  usersFeature,
  aggregationFeature,
  backupFeature,
  upgradeFeature,
  machinesFeature,
  maintenanceFeature,
  lightPeersFeature,
  healthFeature,
  historyFeature,
];
