// Syncs the frontends of Services and pods' host ports to nftables, and deletes stale conntrack entries.

import { FURTHER_SET } from '../../../objects/routing/firewall-denials.ts';
import type { ZoneNetwork } from '../../../objects/routing/zone-network.ts';
import type { EndpointSelectionMode, Family, RulesetChange, Ruleset } from '../nftables/ruleset.ts';
import { ANY_PORT } from '../route-table.ts';
import { LINK_SOURCES } from './base-rules.ts';
import type { MachineShell } from './machine-shell.ts';
import { itemsIn } from '../ip-output.ts';
import { enableHairpin } from './hairpin.ts';
import { createFrontendTable, type FrontendTable } from './frontend-table.ts';
import { frontendKey, frontendRules, type FrontendRules } from './dnat-rules.ts';
import { familyOf, type Frontend } from './frontends.ts';
import { deleteFlow, listFlows, staleFlows, type Flow } from './stale-conntrack.ts';

export interface KernelServices {
  /**
   * Replaces all frontends of an owner: a Service port or a pod. `frontendOf` returns a frontend's open proxy listener.
   */
  readonly put: (
    owner: string,
    frontends: readonly Frontend[],
    listenerOf: (
      frontend: Frontend,
    ) => { readonly address: string; readonly port: number } | undefined,
  ) => void;
  /** Adds or removes the address of a pod of this machine. */
  readonly putPod: (address: string, isHere: boolean) => void;
  /**
   * Replaces the machine's further addresses, at which the firewall's denials for its primary ones apply too, and the
   * addresses to which its interfaces masquerade instead.
   */
  readonly putFurther: (
    addresses: readonly string[],
    linkSources?: Readonly<Record<string, string>>,
  ) => void;
  /**
   * Starts a full resync, for an actor that starts or restarts. The actor puts everything, then calls the returned
   * function, which removes whatever was not put.
   */
  readonly begin: () => () => void;
  /** Whether the machine has this address now. True if that cannot be determined. */
  readonly isOwnAddress: (address: string) => Promise<boolean>;
  /** Resolves when the kernel no longer routes to the previous targets. */
  readonly settled: () => Promise<unknown>;
}

export interface KernelServicesOptions {
  readonly rules: Ruleset;
  readonly shell: MachineShell;
  readonly network: Pick<ZoneNetwork, 'services'>;
  /** Whether an address is in a range of Services, also in one that was added later. */
  readonly isService: (address: string) => boolean;
  /** Whether traffic between the ports of a bridge bypasses netfilter. */
  readonly hasShortWays: boolean;
  readonly choosing?: EndpointSelectionMode;
  /** Whether another proxy handles the Service with this address. Default: never. */
  readonly isProxiedByOthers?: (address: string) => boolean;
}

/** As kube-proxy does: by default, conntrack forgets a half-closed connection after 60 s, and with it its NAT. */
const KEEP_HALF_CLOSED =
  'timeout=/proc/sys/net/netfilter/nf_conntrack_tcp_timeout_close_wait; [ "$(cat $timeout)" -ge 3600 ] || echo 3600 > $timeout';

const NOWHERE: ReadonlySet<string> = new Set();

