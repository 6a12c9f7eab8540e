// The port for this peer's rules in the kernel: one table for each family, to which each part of routing adds a share.

import type { Result } from '../../../../runtime/index.ts';

export type Family = 'ip' | 'ip6';

/** By what the kernel chooses among endpoints: `clients` where its program knows no numbers in the keys of maps. */
export type Choosing = 'numbers' | 'clients';

/**
 * untracked: prerouting, before a packet has its flow; arrive, start, leave: NAT at prerouting, output, postrouting;
 * pass, machine, answer: filters at forward, input, output.
 */
export type Hook = 'untracked' | 'arrive' | 'start' | 'leave' | 'pass' | 'machine' | 'answer';

/**
 * The fixed share that one part of routing has in the table: loaded with it, never changed. In the order of the list
 * in `rule-sections.ts`. Names are shared by all parts.
 */
export interface PacketPart {
  /** Sets and maps by their first words: `'set members': 'type ipv4_addr;'`. */
  readonly sets: (family: Family, choosing: Choosing) => Readonly<Record<string, string>>;
  /** Rules of chains that others lead to. */
  readonly chains: (family: Family) => Readonly<Record<string, readonly string[]>>;
  /** Rules at a hook. Lead away with `jump`, since the rules of later parts follow. */
  readonly hooks: (family: Family) => Partial<Readonly<Record<Hook, readonly string[]>>>;
}

/** What changes while the peer runs. Texts are nft's: `'10.96.0.1 . tcp . 80'`, `'goto pick-3'`. */
export type PacketChange =
  | {
      readonly type: 'element';
      /** The name of a set or map. */
      readonly in: string;
      readonly key: string;
      readonly value?: string;
      /**
       * Whose it is, such as a port of a Service. When the kernel refuses an element, all of its owner are left out
       * until one of them changes.
       */
      readonly of?: string;
    }
  | { readonly type: 'no-element'; readonly in: string; readonly key: string }
  | { readonly type: 'chain'; readonly name: string; readonly rules: readonly string[] }
  | { readonly type: 'no-chain'; readonly name: string }
  /** A set of its own; `holds` is its content, such as `'type ipv4_addr;'`. */
  | { readonly type: 'set'; readonly name: string; readonly holds: string }
  /** Removes the set with all its elements. */
  | { readonly type: 'no-set'; readonly name: string };

/** The kernel's rules of this peer. Absent where there is no root, no Linux or no usable `nft`. */
export interface PacketRules {
  /**
   * All of one call take effect together, soon. What is there already costs nothing. What a rule or a value names must
   * be there, by this call or before.
   */
  readonly change: (family: Family, changes: readonly PacketChange[]) => void;
  /**
   * For a part that has to find out first what there is, and calls what this returns when it knows. Until all parts do,
   * the rules of this peer's last life stay as they are.
   */
  readonly expect: (part: string) => () => void;
  /** Resolves when everything until now is in the kernel, or with why it is not. */
  readonly settled: () => Promise<Result<void>>;
}
