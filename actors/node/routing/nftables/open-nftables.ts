// Checks whether this machine supports Skein's nftables rules, and starts the writer that maintains them.

import type { ZoneNetwork } from '../../../objects/routing/zone-network.ts';
import { createSingleFlight } from '../../../../runtime/index.ts';
import type { Clock, Logger, Result } from '../../../../runtime/index.ts';
import type { MachineShell } from '../services/machine-shell.ts';
import { familyOf } from '../services/frontends.ts';
import { REMOVE_FIREWALL_RULES, type FirewallSettings } from './firewall-openings.ts';
import { startFirewallSync } from './firewall-sync.ts';
import type { NftProgram } from './nft-port.ts';
import type { EndpointSelectionMode } from './ruleset.ts';
import { ruleSections } from './rule-sections.ts';
import { createTableState } from './table-state.ts';
import { createRulesetWriter, type RulesetWriter } from './ruleset-writer.ts';
import type { FirewallChain } from '../../../objects/routing/host-firewall.ts';

/** The machine's nftables adapter. */
export interface HostNftables {
  readonly program: NftProgram;
  readonly shell: MachineShell;
  /** False if the machine has no firewall, which this finds out without starting a program. */
  readonly mayHaveFirewall?: () => Promise<boolean>;
  /** The first endpoint selection mode that the machine supports. */
  readonly choosing: EndpointSelectionMode;
  /** Whether traffic between the ports of a bridge bypasses netfilter. */
  readonly hasShortWays: boolean;
  /** Releases the lock, so that another peer on this machine can own the rules. */
  readonly release: () => void;
}

/** Dry-runs the tables of each selection mode, best first, without loading them. Errors say what to do. */
export type OpenHostNftables = (
  choices: ReadonlyMap<EndpointSelectionMode, string>,
  log: Logger,
) => Promise<Result<HostNftables>>;

export interface OpenedNftables extends Pick<HostNftables, 'shell' | 'hasShortWays' | 'choosing'> {
  readonly rules: RulesetWriter;
  /** Removes all of this peer's rules from the kernel. */
  readonly remove: () => Promise<void>;
  readonly close: () => void;
}

/**
 * Undefined if Services go through the userspace proxy instead, which is logged with the reason. `settings` are read
 * again each time, since users may change them. `onFirewall` is called after each check of the host firewall.
 */
export async function openNftables(
  open: OpenHostNftables,
  settings: () => ZoneNetwork & FirewallSettings,
  clock: Clock,
  log: Logger,
  onFirewall: (chains: readonly FirewallChain[]) => Promise<unknown> = () => Promise.resolve(),
): Promise<OpenedNftables | undefined> {
  const network = settings();
  const families = [...new Set([...network.services, ...network.pods].map(familyOf))];
  const choices = (['numbers', 'clients'] as const).map((choosing) => {
    const tables = families.map((family) => createTableState(family, ruleSections, choosing));
    return [choosing, tables.map((table) => table.whole()).join('')] as const;
  });
  const opened = await open(new Map(choices), log);
  if (!opened.ok) {
    log.warn('nftables is unavailable; Services use the userspace proxy', {
      why: opened.error.message,
    });
    return undefined;
  }
  const { program, shell, hasShortWays, choosing, release, mayHaveFirewall } = opened.value;
  const firewall = await startFirewallSync(shell.ask, families, settings, log);
  // Docker makes the firewall deny by default when it starts, which may be at any time.
  const once = createSingleFlight<void>();
  const onCheck = (): void =>
    void once('firewall', async () => {
      if (firewall.isApplied() || (await mayHaveFirewall?.()) !== false)
        await firewall.check(rules);
      await onFirewall(firewall.chains());
    });
  const rules = createRulesetWriter({
    program,
    sections: ruleSections,
    families,
    clock,
    log,
    choosing,
    ask: shell.ask,
    onCheck,
    initial: firewall.initial,
  });
  const close = (): void => {
    rules.close();
    shell.close();
    release();
  };
  const remove = async (): Promise<void> => {
    await rules.remove();
    await shell.ask(REMOVE_FIREWALL_RULES);
  };
  return { shell, hasShortWays, choosing, rules, remove, close };
}