export function createKernelServices(options: KernelServicesOptions): KernelServices {
  const { rules, shell, network, isService, hasShortWays, choosing, isProxiedByOthers } = options;
  const families = [...new Set(network.services.map(familyOf))];
  const books = new Map<Family, FrontendTable>(
    families.map((family) => [family, createFrontendTable()]),
  );
  /** Frontends to check for stale conntrack entries. */
  let left = new Set<string>();
  /**
   * The frontend owners and pods that are in the kernel's rules; and, during a resync, those that have not been put
   * again yet.
   */
  const owners = new Set<string>();
  const pods = new Set<string>();
  let oldOwners = new Set<string>();
  let oldPods = new Set<string>();
  let further: readonly string[] = [];
  let sources: Readonly<Record<string, string>> = {};
  for (const family of families) rules.change(family, fixedElements(family, network, hasShortWays));

  /** Deletes stale conntrack entries only after the rules have changed, or the same entry would be created again. */
  const endFlows = async (): Promise<void> => {
    const written = await rules.settled();
    const frontends = left;
    left = new Set();
    if (!written.ok) return;
    for (const [family, table] of books) {
      const here = [...frontends].filter((frontend) => familyOf(frontend) === family);
      if (here.length === 0) continue;
      const protocols = new Set(here.map((frontend) => frontend.split(' . ')[1]!));
      const printed = await shell.ask(listFlows(family, protocols));
      const stale = staleFlows(printed, (flow) => {
        const { protocol, address, port } = flow;
        const frontend = `${address} . ${protocol} . ${port}`;
        // Services may also have been deleted unnoticed.
        const isOurs =
          frontends.has(frontend) || (isService(address) && isProxiedByOthers?.(address) !== true);
        return (
          table.targetsOf(frontend) ??
          virtualIpTargets(table, flow) ??
          (isOurs ? NOWHERE : undefined)
        );
      });
      if (stale.length > 0) shell.run(stale.map(deleteFlow));
    }
  };
  const leave = (frontends: readonly string[]): void => {
    if (frontends.length > 0 && left.size === 0) void endFlows();
    for (const frontend of frontends) left.add(frontend);
  };

  const put: KernelServices['put'] = (owner, frontends, listenerOf) => {
    oldOwners.delete(owner);
    if (frontends.length === 0) owners.delete(owner);
    else owners.add(owner);
    for (const [family, table] of books) {
      const here = frontends.filter(({ address }) => familyOf(address) === family);
      const found = here.flatMap((frontend): (readonly [string, FrontendRules])[] => {
        const made = frontendRules(frontend, listenerOf(frontend), owner, choosing);
        return made === undefined ? [] : [[frontendKey(frontend), made]];
      });
      const { changes, left: behind } = table.put(owner, new Map(found));
      if (changes.length > 0) rules.change(family, changes);
      leave(behind);
    }
  };
  const putPod: KernelServices['putPod'] = (key, isHere) => {
    const family = familyOf(key);
    if (!books.has(family)) return;
    oldPods.delete(key);
    if (isHere) pods.add(key);
    else pods.delete(key);
    rules.change(family, [{ type: isHere ? 'element' : 'no-element', in: 'pods-here', key }]);
    if (isHere && !hasShortWays) shell.run([enableHairpin(key)]);
  };

  return {
    put,
    putPod,
    putFurther: (addresses, linkSources = {}) => {
      for (const link of Object.keys({ ...sources, ...linkSources })) {
        const key = JSON.stringify(link);
        const value = linkSources[link];
        if (value === sources[link] || !books.has('ip')) continue;
        rules.change('ip', [
          value === undefined
            ? { type: 'no-element', in: LINK_SOURCES, key }
            : { type: 'element', in: LINK_SOURCES, key, value },
        ]);
      }
      sources = linkSources;
      for (const key of new Set([...further, ...addresses])) {
        const isWanted = addresses.includes(key);
        if (isWanted === further.includes(key) || !books.has(familyOf(key))) continue;
        const type = isWanted ? 'element' : 'no-element';
        rules.change(familyOf(key), [{ type, in: FURTHER_SET, key }]);
      }
      further = addresses;
    },
    begin: () => {
      oldOwners = new Set(owners);
      oldPods = new Set(pods);
      const markSynced = rules.expect('Services', () => owners.size);
      return () => {
        for (const owner of oldOwners) put(owner, [], () => undefined);
        for (const address of oldPods) putPod(address, false);
        // Services and pods anywhere in the ranges may have been deleted while this peer was down.
        leave(network.services.map((range) => `${range} . udp . 0`));
        markSynced();
        // The parameter exists only once rules use conntrack.
        void rules.settled().then(() => shell.run([KEEP_HALF_CLOSED]));
      };
    },
    isOwnAddress: async (address) =>
      // Only a unicast route, which has no type, leads to another host.
      itemsIn(await shell.ask(`ip -json route get ${address}`)).every(
        ({ type }) => type !== undefined,
      ),
    settled: () => rules.settled(),
  };
}

/** The targets of a virtual IP, at the flow's own port; undefined for other addresses. */
function virtualIpTargets(
  table: FrontendTable,
  { protocol, address, port }: Omit<Flow, 'target'>,
): ReadonlySet<string> | undefined {
  const targets = table.targetsOf(`${address} . ${protocol} . ${ANY_PORT}`);
  return targets && new Set(Array.from(targets, (target) => `${target.split(' ')[0]} ${port}`));
}

function fixedElements(
  family: Family,
  { services }: KernelServicesOptions['network'],
  hasShortWays: boolean,
): readonly RulesetChange[] {
  const all = (name: string, keys: readonly string[]): readonly RulesetChange[] =>
    keys.map((key) => ({ type: 'element', in: name, key }));
  const ranges = services.filter((range) => familyOf(range) === family);
  return [
    ...all('service-ranges', ranges),
    ...all('short-ways', hasShortWays ? ['tcp', 'udp', 'sctp'] : []),
  ];
}
