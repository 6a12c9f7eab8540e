// Creates the definition of ClusterNetworkPolicy once per zone.

import type { BootstrapObject } from '../../duties/bootstrap-controller.ts';
import { clusterPolicyDefinition } from './cluster-policy-definition.ts';

export const clusterPolicyBootstrap: BootstrapObject<'CustomResourceDefinition'> = {
  duty: 'cluster-network-policy',
  key: '/skein/policies/founded',
  kind: 'CustomResourceDefinition',
  name: clusterPolicyDefinition.metadata!.name!,
  object: () => clusterPolicyDefinition,
};
