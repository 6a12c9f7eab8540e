// Keeps Skein's table and its iptables rules in step with the host firewall, which may change at any time.

import type { Logger } from '../../../../runtime/index.ts';
import type { MachineShell } from '../services/machine-shell.ts';
import { contentChanges, firewallContent, openingCommands } from './firewall-openings.ts';
import type { FirewallContent, FirewallSettings } from './firewall-openings.ts';
import {
  firewallChains,
  LIST_FIREWALL,
  splitListing,
  type FirewallChain,
} from '../../../objects/routing/host-firewall.ts';
import type { FirewallListing } from '../../../objects/routing/host-firewall.ts';
import type { Family, Ruleset, RulesetChange } from './ruleset.ts';

export interface FirewallSync {
  /** What Skein's table needs from its first write on. */
  readonly initial: (family: Family) => readonly RulesetChange[];
  /** Whether Skein's table has any content for a firewall. */
  readonly isApplied: () => boolean;
  /** The firewall as it was last listed. */
  readonly chains: () => readonly FirewallChain[];
  readonly check: (rules: Pick<Ruleset, 'change' | 'settled'>) => Promise<void>;
}

const sizeOf = (content: FirewallContent): number =>
  content.reduce((sum, one) => sum + (one.type === 'chain' ? one.rules.length : 1), 0);

export async function startFirewallSync(
  ask: MachineShell['ask'],
  families: readonly Family[],
  settings: () => FirewallSettings,
  log: Logger,
): Promise<FirewallSync> {
  /** The last listing that succeeded, for each program: one that fails must not lift a denial. */
  let known: FirewallListing = {};
  const list = async (): Promise<FirewallListing> => {
    const listing = splitListing(await ask(LIST_FIREWALL));
    known = { ...known, ...listing };
    return listing;
  };
  const contentOf = (family: Family): FirewallContent =>
    firewallContent(family, firewallChains(known), settings());
  const open = async (listing: FirewallListing, keepsOld: boolean): Promise<void> => {
    const commands = firewallChains(listing).flatMap((chain) =>
      openingCommands(chain, settings(), keepsOld),
    );
    if (commands.length === 0) return;
    if ((await ask(`${commands.join(' && ')} && echo done`)).endsWith('done\n')) {
      log.info("updated the rules for pod and Service traffic in this machine's firewall");
    }
  };

  await open(await list(), true);
  const applied = new Map(families.map((family) => [family, contentOf(family)]));
  const shrinking = new Set<Family>();
  return {
    initial: (family) => applied.get(family) ?? [],
    isApplied: () => [...applied.values()].some((content) => content.length > 0),
    chains: () => firewallChains(known),
    check: async (rules) => {
      const listing = await list();
      for (const [family, old] of applied) {
        const next = contentOf(family);
        // `ufw reload` empties its chains for a moment, so fewer rules count only when they are listed twice.
        if (!shrinking.delete(family) && sizeOf(next) < sizeOf(old)) {
          shrinking.add(family);
        } else if (JSON.stringify(next) !== JSON.stringify(old)) {
          rules.change(family, contentChanges(old, next));
          applied.set(family, next);
        }
      }
      await open(listing, !(await rules.settled()).ok);
    },
  };
}
