// Finds out which client is behind the source address of a connection to the userspace proxy. Pure.

import type { StoreView } from '../../../../consensus/index.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import { createServiceRanges } from '../../../objects/routing/added-ranges.ts';
import { isWithin } from '../../../objects/routing/foreign-addresses.ts';
import { networkOf } from '../../../objects/routing/zone-network.ts';
import { isOfMachine, podHere, type PolicyView } from '../policies/policy-evaluator.ts';
import { proxyListenerSources } from '../policies/proxy-identity.ts';
import type { RunningPods } from '../policies/running-pods.ts';

/** `host` is a host process, or anything else inside the zone that is not a pod of this machine. */
export type LocalClient = Stored<'Pod'> | 'proxy' | 'host' | 'external';

interface LocalClientOptions {
  readonly view: PolicyView;
  readonly records: Pick<StoreView, 'get'>;
  readonly node: string;
  readonly runningPods: RunningPods;
  /** Without nftables rules, the ingress proxy has no source address of its own, so every host process counts as it. */
  readonly isKernel: boolean;
}

export function localClients({ view, records, node, runningPods, isKernel }: LocalClientOptions): {
  readonly clientAt: (address: string) => LocalClient;
  readonly isProxy: (address: string) => boolean;
} {
  const sources = proxyListenerSources(networkOf(records));
  const serviceRanges = createServiceRanges(records);
  const isProxy = (address: string): boolean => sources.includes(address);
  return {
    isProxy,
    clientAt: (address) => {
      if (isProxy(address)) return 'proxy';
      if (serviceRanges.has(address) || isOfMachine(view, address, node)) {
        return isKernel ? 'host' : 'proxy';
      }
      const pod = podHere(runningPods, address);
      return pod ?? (isWithin(networkOf(records).pods, address) ? 'host' : 'external');
    },
  };
}
